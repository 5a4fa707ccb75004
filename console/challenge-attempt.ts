// One attempt at a challenge. It checks the requirements against the store, and against the events
// since the challenge was set up.
import { isJsonObject, type Json } from '../apiserver/apimachinery/kube-object.ts';
import { sleep, type Clock } from '../runtime/time/clock.ts';
import { decodeUtf8, encodeUtf8 } from '../runtime/text/utf8.ts';
import { StoreError } from '../store/index.ts';
import { ConsoleRequestError } from './control-commands.ts';
import {
  peersIn,
  type ConsoleEvent,
  type EventOfType,
  type MemberSpace,
  type Time,
} from './events.ts';
import {
  incrementIntervalMs,
  type Challenge,
  type ChallengeResult,
  type Counter,
  type ObjectRef,
  type Requirement,
} from './lessons/challenges/challenge.ts';
import { parseObject, readHistory, type ConsoleStore } from './stored-value.ts';
import { isNearlyFull } from './monitor.ts';

export interface ChallengeAttemptDeps {
  readonly store: ConsoleStore;
  readonly keyRoot: string;
  readonly links: readonly { readonly name: string }[];
  readonly clock: Clock;
  /** A member that does not answer yields undefined. */
  readonly probeAll: () => Promise<(MemberSpace | undefined)[]>;
  readonly isQuotaLowered: () => boolean;
}

interface Watch extends EventOfType<'request'> {
  /** The store's revision when the watch was reported. */
  readonly revision: Promise<number>;
  /** The last status. A watch can fail after its 200. */
  code?: number;
}

/** The oldest watches are forgotten first. */
const maxWatches = 1000;
const counterPollMs = 200;

export class ChallengeAttempt {
  readonly challenge: Challenge;
  readonly #deps: ChallengeAttemptDeps;
  readonly #start: { readonly at: Time; readonly revision: number };
  /** The watches by request ID. */
  readonly #watches = new Map<string, Watch>();
  readonly #restartedMembers = new Set<string>();
  /** The member that led when the first link was cut. */
  #formerLeader: string | undefined;
  /** A write is reported a little late, so it is looked up here by its time. */
  readonly #linkChanges: { readonly at: Time; readonly isLeaderInMinority: boolean }[] = [];
  readonly #keysWrittenBesideMinority = new Set<string>();

  /** @param start The end of the setup, and the revision of its last `create` or `patch`. */
  constructor(
    challenge: Challenge,
    start: { at: Time; revision: number },
    deps: ChallengeAttemptDeps,
  ) {
    this.challenge = challenge;
    this.#start = start;
    this.#deps = deps;
  }

