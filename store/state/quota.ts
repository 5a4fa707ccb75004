// Computes a command's cost against the backend quota as etcd does, and decides which commands an
// alarm rejects.
import type { AlarmType, Op, Txn } from '../kv.ts';
import type { StoreErrorCode } from '../errors.ts';
import type { Command } from './command.ts';

const putOverheadBytes = 256;
const leaseGrantBytes = 64;

const defaultQuotaBytes = 2 * 2 ** 30;

/** Interprets --quota-backend-bytes. The result is 0 if there is no quota. */
export const resolveQuotaBytes = (bytes = 0): number =>
  bytes === 0 ? defaultQuotaBytes : Math.max(0, bytes);

/** Returns the bytes that the command may add. A command that costs 0 is allowed under NOSPACE. */
export function quotaCost(command: Command): number {
  if (command.type === 'txn') return costOfTxn(command.txn);
  return command.type === 'lease-grant' ? leaseGrantBytes : 0;
}

function costOfTxn(txn: Txn): number {
  return Math.max(costOfOps(txn.success), costOfOps(txn.failure));
}

function costOfOps(ops: readonly Op[]): number {
  let cost = 0;
  for (const op of ops) {
    if (op.type === 'put') cost += putOverheadBytes + op.key.length + op.value.length;
    else if (op.type === 'txn') cost += costOfTxn(op.txn);
  }
  return cost;
}

/** As in etcd, these commands are allowed under any alarm. */
const alwaysAllowed: readonly Command['type'][] = [
  'alarm',
  'lease-checkpoint',
  'auth',
  'member-publish',
  'member-update',
];

/** Returns the error code if an active alarm rejects the command. */
export function checkAlarms(
  command: Command,
  isActive: (alarm: AlarmType) => boolean,
): StoreErrorCode | undefined {
  if (alwaysAllowed.includes(command.type)) return undefined;
  if (isActive('corrupt')) return 'corrupt';
  return isActive('nospace') && quotaCost(command) > 0 ? 'no-space' : undefined;
}
