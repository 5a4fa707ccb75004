// Compares the result of one step with the expectation. The run's fault selects the differences that
// count, and the assumptions rate them.
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import type { Expectation } from '../compare/expectation.ts';
import { compareWork } from '../compare/compare-work.ts';
import { compare } from '../compare/compare.ts';
import type { PlannedRun } from '../faults/fault.ts';
import type { Difference } from '../model/difference.ts';
import type { State } from '../model/state.ts';
import { rate, type RatedDifference } from './assumptions.ts';

/** All that a comparison needs to know about the run, so that it can be repeated after the run. */
export interface StepResult {
  readonly stepIndex: number;
  readonly state: State;
  readonly unmetConditions: readonly Difference[];
  /** Undefined until the fault has been applied. */
  readonly planned: PlannedRun | undefined;
  /** The state that the fault has recorded with `recordState`. */
  readonly stateBeforeFault: State | undefined;
  readonly requestsSinceFault: readonly RequestRecord[];
  readonly checksSkippedWork: boolean;
}

export function compareStep(result: StepResult, expectation: Expectation): RatedDifference[] {
  const { state, planned, stateBeforeFault: before } = result;
  const differences = findDifferences(result, expectation);
  const circumstances = { expectation, state, differences, before, params: planned?.params };
  return differences.map((it) => rate(it, planned?.fault, circumstances));
}

function findDifferences(result: StepResult, expectation: Expectation): Difference[] {
  const { stepIndex, state, planned, requestsSinceFault } = result;
  const cleanStates = expectation.states(stepIndex);
  const inState = compare(cleanStates, state).filter(
    (it) => !expectation.isLateStatus(stepIndex, it),
  );
  const found = [...result.unmetConditions, ...inState];
  const findSkippedWork = (): Difference[] =>
    result.checksSkippedWork ? compareWork(cleanStates, state) : [];
  if (planned?.fault.differences === undefined) return [...found, ...findSkippedWork()];
  const before = stepIndex === planned.endIndex ? result.stateBeforeFault : undefined;
  const comparison = {
    expectation,
    state,
    cleanStates,
    found,
    findSkippedWork,
    before,
    requestsSinceFault,
  };
  return planned.fault.differences(comparison, planned.params);
}
