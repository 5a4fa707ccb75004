// Holds users, roles, the auth-enabled flag and the auth revision, and writes every change to
// etcd's three auth buckets. Changes are validated by applyAuthChange, not here.
import { StoreError } from '../errors.ts';
import type { KeyPermission } from '../member-api.ts';
import { encodeCounter, readCounter, type Backend } from '../backend/backend.ts';
import type { WriteBuffer } from '../backend/write-buffer.ts';
import { decodeRole, decodeUser, encodeRole, encodeUser, type StoredUser } from './codec.ts';

/** The name of both the superuser and the superuser role. */
export const rootName = 'root';
const enabledKey = Buffer.from('authEnabled');
const revisionKey = Buffer.from('authRevision');

export class UsersAndRoles {
  readonly #buffer: WriteBuffer;
  readonly #users = new Map<string, StoredUser>();
  readonly #roles = new Map<string, readonly KeyPermission[]>();
  #isEnabled: boolean;
  #revision: number;

  constructor(backend: Backend, buffer: WriteBuffer) {
    this.#buffer = buffer;
    this.#isEnabled = backend.get('auth', enabledKey)?.[0] === 1;
    const revision = backend.get('auth', revisionKey);
    // A new store has no stored revision, and an old etcd may have stored zero.
    this.#revision = revision === undefined ? 1 : Math.max(1, readCounter(revision));
    for (const { value } of backend.scan('authUsers')) {
      const user = decodeUser(value);
      this.#users.set(user.name, user);
    }
    for (const { value } of backend.scan('authRoles')) {
      const { name, permissions } = decodeRole(value);
      this.#roles.set(name, permissions);
    }
  }

  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  get revision(): number {
    return this.#revision;
  }

  user(name: string): StoredUser | undefined {
    return this.#users.get(name);
  }

  /** @throws StoreError 'user-not-found'. */
  requireUser(name: string): StoredUser {
    const user = this.#users.get(name);
    if (!user) throw new StoreError('user-not-found');
    return user;
  }

  role(name: string): readonly KeyPermission[] | undefined {
    return this.#roles.get(name);
  }

  /** @throws StoreError 'role-not-found'. */
  requireRole(name: string): readonly KeyPermission[] {
    const permissions = this.#roles.get(name);
    if (!permissions) throw new StoreError('role-not-found');
    return permissions;
  }

  /** Returns the names in byte order, as does `roleNames`. */
  userNames(): readonly string[] {
    return [...this.#users.keys()].sort(compareNames);
  }

  roleNames(): readonly string[] {
    return [...this.#roles.keys()].sort(compareNames);
  }

  setEnabled(isEnabled: boolean): void {
    this.#isEnabled = isEnabled;
    this.#buffer.put('auth', enabledKey, Uint8Array.of(isEnabled ? 1 : 0));
  }

  incrementRevision(): void {
    this.#revision++;
    this.#buffer.put('auth', revisionKey, encodeCounter(this.#revision));
  }

  putUser(user: StoredUser): void {
    this.#users.set(user.name, user);
    this.#buffer.put('authUsers', Buffer.from(user.name), encodeUser(user));
  }

  removeUser(name: string): void {
    this.#users.delete(name);
    this.#buffer.remove('authUsers', Buffer.from(name));
  }

  putRole(name: string, permissions: readonly KeyPermission[]): void {
    this.#roles.set(name, permissions);
    this.#buffer.put('authRoles', Buffer.from(name), encodeRole({ name, permissions }));
  }

  removeRole(name: string): void {
    this.#roles.delete(name);
    this.#buffer.remove('authRoles', Buffer.from(name));
  }
}

export function hasRootRole(user: StoredUser): boolean {
  return user.roles.includes(rootName);
}

/** Compares names by their UTF-8 bytes, which is how Go sorts strings. */
export function compareNames(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}
