// Control over the members' processes. It is available when their supervisor (cli/learn) serves the
// console.
import type { Time } from './events.js';

/**
 * Operations that only the supervisor can perform. Their effects are reported as `state` events.
 */
export interface MemberProcesses {
  kill(member: string): void;
  pause(member: string): void;
  /** Restarts a killed member or resumes a paused one. */
  start(member: string): void;
  /** Stops all members and restarts them from the snapshot file. Resolves when they are serving. */
  restore(file: string): Promise<RestoreResult>;
}

export interface RestoreResult {
  readonly snapshotRevision: number;
  /** The revision at which the members resume. */
  readonly revision: number;
  /** The time at which the members were started. */
  readonly at: Time;
}
