// Mutants of the repair of a damaged database: one for each of its conditions.
import { Repair } from '../../../store/consensus/repair.ts';
import { Wal } from '../../../store/consensus/wal/wal.ts';
import { StateMachine } from '../../../store/state/state-machine.ts';
import { repairScenarios } from '../repair-scenarios.ts';
import { patch, type Mutant } from './patch.ts';

const changeResult = (prototype, method, change) => () =>
  patch(
    prototype,
    method,
    (original) =>
      function (...args) {
        return change(original.apply(this, args));
      },
  );

const mistakeFit = (actual, mistaken) =>
  changeResult(Repair.prototype, 'fitOf', (fit) => (fit === actual ? mistaken : fit));

const clearVoteWithSnapshot = (save) =>
  function (batch) {
    const hardState = { ...this.hardState, vote: 0n };
    return save.call(this, batch.snapshot ? { hardState, ...batch } : batch);
  };

export const repairMutants: readonly Mutant[] = [
  {
    name: 'a repair discards the log',
    how: 'a snapshot that the log covers replaces the later entries too',
    scenario: repairScenarios['keeps an acknowledged entry that the source lacks'],
    install: mistakeFit('in-log', 'replaces-log'),
  },
  {
    name: 'a repair forgets the vote',
    how: 'the vote is cleared although the term stays',
    scenario: repairScenarios['keeps its vote'],
    install: () => patch(Wal.prototype, 'save', clearVoteWithSnapshot),
  },
  {
    name: 'a repair keeps a conflicting log',
    how: "the log's term at the snapshot's index is not compared",
    scenario: repairScenarios['drops uncommitted entries that conflict with the snapshot'],
    install: mistakeFit('replaces-log', 'in-log'),
  },
  {
    name: 'a repair takes a snapshot from before the log',
    how: 'the entries between the snapshot and the log are lost',
    scenario: repairScenarios['refuses a snapshot from before its log'],
    install: mistakeFit('before-log', 'replaces-log'),
  },
  {
    name: 'a repair takes an unverified snapshot',
    how: 'the sender does not compare its checksums',
    scenario: repairScenarios['refuses a snapshot that its sender cannot verify'],
    install: changeResult(StateMachine.prototype, 'view', (view) => ({
      ...view,
      verify: undefined,
    })),
  },
  {
    name: 'a repair takes a snapshot of another history',
    how: "the snapshot's history ID is not compared",
    scenario: repairScenarios['refuses a peer that has started again without data'],
    install: changeResult(Repair.prototype, 'hasOwnHistory', () => true),
  },
  {
    name: 'a repair overwrites committed entries',
    how: 'a snapshot replaces a log that has another committed entry at its index',
    scenario: repairScenarios['refuses a snapshot that contradicts a committed entry'],
    install: mistakeFit('contradicts-log', 'replaces-log'),
  },
];
