// Validates and applies changes to users and roles, with checks in the same order as etcd. A change
// that throws has no effect. Every effective change except `enable` increments the auth revision.
import assert from 'node:assert/strict';
import { StoreError } from '../errors.ts';
import type { KeyRange } from '../kv.ts';
import type { KeyPermission } from '../member-api.ts';
import { compareNames, hasRootRole, rootName, type UsersAndRoles } from './users-and-roles.ts';
import type { AuthChange } from './command.ts';

export type UserOrRoleChange = Exclude<AuthChange, { readonly action: 'authenticate' }>;

const noPassword = new Uint8Array(0);

/** @throws StoreError if the change is rejected. */
export function applyAuthChange(registry: UsersAndRoles, change: UserOrRoleChange): void {
  const hasChanged = applyAction(registry, change);
  if (hasChanged && change.action !== 'enable') registry.incrementRevision();
}

/** Returns false if the change is a no-op. */
function applyAction(registry: UsersAndRoles, change: UserOrRoleChange): boolean {
  switch (change.action) {
    case 'enable':
      return enable(registry);
    case 'disable':
      if (!registry.isEnabled) return false;
      registry.setEnabled(false);
      return true;
    case 'add-user':
      return addUser(registry, change.user, change.password);
    case 'delete-user':
      return deleteUser(registry, change.user);
    case 'change-password':
      return changePassword(registry, change.user, change.password);
    case 'grant-role':
      return grantRole(registry, change.user, change.role);
    case 'revoke-role':
      return revokeRole(registry, change.user, change.role);
    case 'add-role':
      return addRole(registry, change.role);
    case 'delete-role':
      return deleteRole(registry, change.role);
    case 'grant-permission':
      return grantPermission(registry, change.role, change.permission);
    case 'revoke-permission':
      return revokePermission(registry, change.role, change);
    default:
      // A log entry written by a newer version may contain an unknown action.
      change satisfies never;
      assert.fail('an auth change of an unknown kind');
  }
}

function enable(registry: UsersAndRoles): boolean {
  if (registry.isEnabled) return false;
  const root = registry.user(rootName);
  if (!root) throw new StoreError('root-user-missing');
  if (!hasRootRole(root)) throw new StoreError('root-role-missing');
  registry.setEnabled(true);
  return true;
}

function addUser(registry: UsersAndRoles, name: string, password: Uint8Array | undefined): boolean {
  if (name === '') throw new StoreError('user-empty');
  if (registry.user(name)) throw new StoreError('user-exists');
  const options = { noPassword: password === undefined };
  registry.putUser({ name, password: password ?? noPassword, roles: [], options });
  return true;
}

function deleteUser(registry: UsersAndRoles, name: string): boolean {
  if (registry.isEnabled && name === rootName) throw new StoreError('invalid-auth-management');
  registry.requireUser(name);
  registry.removeUser(name);
  return true;
}

/** A user created with `noPassword` remains without a password. */
function changePassword(registry: UsersAndRoles, name: string, password: Uint8Array): boolean {
  const user = registry.requireUser(name);
  registry.putUser({ ...user, password: user.options?.noPassword ? noPassword : password });
  return true;
}

/** The root role can be granted even if it was never created. */
function grantRole(registry: UsersAndRoles, name: string, role: string): boolean {
  const user = registry.requireUser(name);
  if (role !== rootName) registry.requireRole(role);
  if (user.roles.includes(role)) return false;
  registry.putUser({ ...user, roles: [...user.roles, role].sort(compareNames) });
  return true;
}

function revokeRole(registry: UsersAndRoles, name: string, role: string): boolean {
  if (registry.isEnabled && name === rootName && role === rootName)
    throw new StoreError('invalid-auth-management');
  const user = registry.requireUser(name);
  if (!user.roles.includes(role)) throw new StoreError('role-not-granted');
  registry.putUser({ ...user, roles: user.roles.filter((other) => other !== role) });
  return true;
}

function addRole(registry: UsersAndRoles, name: string): boolean {
  if (name === '') throw new StoreError('role-empty');
  if (registry.role(name)) throw new StoreError('role-exists');
  registry.putRole(name, []);
  return true;
}

function deleteRole(registry: UsersAndRoles, name: string): boolean {
  if (registry.isEnabled && name === rootName) throw new StoreError('invalid-auth-management');
  registry.requireRole(name);
  registry.removeRole(name);
  for (const userName of registry.userNames()) {
    const user = registry.requireUser(userName);
    if (!user.roles.includes(name)) continue;
    registry.putUser({ ...user, roles: user.roles.filter((other) => other !== name) });
  }
  return true;
}

function grantPermission(
  registry: UsersAndRoles,
  role: string,
  permission: KeyPermission,
): boolean {
  if (!isValidRange(permission)) throw new StoreError('invalid-auth-management');
  const permissions = registry.requireRole(role);
  const { type, key, end } = permission;
  const granted = { type, key, ...(end && end.length > 0 && { end }) };
  const at = permissions.findIndex((other) => isSameRange(other, permission));
  // The sort is stable, so of two permissions with the same key the older one stays first.
  const changed =
    at >= 0
      ? permissions.with(at, granted)
      : [...permissions, granted].sort((a, b) => Buffer.compare(a.key, b.key));
  registry.putRole(role, changed);
  return true;
}

function revokePermission(registry: UsersAndRoles, role: string, range: KeyRange): boolean {
  const permissions = registry.requireRole(role);
  const rest = permissions.filter((permission) => !isSameRange(permission, range));
  if (rest.length === permissions.length) throw new StoreError('permission-not-granted');
  registry.putRole(role, rest);
  return true;
}

function isValidRange({ key, end }: KeyRange): boolean {
  if (key.length === 0) return false;
  if (end === undefined || end.length === 0) return true;
  return Buffer.compare(key, end) < 0 || (end.length === 1 && end[0] === 0);
}

function isSameRange(a: KeyRange, b: KeyRange): boolean {
  const endOf = ({ end }: KeyRange): Uint8Array => end ?? new Uint8Array(0);
  return Buffer.compare(a.key, b.key) === 0 && Buffer.compare(endOf(a), endOf(b)) === 0;
}
