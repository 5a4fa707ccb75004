// What the log carries for the state machine and what applying it answers: plain data. Applying is deterministic:
// a caller's mistake is an 'error' result, the same on every member, never a throw.
import type { AuthCommand, AuthResult } from '../auth/command.js';
import type { StoreError } from '../errors.js';
import type { Caller } from '../member-api.js';
import type { MemberCommand } from './members.js';
import type { AlarmRow } from './codec.js';
import type { AlarmType, Lease, Revision, Txn, TxnResult } from '../kv.js';

/** The log holds what this program cannot carry out: leaving it out would make this member differ from the others. */
export class NewerCommand extends Error {
  constructor(what: string) {
    super(
      `the log holds ${what}, which this version does not know: start the member with the version that wrote it`,
    );
    this.name = 'NewerCommand';
  }
}

/** Refused at apply when authentication is on and the caller may not. No caller: trusted. */
interface ByCaller {
  readonly caller?: Caller;
}

export type Command =
  | ({ readonly type: 'txn'; readonly txn: Txn } & ByCaller)
  | ({ readonly type: 'compact'; readonly revision: Revision } & ByCaller)
  /** `id` is chosen (non-zero) and `ttlSeconds` raised to the floor (1.5 election timeouts) by the proposer. */
  | ({ readonly type: 'lease-grant'; readonly id: bigint; readonly ttlSeconds: number } & ByCaller)
  | ({ readonly type: 'lease-revoke'; readonly id: bigint } & ByCaller)
  /** remainingSeconds 0 clears the checkpoint: the lease was renewed. */
  | { readonly type: 'lease-checkpoint'; readonly id: bigint; readonly remainingSeconds: number }
  | ({
      readonly type: 'alarm';
      readonly action: 'activate' | 'deactivate';
      readonly alarm: AlarmType;
      readonly member: bigint;
    } & ByCaller)
  /** The keyspace becomes these rows and nothing else: no leases, no history. See apply.ts. */
  | { readonly type: 'reset'; readonly rows: readonly ResetRow[] }
  | MemberCommand
  | AuthCommand;

export interface ResetRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export type CommandResult =
  | { readonly type: 'txn'; readonly result: TxnResult }
  /** The revision is that of the store as the command left it. */
  | (PlainResult & { readonly revision: Revision })
  | { readonly type: 'error'; readonly error: StoreError };

export type PlainResult =
  | { readonly type: 'compact' }
  | { readonly type: 'lease'; readonly lease: Lease }
  | { readonly type: 'revoked' }
  | { readonly type: 'reset' }
  /** The alarm raised (or standing already), or cleared; empty when there was none to clear. */
  | { readonly type: 'alarm'; readonly alarms: readonly AlarmRow[] }
  | { readonly type: 'member' }
  | AuthResult;
