// Decides what a given Kubernetes release would do with the user's writes, for
// --kubernetes-version, and finds the oldest release that a project works with. A "feature" is a
// kind, field or value that not every release has, and a `Use` is one occurrence of it in a write.
// A release keeps a use, drops it silently, or rejects the write, as in `1.32 drops spec.hostUsers;
// it needs 1.33`.
import type { Feature } from '../../../apiserver/releases/features.ts';
import { gates as knownGates } from '../../../apiserver/releases/gates.ts';
import {
  defaultMinor,
  defaultRelease,
  minorOf,
  newestMinor,
  oldestMinor,
  Release,
  type GateSettings,
} from '../../../apiserver/releases/release.ts';
import { append } from '../../../runtime/collections/collections.ts';
import { describeObject, type ObjectName } from '../../report.ts';
import type { LowestRelease } from '../types.ts';
import type { Use } from './find-uses.ts';

/** A create, update or patch of one object. */
export interface Write {
  readonly object: ObjectName;
  readonly uses: readonly Use[];
  /** Whether an unknown field fails the request, as with kubectl and with server-side apply. */
  readonly isStrict: boolean;
}

/** A part of a write that a release would not store as it was sent. */
export interface Difference {
  readonly object: ObjectName;
  readonly effect: 'rejects' | 'drops';
  /** Whether the release does what the dropped value asks for anyway. */
  readonly isHarmless: boolean;
  /** For example, `1.32 drops spec.hostUsers; it needs 1.33`. */
  readonly message: string;
  /** The feature gate with which the release would accept a rejected write. */
  readonly requiredGate: string | undefined;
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

/** Returns the uses of the fields that contain this use, as `spec.a` contains `spec.a.b`. */
function enclosingFieldsOf(use: Use, write: Write): Use[] {
  return write.uses.filter((other) => {
    // A feature with a `value` is about certain values of a field, and so encloses nothing.
    const isAboutValue = other.feature.value !== undefined;
    // With the same path, `other` is the field, and `use` may be about the value in it.
    const containsUse = other.path === use.path || isWithin(use.path, other.path);
    return other !== use && !isAboutValue && containsUse;
  });
}

/**
 * Returns what the release does with one use as a part of its write.
 *
 * It starts from `release.effectOf`, which judges a feature alone and has a fourth result: `unknown`,
 * for a field that the release's schema lacks. The rest of the write can change the outcome. For
 * example, if the release drops `spec.a`, it never gets to reject a value in `spec.a.b`.
 */
function effectInWrite(use: Use, write: Write, release: Release): Effect {
  const ownEffect = release.effectOf(use.feature);
  if (ownEffect === 'keeps') return 'keeps';
  const enclosingEffects = enclosingFieldsOf(use, write).map(({ feature }) =>
    release.effectOf(feature),
  );
  const isInUnknownField = enclosingEffects.includes('unknown');
  // Strict validation rejects the outermost unknown field, even if it is empty.
  if (ownEffect === 'unknown' && write.isStrict && !isInUnknownField) return 'rejects';
  // Dropping an empty value loses nothing, so it counts as kept.
  if (use.content === 'empty') return 'keeps';
  // A field that is removed takes its contents with it, so they are never validated.
  if (isInUnknownField || enclosingEffects.includes('drops')) return 'drops';
  if (ownEffect === 'rejects') return 'rejects';
  // The field itself is removed, and validation then fails if the object needs it.
  return use.feature.isNeeded === true ? 'rejects' : 'drops';
}

/**
 * Returns the oldest release that keeps the feature, as all later ones do. It is undefined if even
 * the newest one needs a feature gate.
 */
function firstKeepingRelease(feature: Feature): string | undefined {
  const lastAffected = releases.findLastIndex((release) => release.effectOf(feature) !== 'keeps');
  return releases[lastAffected + 1]?.name;
}

/** A use that a release does not keep. */
interface AffectedUse extends Use {
  readonly effect: Difference['effect'];
  /** Undefined if even the newest release needs a feature gate. */
  readonly neededRelease: string | undefined;
}

function findAffectedUses(write: Write, release: Release): AffectedUse[] {
  const affected = write.uses.flatMap((use): AffectedUse[] => {
    const effect = effectInWrite(use, write, release);
    if (effect === 'keeps') return [];
    return [{ ...use, effect, neededRelease: firstKeepingRelease(use.feature) }];
  });
  // A feature with a `kind` stands for that whole kind. If the release does not serve it, the
  // object's fields are of no interest.
  const unservedKinds = affected.filter(({ feature }) => feature.kind !== undefined);
  return unservedKinds.length > 0 ? unservedKinds : affected;
}

/**
 * Whether reporting `parent` is enough: it encloses `use`, needs the same release, and has an
 * effect that is at least as severe. For example, `1.32 drops spec.a; it needs 1.33` makes the same
 * message about `spec.a.b` redundant.
 */
const isCoveredBy = (use: AffectedUse, parent: AffectedUse): boolean =>
  (use.effect === parent.effect || parent.effect === 'rejects') &&
  use.neededRelease === parent.neededRelease &&
  isWithin(use.path, parent.path);

/** Returns the words that follow "it needs", such as `1.33` or `a feature gate`. */
function describeRequirement({ neededRelease, feature }: AffectedUse, release: Release): string {
  if (neededRelease !== undefined) return neededRelease;
  // No release has the feature by default. `since` is the first one that has it behind a gate.
  const firstMinor = feature.since ?? 0;
  // That release is named only if it is newer than both the checked one and the one that frontdesk
  // serves by default.
  const needsNewerRelease = firstMinor > Math.max(release.minor, defaultMinor);
  return needsNewerRelease ? `1.${firstMinor} and a feature gate` : 'a feature gate';
}

function findRequiredGate({ effect, feature }: AffectedUse, release: Release): string | undefined {
  if (effect !== 'rejects' || feature.gate === undefined || !release.knows(feature))
    return undefined;
  const { since = 0, isImplemented = true } = knownGates[feature.gate];
  return isImplemented && since <= release.minor ? feature.gate : undefined;
}

function describeUse(use: AffectedUse, otherCount: number, release: Release): string {
  const { effect, subject, feature } = use;
  const isUnknown = effect === 'rejects' && release.effectOf(feature) === 'unknown';
  const what = isUnknown ? `the unknown field ${subject}` : subject;
  const others = otherCount > 0 ? ` and ${otherCount} more like it` : '';
  return `${release.name} ${effect} ${what}${others}; it needs ${describeRequirement(use, release)}`;
}

/** Whether a release after the one that frontdesk serves by default treats the feature differently. */
export const isNewerThanDefault = ({ feature }: Use): boolean =>
  newestRelease.effectOf(feature) !== defaultRelease.effectOf(feature);

/** Returns one difference for each feature of the write that the release does not keep. */
export function findDifferences(
  write: Write,
  releaseName: string,
  gates: GateSettings = {},
): Difference[] {
  const release = new Release({ minor: minorOf(releaseName), gates });
  const affected = findAffectedUses(write, release);
  const usesByFeature = new Map<Feature, AffectedUse[]>();
  for (const use of affected) append(usesByFeature, use.feature, use);
  return [...usesByFeature.values()].flatMap((uses) => {
    // The message names one use of the feature, preferably one whose value changes behavior.
    const use = uses.find(({ content }) => content === 'effective') ?? uses[0];
    if (use === undefined) return [];
    const isRedundant = affected.some((parent) => isCoveredBy(use, parent));
    if (isRedundant) return [];
    return {
      object: write.object,
      effect: use.effect,
      isHarmless: use.effect === 'drops' && use.content === 'no-effect',
      message: describeUse(use, uses.length - 1, release),
      requiredGate: findRequiredGate(use, release),
    };
  });
}

/** Returns the first harmful difference between the release and the newest one, if there is any. */
function findIncompatibility(writes: readonly Write[], release: Release): Difference | undefined {
  for (const write of writes) {
    // A use that the newest release drops or rejects in the same way is no reason to need a newer
    // one.
    const differingUses = write.uses.filter(
      (use) => effectInWrite(use, write, release) !== effectInWrite(use, write, newestRelease),
    );
    const differences = findDifferences(
      { ...write, uses: differingUses },
      release.name,
      release.gates,
    );
    const harmful = differences.find(({ isHarmless }) => !isHarmless);
    if (harmful !== undefined) return harmful;
  }
  return undefined;
}

/**
 * Goes back from the newest release, and returns the last one that still treats the writes in the
 * same way. The `reason` says what the release before it would reject or drop.
 */
export function findLowestRelease(
  writes: readonly Write[],
  gates: GateSettings = {},
): LowestRelease {
  const olderReleases = releases.filter(({ minor }) => minor < newestMinor).reverse();
  let lowest = newestRelease.name;
  for (const release of olderReleases) {
    const incompatibility = findIncompatibility(
      writes,
      new Release({ minor: release.minor, gates }),
    );
    if (incompatibility !== undefined)
      return {
        release: lowest,
        reason: `${describeObject(incompatibility.object)}: ${incompatibility.message}`,
      };
    lowest = release.name;
  }
  return { release: lowest, reason: undefined };
}
