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

type Effect = Difference['effect'] | 'keeps';

function effectOf({ feature, content }: Use, isStrict: boolean, release: string): Effect {
  // Strict validation rejects an unknown field even if it is empty.
  if (isStrict && feature.unknown?.includes(release) === true) return 'rejects';
  if (content === 'empty') return 'keeps';
  if (feature.rejected?.includes(release) === true) return 'rejects';
  return feature.dropped?.includes(release) === true ? 'drops' : 'keeps';
}

/** Returns the release from which on the feature is kept, unless even the newest needs a gate. */
function firstKeepingRelease({ rejected = [], dropped = [] }: Feature): string | undefined {
  const { releases } = loadTable();
  const lastAffected = releases.findLastIndex(
    (it) => rejected.includes(it) || dropped.includes(it),
  );
  return releases[lastAffected + 1];
}

/** A use that a release does not keep. */
interface AffectedUse extends Use {
  readonly effect: Difference['effect'];
  readonly neededRelease: string | undefined;
}

function findAffectedUses({ uses, isStrict }: Write, release: string): AffectedUse[] {
  const affected = uses.flatMap((use): AffectedUse[] => {
    const effect = effectOf(use, isStrict, release);
    if (effect === 'keeps') return [];
    return [{ ...use, effect, neededRelease: firstKeepingRelease(use.feature) }];
  });
  // The fields of an object whose kind is not served are of no interest.
  const ofKind = affected.filter(({ feature }) => feature.kind !== undefined);
  return ofKind.length > 0 ? ofKind : affected;
}

/** Whether `parent` is an enclosing field with the same fate, so that reporting it is enough. */
const isCoveredBy = (use: AffectedUse, parent: AffectedUse): boolean =>
  use.effect === parent.effect &&
  use.neededRelease === parent.neededRelease &&
  (use.path.startsWith(`${parent.path}.`) || use.path.startsWith(`${parent.path}[`));

function describeUse(use: AffectedUse, otherCount: number, release: string): string {
  const { effect, subject, neededRelease, feature } = use;
  const isUnknown = effect === 'rejects' && feature.unknown?.includes(release) === true;
  const what = isUnknown ? `the unknown field ${subject}` : subject;
  const others = otherCount > 0 ? ` and ${otherCount} more like it` : '';
  return `${release} ${effect} ${what}${others}; it needs ${neededRelease ?? 'a feature gate'}`;
}

/** Returns one difference for each feature of the write that the release does not keep. */
export function findDifferences(write: Write, release: string): Difference[] {
  const affected = findAffectedUses(write, release);
  const usesByFeature = new Map<Feature, AffectedUse[]>();
  for (const use of affected) append(usesByFeature, use.feature, use);
  return [...usesByFeature.values()].flatMap((uses) => {
    const use = uses.find(({ content }) => content === 'effective') ?? uses[0];
    if (use === undefined || affected.some((parent) => isCoveredBy(use, parent))) return [];
    return {
      object: write.object,
      effect: use.effect,
      isHarmless: use.effect === 'drops' && use.content === 'no-effect',
      message: describeUse(use, uses.length - 1, release),
    };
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
