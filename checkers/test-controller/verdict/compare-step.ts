// Compares the result of one step of the test scenario with the baseline, which holds the results of
// the clean runs (those without a fault). Which comparisons apply depends on the fault. For example,
// a change counts after `restart`, because the controller had finished its work. After `upgrade`,
// writes are expected, but a replaced Pod counts.
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.js';
import type { Baseline } from '../compare/baseline.js';
import { compareWork, findRejected, findReplaced, writesBetween } from '../compare/compare-work.js';
import { compare } from '../compare/compare.js';
import type { PlannedRun } from '../faults/planned-run.js';
import { isCorrectable, type Difference } from '../model/difference.js';
import { isOwnAnnotation } from '../model/field-path.js';
import type { State } from '../model/state.js';
import { classify, type Classification } from './assumptions.js';

export interface StepResult {
  readonly stepIndex: number;
  /** The cluster's objects after the step. */
  readonly state: State;
  /** The step's wait conditions that do not hold. */
  readonly unmetConditions: readonly Difference[];
}

interface ComparisonContext {
  readonly baseline: Baseline;
  /** The plan of the run's fault. It is undefined until the fault has been applied. */
  readonly fault: PlannedRun | undefined;
  /** Defined for a fault that acts when its step is finished, such as `restart`. */
  readonly stateBeforeFault: State | undefined;
  readonly requestsSinceFault: () => readonly RequestRecord[];
  /** Whether to look for work that only the clean runs did, such as replacing a Pod. */
  readonly checksSkippedWork: boolean;
}

/** Returns the differences from the clean runs, sorted into errors, warnings and notes. */
export function compareStep(result: StepResult, context: ComparisonContext): Classification {
  const { baseline, fault, stateBeforeFault } = context;
  return classify(findDifferences(result, context), {
    fault: fault?.type,
    span: fault?.span,
    hidesUpdate: fault?.hidesUpdate,
    state: result.state,
    before: stateBeforeFault,
    periodicWrites: baseline.periodicWrites,
    variesInSomeStep: baseline.variesInSomeStep,
  });
}

function findDifferences(result: StepResult, context: ComparisonContext): Difference[] {
  const { stepIndex, state, unmetConditions } = result;
  const { baseline, fault, checksSkippedWork } = context;
  const cleanStates = baseline.states(stepIndex);
  const differences = [...unmetConditions, ...compare(cleanStates, state)];
  // The state before the fault matters only in the fault's own step. In later steps, the controller
  // has new reasons to write.
  const isStepOfFault = stepIndex === fault?.endIndex;
  const before = isStepOfFault ? context.stateBeforeFault : undefined;
  // `drift`, `fresh-creation` and `upgrade` give the objects another history on purpose, so it does
  // not count how often an object was created or changed. That leaves the "correctable"
  // differences, which are those in the present state.
  const inPresentState = differences.filter(isCorrectable);
  switch (fault?.type) {
    case 'drift':
      // Another client has changed one object. Only that object counts, without its annotations,
      // which may record the repair.
      return inPresentState.filter(
        ({ object, field }) => object === fault.drift?.key && !isOwnAnnotation(field),
      );
    case 'fresh-creation':
      // The controller has seen only the final spec, and not the updates that led to it.
      return inPresentState;
    case 'upgrade': {
      const replaced = before ? findReplaced(cleanStates, before, state) : [];
      const rejected = findRejected(context.requestsSinceFault(), baseline.requests);
      return [...replaced, ...rejected, ...inPresentState];
    }
    default: {
      const writesAfterRestart =
        before && fault?.type === 'restart' ? writesBetween(before, state) : [];
      // If one step starts before the previous one is finished, less work may be needed.
      const spansTwoSteps = fault?.span !== undefined;
      const skippedWork =
        checksSkippedWork && !spansTwoSteps ? compareWork(cleanStates, state) : [];
      return [...writesAfterRestart, ...differences, ...skippedWork];
    }
  }
}
