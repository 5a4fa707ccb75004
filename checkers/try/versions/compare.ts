// Decides what a given Kubernetes release would do with the user's writes, for
// --kubernetes-version, and finds the oldest release that a project works with. A "feature" is a
// kind, field or value that not every release has, and a `Use` is one occurrence of it in a write.
// A release keeps a use, drops it silently, or rejects the write, as in `1.32 drops spec.hostUsers;
// it needs 1.33`.
import type { Feature } from '../../../apiserver/releases/features.js';
import {
  defaultMinor,
  defaultRelease,
  minorOf,
  newestMinor,
  oldestMinor,
  Release,
} from '../../../apiserver/releases/release.js';
import { append } from '../../append.js';
import { describeObject, type ObjectName } from '../../report.js';
import type { LowestRelease } from '../types.js';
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

/** Every release with its default gates, from the oldest on. */
const releases = Array.from(
  { length: newestMinor - oldestMinor + 1 },
  (_, index) => new Release({ minor: oldestMinor + index }),
);

const newestRelease = new Release({ minor: newestMinor });

const isWithin = (path: string, parent: string): boolean =>
  path.startsWith(`${parent}.`) || path.startsWith(`${parent}[`);

/**
 * Returns what the release does with one use. `release.effectOf` judges the feature alone, and
 * gives `unknown` for a field that the release's schema lacks. The result also depends on the
 * request's validation, and on the fields around the use: one that is removed takes its contents
 * with it.
 */
function effectOf(use: Use, { uses, isStrict }: Write, release: Release): Effect {
  const effect = release.effectOf(use.feature);
  if (effect === 'keeps') return 'keeps';
  const enclosingEffects = uses
    .filter((other) => other !== use && other.feature.value === undefined)
    .filter(({ path }) => path === use.path || isWithin(use.path, path))
    .map(({ feature }) => release.effectOf(feature));
  const isInUnknown = enclosingEffects.includes('unknown');
  // Strict validation rejects an unknown field even if it is empty.
  if (effect === 'unknown' && isStrict && !isInUnknown) return 'rejects';
  if (use.content === 'empty') return 'keeps';
  if (isInUnknown || enclosingEffects.includes('drops')) return 'drops';
  // An object that loses a needed field is invalid.
  return effect === 'rejects' || use.feature.isNeeded === true ? 'rejects' : 'drops';
}

/** Returns the release from which on the feature is kept, unless even the newest needs a gate. */
function firstKeepingRelease(feature: Feature): string | undefined {
  const lastAffected = releases.findLastIndex((release) => release.effectOf(feature) !== 'keeps');
  return releases[lastAffected + 1]?.name;
}

/** A use that a release does not keep. */
interface AffectedUse extends Use {
  readonly effect: Difference['effect'];
  readonly neededRelease: string | undefined;
}

function findAffectedUses(write: Write, release: Release): AffectedUse[] {
  const affected = write.uses.flatMap((use): AffectedUse[] => {
    const effect = effectOf(use, write, release);
    if (effect === 'keeps') return [];
    return [{ ...use, effect, neededRelease: firstKeepingRelease(use.feature) }];
  });
  // The fields of an object whose kind is not served are of no interest.
  const ofKind = affected.filter(({ feature }) => feature.kind !== undefined);
  return ofKind.length > 0 ? ofKind : affected;
}

/** Whether `parent` is an enclosing field with the same fate, so that reporting it is enough. */
const isCoveredBy = (use: AffectedUse, parent: AffectedUse): boolean =>
  (use.effect === parent.effect || parent.effect === 'rejects') &&
  use.neededRelease === parent.neededRelease &&
  isWithin(use.path, parent.path);

function describeUse(use: AffectedUse, otherCount: number, release: Release): string {
  const { effect, subject, neededRelease, feature } = use;
  const isUnknown = effect === 'rejects' && release.effectOf(feature) === 'unknown';
  const what = isUnknown ? `the unknown field ${subject}` : subject;
  const others = otherCount > 0 ? ` and ${otherCount} more like it` : '';
  const { since = 0 } = feature;
  const isTooNew = since > Math.max(release.minor, defaultMinor);
  const gate = isTooNew ? `1.${since} and a feature gate` : 'a feature gate';
  return `${release.name} ${effect} ${what}${others}; it needs ${neededRelease ?? gate}`;
}

/** Whether a release after the default one treats the feature differently. */
export const isNewerThanDefault = ({ feature }: Use): boolean =>
  newestRelease.effectOf(feature) !== defaultRelease.effectOf(feature);

/** Returns one difference for each feature of the write that the release does not keep. */
export function findDifferences(write: Write, name: string): Difference[] {
  const release = new Release({ minor: minorOf(name) });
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

/** Returns the oldest release from which on each one treats the writes as the newest one does. */
export function findLowestRelease(writes: readonly Write[]): LowestRelease {
  const older = releases.filter(({ minor }) => minor < newestMinor).reverse();
  let lowest = newestRelease.name;
  for (const release of older) {
    for (const write of writes) {
      const uses = write.uses.filter(
        (use) => effectOf(use, write, release) !== effectOf(use, write, newestRelease),
      );
      const cause = findDifferences({ ...write, uses }, release.name).find((it) => !it.isHarmless);
      if (cause !== undefined)
        return { release: lowest, reason: `${describeObject(cause.object)}: ${cause.message}` };
    }
    lowest = release.name;
  }
  return { release: lowest, reason: undefined };
}
