// MemberLink: one member as the page's server sees it, in this process or in another (cli/learn has those).
import type { gates, Obstacles } from '../../store/index.js';
import { Recorder, type Recorded } from './recorder.js';
import type { Fact } from './events.js';

/** What a member can be told to do, whichever process it lives in. */
export type MemberOrder =
  | { readonly type: 'arm'; readonly gate: (typeof gates)[number]; readonly client: string }
  | { readonly type: 'disarm'; readonly gate: (typeof gates)[number] }
  | { readonly type: 'release'; readonly id: string }
  /** Parked: a leader does not hear what the others saved. */
  | { readonly type: 'park'; readonly isParked: boolean }
  /** Something is held elsewhere: no request may run into its deadline here. */
  | { readonly type: 'wait'; readonly isPatient: boolean }
  | { readonly type: 'cut'; readonly isCutOff: boolean }
  | { readonly type: 'slow'; readonly syncDelayMs: number };

export interface MemberLink {
  readonly name: string;
  /** One listener at a time; facts come in order, in batches. */
  follow(tell: (facts: readonly Fact[]) => void): () => void;
  order(order: MemberOrder): void;
}

/** A member of this process. */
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
