// Says what a sweep has tested, and what it has not.
import { append } from '../append.js';
import { pluralize, type Coverage } from '../report.js';
import type { Baseline } from './baseline.js';
import { findMasked } from './compare.js';
import { additionalFaultTypes, type FaultType } from './fault-types.js';
import type { PlannedRun } from './plan.js';
import { describeStep, type Scenario } from './scenario.js';
import type { SweepRun } from './types.js';
import { findWrites } from './write-points.js';

const unique = (items: readonly string[]): string[] => [...new Set(items)];

/** @param faults The selected faults, or undefined for a replay. */
export function describeCoverage(
  baseline: Baseline,
  { steps, unlistedFiles = [] }: Scenario,
  runs: ReadonlyMap<PlannedRun, SweepRun>,
  faults: readonly FaultType[] | undefined,
): Coverage {
  const tested = new Map<string, string[]>();
  const inapplicable = new Map<string, string[]>();
  for (const [{ step, write, type }, { result, reason }] of runs) {
    const subject = write === undefined ? describeStep(step) : `${write} in step ${step.number}`;
    if (result === 'passed' || result === 'failed') append(tested, subject, type);
    if (result === 'not-applicable') append(inapplicable, reason, type);
  }
  const masked = new Map<string, string[]>();
  for (const [object, fields] of steps.flatMap((_, it) => [...findMasked(baseline.states(it))]))
    for (const field of fields) append(masked, object, field === '*' ? 'its existence' : field);
  const omitted = additionalFaultTypes.filter((type) => faults?.includes(type) === false);
  return {
    checked: [...tested].map(([subject, types]) => `${subject}: ${unique(types).join(', ')}`),
    notChecked: [
      ...(unlistedFiles.length === 0
        ? []
        : [`${unlistedFiles.join(', ')}, which the samples' kustomization does not list`]),
      ...(omitted.length === 0 ? [] : [`${omitted.join(', ')}, which --faults all adds`]),
      ...[...inapplicable].map(
        ([reason, types]) =>
          `${unique(types).join(', ')} (${pluralize(types.length, 'run')}), because ${reason}`,
      ),
      'the status that built-in controllers write, leader election records, and the order of most lists',
      ...steps.flatMap((step, index) =>
        (step.isRecreation === true ? [] : findWrites(baseline, index).unrepeatable).map(
          (write) => `${write} in step ${step.number}, which only some clean runs sent`,
        ),
      ),
      ...[...masked].map(
        ([object, fields]) =>
          `masked in ${object}, as the clean runs differ: ${unique(fields).join(', ')}`,
      ),
    ],
  };
}
