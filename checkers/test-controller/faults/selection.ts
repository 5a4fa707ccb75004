// Turns --faults and --replay into the choice of runs.
import { list, oneOf } from '../../../cluster/flags/parser/value-parsers.ts';
import { OptionError } from '../model/errors.ts';
import { cleanRunId } from '../run/settings.ts';
import { allFaults, choicesAddedBy, faultChoices } from './catalog.ts';
import { everyWrite, laterWrites, skippedWork } from './catalog/modifiers.ts';
import type { Fault, FaultChoice, PlannedRun } from './fault.ts';
import { targetsLaterWrite } from './plan.ts';

export interface FaultSelection {
  /** The selected faults and modifiers. */
  readonly choices: ReadonlySet<FaultChoice>;
  /** The faults that can run with the given options. --replay can name a run of any of them. */
  readonly available: readonly Fault[];
  /** The ID of the only run to perform, such as `2/restart`. `clean` selects only the clean runs. */
  readonly replay: string | undefined;
  readonly isQuick: boolean;
  readonly testsLaterWrites: boolean;
  readonly testsEveryWrite: boolean;
  readonly checksSkippedWork: boolean;
}

interface SelectionOptions {
  /** The values of --faults. */
  readonly faults: readonly FaultChoice[];
  readonly replay: string | undefined;
  readonly quick?: boolean | undefined;
  readonly asPod: boolean | string;
  readonly upgradeFrom: string | undefined;
}

const faultSets = new Map([
  ['default', choicesAddedBy('default')],
  ['all', [...choicesAddedBy('default'), ...choicesAddedBy('all')]],
]);

/** Everything that --faults takes. */
export const faultNames = [...faultChoices.map(({ name }) => name), ...faultSets.keys()];

/** Parses a comma-separated list of faults, modifiers and sets. */
export function parseFaults(text: string): FaultChoice[] {
  const names = list(text).map(oneOf(...faultNames));
  if (names.length === 0) throw new Error('name at least one fault');
  return names.flatMap(
    (name) => faultSets.get(name) ?? faultChoices.filter((it) => it.name === name),
  );
}

export function selectFaults(options: SelectionOptions): FaultSelection {
  const { faults, asPod, replay, quick: isQuick = false } = options;
  const named = faults.length > 0 ? faults : parseFaults(asPod === false ? 'default' : 'all');
  // If nothing but these two modifiers is selected, they extend the default faults.
  const extendsDefault = named.every((choice) => choice === skippedWork || choice === everyWrite);
  const available = allFaults.filter(
    ({ selectedBy }) => selectedBy === undefined || options[selectedBy] !== undefined,
  );
  const choices = new Set([
    ...named,
    ...(extendsDefault ? choicesAddedBy('default') : []),
    ...available.filter(({ selectedBy }) => selectedBy !== undefined),
  ]);
  return {
    isQuick,
    choices,
    available,
    replay,
    testsLaterWrites: choices.has(laterWrites),
    testsEveryWrite: choices.has(everyWrite),
    checksSkippedWork: choices.has(skippedWork),
  };
}

/**
 * Whether to append the recreation step. It makes the runs longer, so it is added only for the
 * faults that need it, or if --replay asks for a run at that step.
 * @param stepNumber The number that the appended step would have.
 */
export function needsRecreation({ choices, replay }: FaultSelection, stepNumber: number): boolean {
  const [replayedStep, replayedFault] = replay?.split('/') ?? [];
  const isUsed = (fault: Fault): boolean => choices.has(fault) || fault.name === replayedFault;
  return (
    replayedStep === String(stepNumber) ||
    allFaults.some((fault) => fault.needsRecreation === true && isUsed(fault))
  );
}

/** @throws OptionError if --replay names none of the runs. */
export function selectRuns(plan: readonly PlannedRun[], selection: FaultSelection): PlannedRun[] {
  const { replay, testsEveryWrite } = selection;
  const selected = plan.filter((planned) =>
    replay === undefined ? isSelected(planned, selection) : planned.id === replay,
  );
  if (replay !== undefined && replay !== cleanRunId && selected.length === 0) {
    const problem = `the clean runs led to no run ${JSON.stringify(replay)}; -o json lists the IDs`;
    throw new OptionError('replay', problem);
  }
  const usesSampling = replay === undefined && !testsEveryWrite;
  return usesSampling ? selected : selected.map((planned) => ({ ...planned, isSampledOut: false }));
}

/**
 * Alone, `later-writes` selects every fault at the later writes, whereas `later-writes,crash`
 * selects only the crashes.
 */
function isSelected(planned: PlannedRun, { choices, testsLaterWrites }: FaultSelection): boolean {
  if (!targetsLaterWrite(planned)) return choices.has(planned.fault);
  const isLimitedToSomeFaults = allFaults.some(
    (fault) => fault.isAtWrite === true && choices.has(fault),
  );
  return testsLaterWrites && (!isLimitedToSomeFaults || choices.has(planned.fault));
}
