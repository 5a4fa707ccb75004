// The members' processes, where the page is served by who runs them (cli/learn).
import type { Time } from './events.js';

/** What only who runs the processes can do. Each tells of itself by a `state` fact. */
export interface Processes {
  kill(member: string): void;
  pause(member: string): void;
  /** After a kill or a pause. */
  start(member: string): void;
  /** Stops all, and starts them with what the file holds. Resolves when they answer. */
  restore(file: string): Promise<Restored>;
}

export interface Restored {
  /** At which the members go on. */
  readonly revision: number;
  /** When they were started. */
  readonly at: Time;
}
