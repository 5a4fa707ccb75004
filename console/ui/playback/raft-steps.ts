// The steps of the Raft view's sequence diagram: messages, and notes on what a member did.
import type { MemberRaftState, MessageFields, MessageOutcome, Time } from '../../events.ts';

/** The name of the client among the senders and receivers of messages. */
export const clientName = 'client';

/** A request of the client, such as `create web`, or its HTTP response. */
export type ClientMessage =
  | { readonly type: 'request'; readonly id: string; readonly action: string }
  | { readonly type: 'response'; readonly id: string; readonly code: number };

interface StepBase {
  /** The playback time at which the step begins. */
  readonly from: number;
  readonly at: Time;
  /** The first and last entry that the step adds, replicates or commits, if it does only that. */
  readonly entries?: readonly [number, number] | undefined;
}

export interface Flight extends StepBase {
  readonly type: 'flight';
  readonly sender: string;
  readonly to: string;
  readonly message: MessageFields | ClientMessage;
  /** Equal for the repetitions of a message. A reply's key includes that of its request. */
  readonly key: string;
  /** The playback time that it takes to arrive. */
  readonly seconds: number;
  /** True if a known fault was in its way. Only a receipt tells whether it arrived after all. */
  readonly isBlocked: boolean;
  /** True if it may carry the write that playback follows. */
  readonly isNarrated?: boolean;
  /** The request that a reply answers, if it was reported. */
  readonly request: Flight | undefined;
  /** Set once the message is known to have arrived. It is empty if only a reply proves that. */
  receipt?: {
    readonly outcome?: MessageOutcome;
    /** The receiver's state just before. */
    readonly state?: MemberRaftState | undefined;
  };
  /** Set if the message waits in front of its receiver. Its arrival is then a step of its own. */
  heldBy?: 'breakpoint' | 'pause' | undefined;
  /** True for the step in which a message that was sent in an earlier step arrives. */
  readonly isLateArrival?: boolean;
}

export interface Note extends StepBase {
  readonly type: 'note';
  readonly kind:
    | 'timeout'
    | 'role'
    | 'elected'
    | 'entry'
    | 'commit'
    | 'read'
    | 'discard'
    | 'fault'
    | 'recovery';
  /** Undefined for a note on the network. */
  readonly member: string | undefined;
  readonly text: string;
  /** The member's term after a change of its Raft state. */
  readonly term?: number;
}

export type RaftStep = Flight | Note;

export const isRefusal = (message: Flight['message']): boolean =>
  ('rejected' in message && message.rejected) ||
  ('granted' in message && !message.granted) ||
  ('code' in message && message.code >= 400);
