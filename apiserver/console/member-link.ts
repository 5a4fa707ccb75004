// The console server's connection to one member. This file implements it for a member in the same
// process, and cli/learn for other processes.
import type { gates, Obstacles } from '../../store/index.js';
import { Recorder, type Recorded } from './recorder.js';
import type { Fact } from './events.js';

/** A fault injection command for one member. It may be sent to another process. */
export type MemberOrder =
  | { readonly type: 'arm'; readonly gate: (typeof gates)[number]; readonly client: string }
  | { readonly type: 'disarm'; readonly gate: (typeof gates)[number] }
  | { readonly type: 'release'; readonly id: string }
  /** While parked, a leader does not process its followers' acknowledgments. */
  | { readonly type: 'park'; readonly isParked: boolean }
  /** Suspends request deadlines while a write is paused on any member. */
  | { readonly type: 'wait'; readonly isPatient: boolean }
  | { readonly type: 'cut'; readonly isCutOff: boolean }
  | { readonly type: 'slow'; readonly syncDelayMs: number };

export interface MemberLink {
  readonly name: string;
  /**
   * Subscribes to the member's events, which arrive in order and in batches. Only one subscriber is
   * supported at a time.
   */
  follow(tell: (facts: readonly Fact[]) => void): () => void;
  order(order: MemberOrder): void;
}

/** A link to a member in this process. */
export class LocalLink implements MemberLink {
  readonly name: string;
  readonly #recorded: Recorded;

  constructor(recorded: Recorded) {
    this.name = recorded.name;
    this.#recorded = recorded;
  }

  follow(tell: (facts: readonly Fact[]) => void): () => void {
    const recorder = new Recorder(this.#recorded, tell);
    return () => {
      recorder.stop();
    };
  }

  order(order: MemberOrder): void {
    const { obstacles } = this.#recorded;
    if (obstacles) obey(obstacles, order);
  }
}

export function obey(obstacles: Obstacles, order: MemberOrder): void {
  switch (order.type) {
    case 'arm':
      obstacles.arm(order.gate, (agent) => agent.startsWith(order.client));
      return;
    case 'disarm':
      obstacles.disarm(order.gate);
      return;
    case 'release':
      obstacles.release(order.id);
      return;
    case 'park':
      obstacles.parksReplies = order.isParked;
      return;
    case 'wait':
      obstacles.isPatient = order.isPatient;
      return;
    case 'cut':
      obstacles.isCutOff = order.isCutOff;
      return;
    case 'slow':
      obstacles.syncDelayMs = order.syncDelayMs;
  }
}
