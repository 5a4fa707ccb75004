// The console server's connection to one member. This file implements it for a member in the same
// process, and cli/learn for other processes.
import type { gates, FaultInjector } from '../../store/index.js';
import { Recorder, type RecorderSource } from './recorder.js';
import type { ConsoleEvent } from './events.js';

/** A fault injection command for one member. It may be sent to another process. */
export type MemberControlCommand =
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
  follow(onEvents: (events: readonly ConsoleEvent[]) => void): () => void;
  order(order: MemberControlCommand): void;
}

/** A link to a member in this process. */
export class LocalMemberLink implements MemberLink {
  readonly name: string;
  readonly #source: RecorderSource;

  constructor(source: RecorderSource) {
    this.name = source.name;
    this.#source = source;
  }

  follow(onEvents: (events: readonly ConsoleEvent[]) => void): () => void {
    const recorder = new Recorder(this.#source, onEvents);
    return () => {
      recorder.stop();
    };
  }

  order(order: MemberControlCommand): void {
    const { faultInjector } = this.#source;
    if (faultInjector) applyMemberCommand(faultInjector, order);
  }
}

export function applyMemberCommand(
  faultInjector: FaultInjector,
  command: MemberControlCommand,
): void {
  switch (command.type) {
    case 'arm':
      faultInjector.arm(command.gate, (agent) => agent.startsWith(command.client));
      return;
    case 'disarm':
      faultInjector.disarm(command.gate);
      return;
    case 'release':
      faultInjector.release(command.id);
      return;
    case 'park':
      faultInjector.parksReplies = command.isParked;
      return;
    case 'wait':
      faultInjector.isPatient = command.isPatient;
      return;
    case 'cut':
      faultInjector.isCutOff = command.isCutOff;
      return;
    case 'slow':
      faultInjector.syncDelayMs = command.syncDelayMs;
  }
}
