// What a priority level's object comes to on this server.
import type { SeatLimits } from './seat-pool.js';

export interface LevelPlan {
  readonly name: string;
  /** Undefined: the object is not there, the server only goes by it. */
  readonly uid: string | undefined;
  /** Its requests need no seats. */
  readonly isExempt: boolean;
  readonly limits: SeatLimits;
  readonly shape: LevelShape;
}

export interface LevelShape {
  /** 0: who finds no seat is refused. */
  readonly queues: number;
  readonly handSize: number;
  readonly queueLengthMax: number;
}
