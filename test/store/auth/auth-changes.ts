// Builders for user and role changes, and for state machines that have applied them.
import type { AuthChange } from '../../../store/auth/command.ts';
import type { StateMachine } from '../../../store/state/state-machine.ts';
import type { Caller } from '../../../store/member-api.ts';
import { memoryBackend, type Backend } from '../../../store/backend/backend.ts';
import { bytes } from '../../contracts/operations.ts';
import { apply, errorOf, openMachine } from '../state/machines.ts';

export const password = Buffer.from('$2a$04$stand-in');
export const addUser = (user: string): AuthChange => ({ action: 'add-user', user, password });
export const addRole = (role: string): AuthChange => ({ action: 'add-role', role });
export const grantRole = (user: string, role: string): AuthChange => ({
  action: 'grant-role',
  user,
  role,
});
export const allow = (
  role: string,
  type: 'read' | 'write' | 'readwrite',
  key: string,
  end?: string,
): AuthChange => ({
  action: 'grant-permission',
  role,
  permission: { type, key: bytes(key), ...(end !== undefined && { end: bytes(end) }) },
});

export function change(
  machine: StateMachine,
  auth: AuthChange,
  caller?: Caller,
): string | undefined {
  return errorOf(apply(machine, { type: 'auth', change: auth, ...(caller && { caller }) })[0]);
}

export const withRoot: readonly AuthChange[] = [addUser('root'), grantRole('root', 'root')];
export const enabled: readonly AuthChange[] = [...withRoot, { action: 'enable' }];

export function machineAfter(
  changes: readonly AuthChange[],
  backend: Backend = memoryBackend(),
): StateMachine {
  const machine = openMachine(backend);
  for (const auth of changes) {
    const error = change(machine, auth);
    if (error !== undefined) throw new Error(`${auth.action}: ${error}`);
  }
  return machine;
}

/** Returns a caller at the current auth revision, so that it is never stale. */
export const callerFor = (machine: StateMachine, user: string): Caller => ({
  user,
  authRevision: machine.auth.revision,
});
