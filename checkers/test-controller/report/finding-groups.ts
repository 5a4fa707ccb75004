// Orders the findings of test-controller by their harm, and groups those that show the same harm,
// so that a report prints it once. For example, a controller that generates a password again after
// a crash does so after a lost response too, and both findings name the same field of the same Secret.
//
// A report prints only the first finding of a group, so that one must show all the harm of the others.
import { harmRankOf, type Difference } from '../model/difference.ts';
import { isOutcomePath, isStatusPath } from '../model/field-path.ts';
import type { ControllerFindingType } from '../model/types.ts';

/** A difference, the permission that a denied request lacks, or an object with a stuck finalizer. */
type Harm = Difference | Readonly<{ type?: undefined; object: string }>;

/** The parts of a finding that decide its group. */
export interface Symptom {
  readonly type: ControllerFindingType;
  /** The differences from the runs without a fault. */
  readonly subjects: readonly Harm[];
}

/** Returns the groups, the most harmful first. Findings with equal harm keep their order. */
export function groupByHarm<T extends Symptom>(symptoms: readonly T[]): T[][] {
  const groups: T[][] = [];
  const sorted = symptoms.toSorted(
    (a, b) =>
      worstRankOf(a) - worstRankOf(b) ||
      harmsOf(b).length - harmsOf(a).length ||
      visibilityOf(a) - visibilityOf(b),
  );
  for (const symptom of sorted) {
    const group = groups.find(([first]) => first !== undefined && showsHarmOf(first, symptom));
    if (group === undefined) groups.push([symptom]);
    else group.push(symptom);
  }
  return groups;
}

/** A denied request comes first, because it often causes the other findings. */
const rankOf = (harm: Harm): number => (harm.type === undefined ? -1 : harmRankOf(harm));

const worstRankOf = ({ subjects }: Symptom): number =>
  Math.min(Number.MAX_SAFE_INTEGER, ...subjects.map(rankOf));

/** A status usually follows from the other differences, so it counts only if there are none. */
function harmsOf({ subjects }: Symptom): string[] {
  const causes = subjects.filter((it) => it.type === undefined || !isStatusPath(it.field));
  return (causes.length > 0 ? causes : subjects).map(identifyHarm);
}

/** How clearly a status shows that something is wrong. An outcome is a value such as `phase: Failed`. */
const visibility = { none: 0, inDetail: 1, inOutcome: 2 };

function visibilityOf({ subjects }: Symptom): number {
  const fields = subjects.map((harm) => (harm.type === undefined ? undefined : harm.field));
  if (fields.some(isOutcomePath)) return visibility.inOutcome;
  return fields.some(isStatusPath) ? visibility.inDetail : visibility.none;
}

/** Leaves out values and counts, which vary among the runs that show one bug. */
function identifyHarm(harm: Harm): string {
  if (harm.type === undefined) return harm.object;
  const side = harm.type === 'count' ? harm.side : '';
  return [harm.type, harm.object, harm.field, side].join(' ');
}

function showsHarmOf(first: Symptom, other: Symptom): boolean {
  // If a controller keeps writing, the fields that differ are arbitrary, so only the type counts.
  if (first.type === 'never-at-rest' || other.type === 'never-at-rest')
    return first.type === other.type;
  if (worstRankOf(first) !== worstRankOf(other)) return false;
  // To report success despite the harm is a further bug, which a run that reports failure lacks.
  if (visibilityOf(other) < visibilityOf(first)) return false;
  const shown = new Set(harmsOf(first));
  return harmsOf(other).every((harm) => shown.has(harm));
}
