// The list of all faults.
import { downtime } from './catalog/downtime.js';
import { drift } from './catalog/drift.js';
import { freshCreation } from './catalog/fresh-creation.js';
import { kindLag } from './catalog/kind-lag.js';
import { everyWrite, laterWrites, skippedWork } from './catalog/modifiers.js';
import { restart } from './catalog/restart.js';
import { staleList, staleView } from './catalog/stale-data.js';
import { overlap, recreate, skippedStep } from './catalog/two-step-faults.js';
import { upgrade } from './catalog/upgrade.js';
import { watchClose, watchExpiry, watchLag, watchStall } from './catalog/watch-faults.js';
import { conflict, crash, lostResponse, serverError } from './catalog/write-faults.js';
import type { Fault, FaultChoice } from './fault.js';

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
