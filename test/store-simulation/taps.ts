// Lets the checkers observe production code by wrapping its methods for the duration of a run, so
// that it needs no test hooks. Only one run can have taps installed at a time.
import type { Ready } from '../../store/consensus/raft/message.ts';
import { Raft } from '../../store/consensus/raft/raft.ts';
import { StateMachine } from '../../store/state/state-machine.ts';
import type { WatchedRaft } from './checkers/raft-safety.ts';

export interface TapObserver {
  readyTaken(raft: WatchedRaft, ready: Ready): void;
  applied(index: number, revision: number): void;
}

/** The taps also see any other store in the process, which the checkers must ignore. */
export const simulatedMachines = new WeakSet<StateMachine>();

/** Installs the taps and returns a function that removes them. */
export function installTaps(observer: TapObserver): () => void {
  const raftMethods: RaftMethods = Raft.prototype;
  const machineMethods: MachineMethods = StateMachine.prototype;
  const { takeReady } = raftMethods;
  const { applySteps } = machineMethods;
  raftMethods.takeReady = function (this: Raft): Ready | undefined {
    const ready = takeReady.call(this);
    if (ready) observer.readyTaken(watched(this), ready);
    return ready;
  };
  machineMethods.applySteps = function* (this: StateMachine, ...args) {
    const results = yield* applySteps.apply(this, args);
    if (simulatedMachines.has(this)) observer.applied(this.appliedIndex, this.revision);
    return results;
  };
  return () => {
    raftMethods.takeReady = takeReady;
    machineMethods.applySteps = applySteps;
  };
}

interface RaftMethods {
  takeReady: (this: Raft) => Ready | undefined;
}

interface MachineMethods {
  applySteps: (
    this: StateMachine,
    ...args: Parameters<StateMachine['applySteps']>
  ) => ReturnType<StateMachine['applySteps']>;
}

interface CoreLog {
  readonly firstIndex: number;
  term(index: number): number | undefined;
}

function watched(raft: Raft): WatchedRaft {
  // Safe because the log is private only at compile time, and the checker must read it.
  const { log } = (raft as unknown as { readonly core: { readonly log: CoreLog } }).core;
  return {
    id: raft.id,
    role: raft.role,
    term: raft.term,
    lastIndex: raft.lastIndex,
    logStart: log.firstIndex - 1,
    termAt: (index) => log.term(index),
  };
}
