// Applies one log command to the state. This is deterministic: a client error is returned as a
// result, which is the same on every member. A command may span many event-loop iterations. Until
// its revision is finalized, readers see the previous one.
import { StoreError } from '../errors.ts';
import { isLeaseId, unbounded, type KeyValue, type Txn, type TxnResult } from '../kv.ts';
import { checkCommandAccess } from './command-permissions.ts';
import {
  UnsupportedCommandError,
  type Command,
  type CommandResult,
  type PlainResult,
  type ResetKeyValue,
} from './command.ts';
import type { KeyEntry } from './mvcc/key-index.ts';
import type { Keyspace } from './mvcc/keyspace.ts';
import { forEachLiveKey } from './mvcc/key-iterator.ts';
import { checkAlarms } from './quota.ts';
import type { KeyValuesFilter } from './mvcc/range.ts';
import type { KeyChange } from './mvcc/recent-revisions.ts';
import type { State } from './state.ts';
import { compareKeys, stringToKey, keyToString } from '../backend/sorted-map.ts';
import { checkTxn } from './mvcc/txn-validation.ts';
import { tryShortTxn, txnSteps, type TxnContext } from './mvcc/txn.ts';
import type { WatchHub } from './watch/watch-hub.ts';
import { sortIncrementally, type Incremental } from '../../runtime/scheduler/incremental.ts';
import { entryWork, chargeWork, type WorkMeter } from './work-meter.ts';

export interface ApplyDeps {
  readonly state: State;
  readonly hub: WatchHub;
}

/** The index of the command's log entry, and the work done in the current slice. */
interface EntryContext {
  readonly index: number;
  readonly meter: WorkMeter;
}

/**
 * Applies a short transaction that succeeds. Otherwise it changes nothing and returns undefined,
 * and the caller uses applyCommand().
 */
export function tryApplyShortTxn(
  { state, hub }: ApplyDeps,
  command: Command,
  meter: WorkMeter,
): CommandResult | undefined {
  const { alarms, access, keyspace } = state;
  if (command.type !== 'txn' || alarms.isAnyActive) return undefined;
  let result: TxnResult | undefined;
  try {
    checkCommandAccess(access, command);
    checkTxn(command.txn);
    result = tryShortTxn(
      createTxnContext(state, () => keyspace.openRevision),
      command.txn,
      meter,
    );
  } catch (error) {
    // Nothing was written, and applyCommand() will report the same StoreError as a result.
    if (!(error instanceof StoreError)) throw error;
  }
  if (result === undefined) return undefined;
  const { open } = keyspace;
  if (open) {
    hub.publishNow(open, () => {
      keyspace.finalize();
    });
  }
  return { type: 'txn', result };
}

