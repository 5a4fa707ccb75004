// Checks a command's permissions at apply time, against the replicated state rather than the
// proposer's possibly stale view.
import {
  checkLeaseKeys,
  checkTxnAccess,
  type PermissionCheckDeps,
} from '../auth/permission-checks.ts';
import type { Command } from './command.ts';

/** Throws StoreError if the caller lacks permission. AuthStore checks auth commands itself. */
export function checkCommandAccess(access: PermissionCheckDeps, command: Command): void {
  if (!('caller' in command)) return;
  const { auth } = access;
  switch (command.type) {
    case 'txn':
    case 'exempt-txn':
      checkTxnAccess(access, command.caller, command.txn);
      return;
    case 'lease-revoke':
      checkLeaseKeys(access, command.caller, command.id, 'write');
      return;
    case 'lease-grant':
      auth.checkLogin(command.caller);
      return;
    case 'compact':
    case 'alarm':
    case 'member-update':
      auth.checkAdmin(command.caller);
      return;
    case 'auth':
      return;
  }
}