  handleEvent(event: ConsoleEvent): void {
    if (event.at < this.#start.at) return;
    if (event.type === 'state' && event.state === 'starting') {
      this.#restartedMembers.add(event.member);
    } else if (event.type === 'request' && event.verb === 'watch') {
      const revision = this.#deps.store.status().then(
        (status) => status.revision,
        () => 0,
      );
      this.#watches.set(event.id, { ...event, revision });
      const [oldest = ''] = this.#watches.keys();
      if (this.#watches.size > maxWatches) this.#watches.delete(oldest);
    } else if (event.type === 'written') {
      const links = this.#linkChanges.findLast(({ at }) => at <= event.at);
      if (links?.isLeaderInMinority === true) this.#keysWrittenBesideMinority.add(event.key);
    } else if (event.type === 'response') {
      const watch = this.#watches.get(event.id);
      if (watch) watch.code = event.code;
    }
  }

  onLinksChanged({ cut, at }: EventOfType<'links'>, leader: string | undefined): void {
    this.#formerLeader = cut.length === 0 ? undefined : (this.#formerLeader ?? leader);
    const members = this.#deps.links.map(({ name }) => name);
    const sideOf = (member: string): string[] =>
      members.filter((other) => !peersIn(cut, member).includes(other));
    const side = sideOf(this.#formerLeader ?? '');
    const isLeaderInMinority =
      side.length === 2 && side.every((member) => sideOf(member).length === 2);
    this.#linkChanges.push({ at, isLeaderInMinority });
  }

  async check(): Promise<ChallengeResult> {
    const requirements = await Promise.all(
      this.challenge.requirements.map(async (requirement) => {
        const { text, failure } = requirement;
        try {
          const isMet = await this.#isMet(requirement);
          return { text: isMet ? text : failure, isMet };
        } catch (error) {
          if (!(error instanceof StoreError)) throw error;
          return { text: `${failure} The store cannot be read now.`, isMet: false };
        }
      }),
    );
    return { type: requirements.every(({ isMet }) => isMet) ? 'solved' : 'unsolved', requirements };
  }

  async #isMet(requirement: Requirement): Promise<boolean> {
    switch (requirement.type) {
      case 'object': {
        const { kvs } = await this.#deps.store.range({ key: this.#keyOf(requirement.object) });
        const object = kvs[0] && parseObject(kvs[0].value);
        if (object === undefined) return false;
        return Object.entries(requirement.fields).every(([path, expected]) =>
          matchesValue(fieldAt(object, path), expected),
        );
      }
      case 'counter-kept':
        return this.#isCounterKept(requirement.counter);
      case 'counter-running':
        return this.#isCounterRunning(requirement.counter);
      case 'watched':
        return this.#wasWatched(requirement.plural, requirement.namespace);
      case 'written-beside-minority':
        return this.#keysWrittenBesideMinority.has(decodeUtf8(this.#keyOf(requirement.object)));
      case 'has-leader':
        return (await this.#deps.probeAll()).every((space) => space?.hasLeader);
      case 'has-space':
        return !(await this.#deps.probeAll()).some((space) => space && isNearlyFull(space));
      case 'quota-kept':
        return this.#deps.isQuotaLowered();
      case 'not-restarted':
        return !this.#restartedMembers.has(requirement.member);
    }
  }

  /** Reads the history, because the current value grows again after a lost update. */
  async #isCounterKept({ object, entry }: Counter): Promise<boolean> {
    const { store } = this.#deps;
    const { revision, compactRevision } = await store.status();
    if (compactRevision > this.#start.revision)
      throw new ConsoleRequestError(
        'the check needs history that was compacted: reset the challenge',
      );
    const keys = { key: this.#keyOf(object) };
    let previous: number | undefined;
    for await (const events of readHistory(store, keys, this.#start.revision, revision)) {
      for (const { kv } of events) {
        const count = Number(fieldAt(parseObject(kv.value), `data.${entry}`));
        const increase = count - (previous ?? count);
        if (increase !== 0 && increase !== 1) return false;
        previous = count;
      }
    }
    return true;
  }

  /** Waits for the next write to the counter's object. */
  async #isCounterRunning({ object }: Counter): Promise<boolean> {
    const { store, clock } = this.#deps;
    const query = { key: this.#keyOf(object) };
    const readRevision = async () => (await store.range(query)).kvs[0]?.modRevision;
    const before = await readRevision();
    for (let waitedMs = 0; waitedMs < 3 * incrementIntervalMs; waitedMs += counterPollMs) {
      await sleep(clock, counterPollMs);
      if ((await readRevision()) !== before) return true;
    }
    return false;
  }

  async #wasWatched(plural: string, namespace: string): Promise<boolean> {
    for (const watch of this.#watches.values()) {
      if (watch.plural !== plural || ![namespace, ''].includes(watch.namespace)) continue;
      const query = new URLSearchParams(watch.path.split('?')[1]);
      const isFiltered = [watch.name, query.get('labelSelector'), query.get('fieldSelector')].some(
        Boolean,
      );
      // A watch from a future revision is accepted, but skips the changes before it.
      const skipsChanges = Number(query.get('resourceVersion')) > (await watch.revision);
      if (watch.code === 200 && !isFiltered && !skipsChanges) return true;
    }
    return false;
  }

  #keyOf({ plural, namespace, name }: ObjectRef): Uint8Array {
    const segments = [this.#deps.keyRoot, plural, namespace, name];
    return encodeUtf8(segments.filter((segment) => segment !== undefined).join('/'));
  }
}

function fieldAt(object: Json | undefined, path: string): Json | undefined {
  let value = object;
  for (const segment of path.split('.')) {
    if (Array.isArray(value)) value = value[Number(segment)];
    else value = isJsonObject(value) ? value[segment] : undefined;
  }
  return value;
}

function matchesValue(
  value: Json | undefined,
  expected: string | number | readonly string[],
): boolean {
  if (typeof expected !== 'object') return value === expected;
  const words = new Set(typeof value === 'string' ? value.match(/[^\s,]+/g) : []);
  return words.size === expected.length && expected.every((word) => words.has(word));
}

/**
 * Formats a result for a terminal.
 * @throws ConsoleRequestError unless the challenge is solved, so that the command fails.
 */
export function confirmSolved(result: ChallengeResult): string {
  if (result.type === 'not-set-up')
    throw new ConsoleRequestError('no challenge is set up: run frontdesk learn challenge NUMBER');
  if (result.type === 'solved') return 'Solved.';
  const unmet = result.requirements.filter(({ isMet }) => !isMet).map(({ text }) => text);
  throw new ConsoleRequestError(`not solved yet. ${unmet.join(' ')}`);
}
