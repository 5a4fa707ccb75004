// Applies one log command to the state. This is deterministic: a client error is returned as a
// result, which is the same on every member. A command may span many event-loop iterations. Until
// its revision is finalized, readers see the previous one.
import { StoreError } from '../errors.js';
import { isLeaseId, unbounded, type KeyValue, type Txn } from '../kv.js';
import { checkCommandAccess } from './command-permissions.js';
import {
  NewerCommand,
  type Command,
  type CommandResult,
  type PlainResult,
  type ResetRow,
} from './command.js';
import type { KeyEntry } from './mvcc/key-index.js';
import type { Keyspace } from './mvcc/keyspace.js';
import { forLive } from './mvcc/key-iterator.js';
import { refusal } from './quota.js';
import type { KeepsKeyValues } from './mvcc/range.js';
import type { RowEvent } from './mvcc/recent-revisions.js';
import type { State } from './state.js';
import { entryWork, sortInSteps, spend, type Spent, type Steps } from './incremental.js';
import { compareText, keyBytes, keyText } from '../backend/sorted-map.js';
import { checkTxn } from './mvcc/txn-validation.js';
import { txnSteps, type TxnContext } from './mvcc/txn.js';
import type { WatchHub } from './watch/watch-hub.js';

export interface ApplyParts {
  readonly state: State;
  readonly hub: WatchHub;
}

/** The index of the command's log entry, and the work done in the current slice. */
interface Entry {
  readonly index: number;
  readonly spent: Spent;
}

export function* applyCommand(
  parts: ApplyParts,
  command: Command,
  entry: Entry,
): Steps<CommandResult> {
  const { alarms, access, keyspace } = parts.state;
  const refused = refusal(command, (alarm) => alarms.isActive(alarm));
  if (refused) return { type: 'error', error: new StoreError(refused) };
  try {
    checkCommandAccess(access, command);
    if (command.type === 'txn') return yield* applyTxn(parts, command.txn, entry.spent);
    if (command.type === 'lease-revoke') yield* revoke(parts, command.id, entry.spent);
    if (command.type === 'reset') yield* reset(parts, command.rows, entry.spent);
    return { ...run(parts, command, entry.index), revision: keyspace.revision };
  } catch (error) {
    // Any other error is a bug and stops the process.
    if (error instanceof StoreError) return { type: 'error', error };
    throw error;
  }
}

/**
 * Limits what a write transaction may return, because every member reads it while later writes
 * wait.
 */
const readBytesMax = 256 * 2 ** 20;

/** @param now returns the revision that the transaction treats as current. */
export function txnContextOf(state: State, now: () => number, keeps?: KeepsKeyValues): TxnContext {
  return {
    now,
    keeps,
    keyspace: state.keyspace,
    compactRevision: state.compaction.revision,
    hasLease: (id) => state.leases.has(id),
  };
}

function run(
  { state }: ApplyParts,
  command: Exclude<Command, { readonly type: 'txn' }>,
  index: number,
): PlainResult {
  switch (command.type) {
    case 'compact':
      if (typeof command.revision === 'bigint') throw new StoreError('malformed-command');
      state.compaction.schedule(command.revision);
      return { type: 'compact' };
    case 'lease-grant':
      if (!isLeaseId(command.id)) throw new StoreError('malformed-command');
      return { type: 'lease', lease: state.leases.grant(command.id, command.ttlSeconds) };
    case 'lease-revoke':
      return { type: 'revoked' };
    case 'lease-checkpoint':
      state.leases.checkpoint(command.id, command.remainingSeconds);
      return { type: 'revoked' };
    case 'reset':
      return { type: 'reset' };
    case 'alarm': {
      const { action, member, alarm } = command;
      return { type: 'alarm', alarms: state.alarms[action]({ member, alarm }) };
    }
    case 'member-publish':
    case 'member-update':
      for (const row of state.members.run(command)) state.buffer.write(row);
      return { type: 'member' };
    case 'auth':
      return state.auth.apply(command.change, command.caller, index);
    default:
      command satisfies never;
      throw new NewerCommand(`a command ${JSON.stringify((command as Command).type)}`);
  }
}

function* applyTxn(parts: ApplyParts, txn: Txn, spent: Spent): Steps<CommandResult> {
  checkTxn(txn);
  const { state } = parts;
  let readBytes = 0;
  const keeps = (kvs: readonly KeyValue[]): boolean => {
    for (const { value } of kvs) readBytes += value.length;
    return readBytes <= readBytesMax;
  };
  const context = txnContextOf(state, () => state.keyspace.openRevision, keeps);
  const result = yield* txnSteps(context, txn, spent);
  yield* seal(parts);
  if (readBytes <= readBytesMax) return { type: 'txn', result };
  const tooLong = { bytes: readBytes, bytesMax: readBytesMax };
  return { type: 'txn', result: { ...result, tooLong } };
}

function* revoke(parts: ApplyParts, id: bigint, spent: Spent): Steps<void> {
  const { leases, keyspace } = parts.state;
  // Sort the keys, because each member may hold them in a different order.
  const keys = yield* sortInSteps(leases.revoke(id), compareText);
  yield* keyspace.deleteKeys(keys, spent);
  yield* seal(parts);
}

function* seal({ state: { keyspace }, hub }: ApplyParts): Steps<void> {
  if (!keyspace.open) return;
  yield* hub.publish(keyspace.open, () => {
    keyspace.seal();
  });
}

/**
 * Replaces the keyspace with `rows` in one revision. Keys that already have the desired value keep
 * their revision and produce no event. For a rewritten key, watchers see only the put. An empty
 * revision follows and is compacted to in the same event-loop iteration, so no client can read the
 * reset revision or any earlier one. The NOSPACE alarm is disarmed.
 */
function* reset({ state, hub }: ApplyParts, rows: readonly ResetRow[], spent: Spent): Steps<void> {
  const { keyspace, leases, compaction, alarms } = state;
  yield* leases.clear(spent, keyspace.sliceBudget);
  const wanted = new Map(rows.map((row) => [keyText(row.key), row.value]));
  const others: string[] = [];
  const compare = (entry: KeyEntry): number => {
    const value = wanted.get(entry.key);
    if (value === undefined || !isSame(keyspace, entry, value)) others.push(entry.key);
    else wanted.delete(entry.key);
    return entryWork(value?.length ?? 0);
  };
  yield* forLive(keyspace, { key: unbounded, end: unbounded }, keyspace.revision, compare, spent);
  yield* keyspace.deleteKeys(others, spent);
  for (const [key, value] of wanted) {
    keyspace.put(keyBytes(key), value, 0n);
    yield* spend(spent, entryWork(value.length), keyspace.sliceBudget);
  }
  const isTold = ({ key, event }: RowEvent): boolean => event.type === 'put' || !wanted.has(key);
  const told = (keyspace.open?.rows ?? []).filter(isTold);
  yield* hub.publish({ revision: keyspace.revision + 1, rows: told }, () => {
    keyspace.seal();
    keyspace.seal();
  });
  compaction.beginAt(keyspace.revision);
  for (const row of alarms.list()) if (row.alarm === 'nospace') alarms.deactivate(row);
}

const isSame = (keyspace: Keyspace, entry: KeyEntry, value: Uint8Array): boolean =>
  entry.lease === 0n && Buffer.compare(keyspace.read(entry).value, value) === 0;
