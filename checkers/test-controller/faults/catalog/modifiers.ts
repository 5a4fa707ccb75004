// The values of --faults that have no runs of their own, and only extend those of the faults.
// selection.ts turns each into a boolean.
import type { FaultChoice } from '../fault.ts';

export const laterWrites: FaultChoice = {
  name: 'later-writes',
  set: 'all',
  summary:
    'The operator writes the status twice in one step. The second write also gets the faults at writes, in runs whose IDs end in `status:2`.',
};

export const skippedWork: FaultChoice = {
  name: 'skipped-work',
  set: 'all',
  summary:
    'This adds a check to each run. If the clean runs replace a Pod or run a command in one, a run with a fault must do so too.',
};

export const everyWrite: FaultChoice = {
  name: 'every-write',
  set: 'explicit',
  summary:
    'If the operator creates 20 similar Pods, each creation gets the faults. By default, only the first, the middle and the last do.',
};
