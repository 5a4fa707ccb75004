// Decides what a release would do with the user's writes. These are pure functions.
import { append } from '../../append.js';
import { describeObject, type ObjectName } from '../../report.js';
import type { LowestRelease } from '../types.js';
import { loadTable, type Feature } from './features.js';
import type { Use } from './find-uses.js';

export interface Write {
  readonly object: ObjectName;
  readonly uses: readonly Use[];
  /** Whether an unknown field fails the request, as with kubectl and with server-side apply. */
  readonly isStrict: boolean;
}

export interface Difference {
  readonly object: ObjectName;
  readonly effect: 'rejects' | 'drops';
  /** Whether the release does what the dropped value asks for anyway. */
  readonly isHarmless: boolean;
  /** For example, `1.32 drops spec.hostUsers; it needs 1.33`. */
  readonly message: string;
}

function effectOf({ feature, content }: Use, isStrict: boolean, release: string) {
  if (isStrict && feature.unknown?.includes(release) === true) return 'rejects';
  if (content === 'empty') return 'keeps';
  if (feature.rejected?.includes(release) === true) return 'rejects';
  return feature.dropped?.includes(release) === true ? 'drops' : 'keeps';
}

/** Returns the release from which on the feature is kept, if there is one. */
function firstKeeping({ rejected = [], dropped = [] }: Feature): string | undefined {
  const { releases } = loadTable();
  return releases[releases.findLastIndex((it) => [...rejected, ...dropped].includes(it)) + 1];
}

const isWithin = (path: string, parent: string): boolean =>
  path.startsWith(`${parent}.`) || path.startsWith(`${parent}[`);

/** Returns one difference for each feature of the write that the release does not keep. */
export function findDifferences({ object, uses, isStrict }: Write, release: string): Difference[] {
  const affected = uses.flatMap((use) => {
    const effect = effectOf(use, isStrict, release);
    return effect === 'keeps'
      ? []
      : ({ ...use, effect, needs: firstKeeping(use.feature) } as const);
  });
  // The fields of an object whose kind is not served are of no interest.
  const kind = affected.filter(({ path }) => path === '');
  const groups = new Map<Feature, typeof affected>();
  for (const use of kind.length > 0 ? kind : affected) append(groups, use.feature, use);
  return [...groups.values()].flatMap((group) => {
    const use = group.find(({ content }) => content === 'effective') ?? group[0];
    if (use === undefined) return [];
    const { effect, subject, path, needs, content, feature } = use;
    const isCovered = affected.some(
      (other) => other.effect === effect && other.needs === needs && isWithin(path, other.path),
    );
    if (isCovered) return [];
    const unknown = effect === 'rejects' && feature.unknown?.includes(release) === true;
    const others = group.length > 1 ? ` and ${group.length - 1} more like it` : '';
    const remedy = needs === undefined ? 'it needs a feature gate' : `it needs ${needs}`;
    const message = `${release} ${effect} ${unknown ? 'the unknown field ' : ''}${subject}${others}; ${remedy}`;
    return { object, effect, isHarmless: effect === 'drops' && content === 'no-effect', message };
  });
}

/** Returns the oldest release from which on each one treats the writes as the newest does. */
export function findLowestRelease(writes: readonly Write[]): LowestRelease {
  const [newest = '', ...older] = loadTable().releases.toReversed();
  let lowest = newest;
  for (const release of older) {
    for (const write of writes) {
      const { isStrict } = write;
      const uses = write.uses.filter(
        (use) => effectOf(use, isStrict, release) !== effectOf(use, isStrict, newest),
      );
      const cause = findDifferences({ ...write, uses }, release).find((it) => !it.isHarmless);
      if (cause !== undefined)
        return { release: lowest, reason: `${describeObject(cause.object)}: ${cause.message}` };
    }
    lowest = release;
  }
  return { release: lowest, reason: undefined };
}