export function* applyCommand(
  deps: ApplyDeps,
  command: Command,
  entry: EntryContext,
): Incremental<CommandResult> {
  const { alarms, access, keyspace } = deps.state;
  const errorCode = checkAlarms(command, (alarm) => alarms.isActive(alarm));
  if (errorCode) return { type: 'error', error: new StoreError(errorCode) };
  try {
    checkCommandAccess(access, command);
    if ('txn' in command) return yield* applyTxn(deps, command.txn, entry.meter);
    // These two commands do their work incrementally. applySimpleCommand() only builds the result.
    if (command.type === 'lease-revoke') yield* revoke(deps, command.id, entry.meter);
    if (command.type === 'reset') yield* reset(deps, command.rows, entry.meter);
    return { ...applySimpleCommand(deps, command, entry.index), revision: keyspace.revision };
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
const maxReadBytes = 256 * 2 ** 20;

/** @param now returns the revision that the transaction treats as current. */
export function createTxnContext(
  state: State,
  now: () => number,
  shouldReturn?: KeyValuesFilter,
): TxnContext {
  return {
    now,
    shouldReturn,
    keyspace: state.keyspace,
    compactRevision: state.compaction.revision,
    hasLease: (id) => state.leases.has(id),
  };
}

function applySimpleCommand(
  { state }: ApplyDeps,
  command: Exclude<Command, { readonly txn: Txn }>,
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
      return { type: 'lease-checkpoint' };
    case 'reset':
      return { type: 'reset' };
    case 'alarm': {
      const { action, member, alarm } = command;
      return { type: 'alarm', alarms: state.alarms[action]({ member, alarm }) };
    }
    case 'member-publish':
    case 'member-update':
      for (const write of state.members.run(command)) state.buffer.write(write);
      return { type: 'member' };
    case 'auth':
      return state.auth.apply(command.change, command.caller, index);
    default:
      command satisfies never;
      throw new UnsupportedCommandError(`a command ${JSON.stringify((command as Command).type)}`);
  }
}

function* applyTxn(deps: ApplyDeps, txn: Txn, meter: WorkMeter): Incremental<CommandResult> {
  checkTxn(txn);
  const { state } = deps;
  let readBytes = 0;
  const shouldReturn = (kvs: readonly KeyValue[]): boolean => {
    for (const { value } of kvs) readBytes += value.length;
    return readBytes <= maxReadBytes;
  };
  const context = createTxnContext(state, () => state.keyspace.openRevision, shouldReturn);
  const result = yield* txnSteps(context, txn, meter);
  yield* publishRevision(deps);
  if (readBytes <= maxReadBytes) return { type: 'txn', result };
  const truncated = { bytes: readBytes, bytesMax: maxReadBytes };
  return { type: 'txn', result: { ...result, truncated } };
}

function* revoke(deps: ApplyDeps, id: bigint, meter: WorkMeter): Incremental<void> {
  const { leases, keyspace } = deps.state;
  // Sort the keys, because each member may hold them in a different order.
  const keys = yield* sortIncrementally(leases.revoke(id), compareKeys);
  yield* keyspace.deleteKeys(keys, meter);
  yield* publishRevision(deps);
}

function* publishRevision({ state: { keyspace }, hub }: ApplyDeps): Incremental<void> {
  if (!keyspace.open) return;
  yield* hub.publish(keyspace.open, () => {
    keyspace.finalize();
  });
}

/**
 * Replaces the keyspace with `kvs` in one revision. Keys that already have the desired value keep
 * their revision and produce no event. For a rewritten key, watchers see only the put. An empty
 * revision follows and is compacted to in the same event-loop iteration, so no client can read the
 * reset revision or any earlier one. The NOSPACE alarm is disarmed.
 */
function* reset(
  { state, hub }: ApplyDeps,
  kvs: readonly ResetKeyValue[],
  meter: WorkMeter,
): Incremental<void> {
  const { keyspace, leases, compaction, alarms } = state;
  yield* leases.clear(meter, keyspace.sliceBudget);
  const desired = new Map(kvs.map(({ key, value }) => [keyToString(key), value]));
  const obsolete: string[] = [];
  const compare = (entry: KeyEntry): number => {
    const value = desired.get(entry.key);
    if (value === undefined || !isUnchanged(keyspace, entry, value)) obsolete.push(entry.key);
    else desired.delete(entry.key);
    return entryWork(value?.length ?? 0);
  };
  yield* forEachLiveKey(
    keyspace,
    { key: unbounded, end: unbounded },
    keyspace.revision,
    compare,
    meter,
  );
  yield* keyspace.deleteKeys(obsolete, meter);
  for (const [key, value] of desired) {
    keyspace.put(stringToKey(key), value, 0n);
    yield* chargeWork(meter, entryWork(value.length), keyspace.sliceBudget);
  }
  const isVisible = ({ key, event }: KeyChange): boolean =>
    event.type === 'put' || !desired.has(key);
  const visible = (keyspace.open?.changes ?? []).filter(isVisible);
  yield* hub.publish({ revision: keyspace.revision + 1, changes: visible }, () => {
    keyspace.finalize();
    // The second call adds the empty revision.
    keyspace.finalize();
  });
  compaction.scheduleAfterReset(keyspace.revision);
  for (const active of alarms.list()) if (active.alarm === 'nospace') alarms.deactivate(active);
}

const isUnchanged = (keyspace: Keyspace, entry: KeyEntry, value: Uint8Array): boolean =>
  entry.lease === 0n && Buffer.compare(keyspace.read(entry).value, value) === 0;
