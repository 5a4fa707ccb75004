// The list of all faults.
import { downtime } from './catalog/downtime.ts';
import { drift } from './catalog/drift.ts';
import { freshCreation } from './catalog/fresh-creation.ts';
import { kindLag } from './catalog/kind-lag.ts';
import { everyWrite, laterWrites, skippedWork } from './catalog/modifiers.ts';
import { restart } from './catalog/restart.ts';
import { staleList, staleView } from './catalog/stale-data.ts';
import { overlap, recreate, skippedStep } from './catalog/two-step-faults.ts';
import { upgrade } from './catalog/upgrade.ts';
import { watchClose, watchExpiry, watchLag, watchStall } from './catalog/watch-faults.ts';
import { conflict, crash, lostResponse, serverError } from './catalog/write-faults.ts';
import type { Fault, FaultChoice } from './fault.ts';

/** Every value of --faults but the sets, in the order of the help, the reference and a step's runs. */
export const faultChoices: readonly (Fault | FaultChoice)[] = [
  crash,
  lostResponse,
  conflict,
  serverError,
  watchLag,
  watchClose,
  watchExpiry,
  downtime,
  restart,
  staleList,
  watchStall,
  laterWrites,
  kindLag,
  staleView,
  skippedStep,
  overlap,
  recreate,
  skippedWork,
  freshCreation,
  drift,
  upgrade,
  everyWrite,
];

/** The choices that have runs of their own. */
export const allFaults: readonly Fault[] = faultChoices.filter((choice) => 'plan' in choice);

/** Returns the choices that one set adds to the smaller ones. */
export const choicesAddedBy = (set: FaultChoice['set']): FaultChoice[] =>
  faultChoices.filter((choice) => choice.set === set);
