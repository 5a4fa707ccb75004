// Checks a chaos run: acknowledged writes survived, histories are linearizable, and watches have no
// gaps.
import type { Watcher } from './clients.ts';
import type { History } from './history.ts';

const firstRevision = 2;
const maxReported = 5;

/** Returns one line per violation. */
export function findViolations(history: History, watchers: readonly Watcher[]): string[] {
  return [
    ...watchers.flatMap(({ faults }) => faults).slice(0, maxReported),
    ...history.violations().slice(0, maxReported),
    ...findGaps(watchers).slice(0, maxReported),
    ...findLostWrites(history, watchers).slice(0, maxReported),
  ];
}

/** The watches cover all keys, so they must see the same events for every revision. */
function findGaps(watchers: readonly Watcher[]): string[] {
  const last = Math.max(...watchers.map((watcher) => watcher.last));
  const found: string[] = [];
  for (let revision = firstRevision; revision <= last; revision++) {
    const texts = watchers.map(({ seen }) => seen.get(revision));
    if (texts.some((text) => text === undefined || text !== texts[0])) {
      found.push(`revision ${revision} was watched as ${JSON.stringify(texts)}`);
    }
  }
  return found;
}

/** Returns one line for each acknowledged write of a Kubernetes object that the store lacks. */
export function findLostObjects(
  writes: readonly { name: string; revision: number }[],
  { seen }: Watcher,
): string[] {
  return writes
    .filter(({ name, revision }) => !seen.get(revision)?.includes(`/${name} `))
    .slice(0, maxReported)
    .map(({ name, revision }) => `lost: ${name}, acknowledged at ${revision}`);
}

function findLostWrites(history: History, watchers: readonly Watcher[]): string[] {
  const [first] = watchers;
  return history
    .acknowledgedPuts()
    .filter(({ key, value, revision }) => first?.seen.get(revision) !== `put ${key} ${value}`)
    .map(({ key, value, revision }) => `lost: ${key} = ${value}, acknowledged at ${revision}`);
}
