// The effective settings of a PriorityLevelConfiguration on this server.
import type { SeatLimits } from './seat-pool.js';

export interface PriorityLevelConfig {
  readonly name: string;
  /** Undefined for a built-in default that is not stored. */
  readonly uid: string | undefined;
  /** Requests of an exempt level need no seats. */
  readonly isExempt: boolean;
  readonly limits: SeatLimits;
  readonly shape: QueuingConfig;
}

export interface QueuingConfig {
  /** If 0, a request that finds no free seat is rejected. */
  readonly queues: number;
  readonly handSize: number;
  readonly maxQueueLength: number;
}
