// Permission checks for operations on keys and leases. Operations that go through the Raft log are
// checked when they are applied. Other reads are checked in the same event-loop iteration as the
// read, so that no role change can come in between.
//
// Every function throws StoreError ('user-empty', 'auth-old-revision' or 'permission-denied') on
// failure. An operation without a caller is trusted.
import type { DeleteOp, Op, PutOp, Txn } from '../kv.ts';
import type { Caller } from '../member-api.ts';
import { stringToKey } from '../backend/sorted-map.ts';
import type { AuthStore } from './auth-store.ts';

/** Returns a lease's keys as latin1 strings (see sorted-map.ts), or none if it does not exist. */
export type LeaseKeys = (lease: bigint) => readonly string[];

export interface PermissionCheckDeps {
  readonly auth: AuthStore;
  readonly keysOfLease: LeaseKeys;
}

/** Checks both branches, regardless of which one would run, including nested transactions. */
export function checkTxnAccess(
  deps: PermissionCheckDeps,
  caller: Caller | undefined,
  txn: Txn,
): void {
  if (caller === undefined || !deps.auth.isEnabled) return;
  // An empty transaction touches no key, but still requires an authenticated user.
  deps.auth.checkLogin(caller);
  for (const compare of txn.compare) deps.auth.checkAccess(caller, 'read', compare);
  for (const op of txn.success) checkOp(deps, caller, op);
  for (const op of txn.failure) checkOp(deps, caller, op);
}

function checkOp(deps: PermissionCheckDeps, caller: Caller, op: Op): void {
  switch (op.type) {
    case 'range':
      deps.auth.checkAccess(caller, 'read', op);
      return;
    case 'put':
      checkPut(deps, caller, op);
      return;
    case 'delete':
      checkDelete(deps, caller, op);
      return;
    case 'txn':
      checkTxnAccess(deps, caller, op.txn);
  }
}

function checkPut(deps: PermissionCheckDeps, caller: Caller, { key, lease, prevKv }: PutOp): void {
  deps.auth.checkAccess(caller, 'write', { key });
  if (lease !== undefined && lease !== 0n) checkLeaseKeys(deps, caller, lease, 'write');
  if (prevKv) deps.auth.checkAccess(caller, 'read', { key });
}

function checkDelete({ auth }: PermissionCheckDeps, caller: Caller, op: DeleteOp): void {
  auth.checkAccess(caller, 'write', op);
  if (op.prevKv) auth.checkAccess(caller, 'read', op);
}

/**
 * Revoking a lease, renewing it or attaching a key to it requires write permission on all of its
 * keys, because they are deleted with the lease. Listing its keys requires read permission.
 */
export function checkLeaseKeys(
  { auth, keysOfLease }: PermissionCheckDeps,
  caller: Caller | undefined,
  lease: bigint,
  access: 'read' | 'write',
): void {
  if (caller === undefined || !auth.isEnabled) return;
  auth.checkLogin(caller);
  for (const key of keysOfLease(lease)) auth.checkAccess(caller, access, { key: stringToKey(key) });
}
