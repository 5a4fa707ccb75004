// The commands in the Raft log and their results. Applying is deterministic: a client error is an
// 'error' result, the same on every member, and is never thrown.
import type { AuthCommand, AuthResult } from '../auth/command.ts';
import type { StoreError } from '../errors.ts';
import type { Caller } from '../member-api.ts';
import type { MemberCommand } from './members.ts';
import type { AlarmMember } from './codec.ts';
import type { AlarmType, Lease, Revision, Txn, TxnResult } from '../kv.ts';

/** The log contains a command that this version cannot apply. Skipping it would diverge. */
export class UnsupportedCommandError extends Error {
  constructor(description: string) {
    super(
      `the log holds ${description}, which this version does not know: start the member with the version that wrote it`,
    );
    this.name = 'UnsupportedCommandError';
  }
}

/**
 * If auth is enabled, the caller's permissions are checked at apply time. No caller means trusted.
 */
interface WithCaller {
  readonly caller?: Caller;
}

export type Command =
  | ({ readonly type: 'txn'; readonly txn: Txn } & WithCaller)
  /** A transaction that the NOSPACE alarm does not reject. */
  | ({ readonly type: 'exempt-txn'; readonly txn: Txn } & WithCaller)
  | ({ readonly type: 'compact'; readonly revision: Revision } & WithCaller)
  /**
   * The proposer picks a non-zero `id` and raises `ttlSeconds` to at least 1.5 election timeouts.
   */
  | ({
      readonly type: 'lease-grant';
      readonly id: bigint;
      readonly ttlSeconds: number;
    } & WithCaller)
  | ({ readonly type: 'lease-revoke'; readonly id: bigint } & WithCaller)
  /** A `remainingSeconds` of 0 clears the checkpoint after a renewal. */
  | { readonly type: 'lease-checkpoint'; readonly id: bigint; readonly remainingSeconds: number }
  | ({
      readonly type: 'alarm';
      readonly action: 'activate' | 'deactivate';
      readonly alarm: AlarmType;
      readonly member: bigint;
    } & WithCaller)
  /** Replaces the keyspace with these keys, without leases or history. `rows` is a stored name. */
  | { readonly type: 'reset'; readonly rows: readonly ResetKeyValue[] }
  | MemberCommand
  | AuthCommand;

export interface ResetKeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export type CommandResult =
  | { readonly type: 'txn'; readonly result: TxnResult }
  /** `revision` is the store revision after the command. */
  | (PlainResult & { readonly revision: Revision })
  | { readonly type: 'error'; readonly error: StoreError };

export type PlainResult =
  | { readonly type: 'compact' }
  | { readonly type: 'lease'; readonly lease: Lease }
  | { readonly type: 'revoked' }
  | { readonly type: 'lease-checkpoint' }
  | { readonly type: 'reset' }
  /** The alarm that is now active or was cleared. Empty if there was nothing to clear. */
  | { readonly type: 'alarm'; readonly alarms: readonly AlarmMember[] }
  | { readonly type: 'member' }
  | AuthResult;
