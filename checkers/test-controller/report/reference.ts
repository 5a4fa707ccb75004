// The rows of the generated tables in docs/reference/controller-faults.md, by the name that marks
// each table there. scripts/controller-reference.mjs reads this file.
import { allFaults, choicesAddedBy } from '../faults/catalog.js';
import type { FaultChoice } from '../faults/fault.js';
import { harmlessNoteTypes, limitNoteTypes, warningTypes } from '../model/remark-types.js';
import { allAssumptions } from '../verdict/assumptions.js';

type Row = Readonly<{ name: string; summary: string }>;

const rowsOf = (summaries: Readonly<Record<string, string>>): Row[] =>
  Object.entries(summaries).map(([name, summary]) => ({ name, summary }));

const writeFaults: readonly FaultChoice[] = allFaults.filter(
  ({ set, isAtWrite }) => set === 'default' && isAtWrite === true,
);

export const referenceTables: Readonly<Record<string, readonly Row[]>> = {
  'write-faults': writeFaults,
  'step-faults': choicesAddedBy('default').filter((choice) => !writeFaults.includes(choice)),
  'all-faults': choicesAddedBy('all'),
  'explicit-faults': choicesAddedBy('explicit'),
  warnings: [
    ...allAssumptions.filter(({ severity }) => severity === 'warning'),
    ...rowsOf(warningTypes),
  ],
  'limit-notes': rowsOf(limitNoteTypes),
  'harmless-notes': [
    ...allAssumptions.filter(({ severity }) => severity === 'note'),
    ...rowsOf(harmlessNoteTypes),
  ],
};
