// The replicated authentication and authorization state. Changes arrive through the Raft log and
// have the same result on every member. See permission-checks.ts for the permissions that each key
// or lease operation requires.
import { StoreError } from '../errors.ts';
import type { KeyRange } from '../kv.ts';
import type { Caller, KeyPermission } from '../member-api.ts';
import type { Backend } from '../backend/backend.ts';
import type { WriteBuffer } from '../backend/write-buffer.ts';
import { applyAuthChange, type UserOrRoleChange } from './apply-auth-change.ts';
import { UsersAndRoles, hasRootRole, rootName } from './users-and-roles.ts';
import type { AuthChange, AuthResult } from './command.ts';
import { isAllowed, mergePermissions, type Access, type MergedPermissions } from './permissions.ts';
import type { StoredUser } from './codec.ts';
import type { SimpleTokens } from './simple-tokens.ts';
import { getOrCompute } from '../../runtime/collections/collections.ts';

/** The permission that etcd reports for the root role, regardless of what is stored. */
const rootPermission: KeyPermission = {
  type: 'readwrite',
  key: new Uint8Array(0),
  end: Uint8Array.of(0),
};

export class AuthStore {
  readonly #usersAndRoles: UsersAndRoles;
  readonly #tokens: SimpleTokens;
  /** Caches merged permissions by user name. It is cleared on every change. */
  readonly #permissionCache = new Map<string, MergedPermissions>();

  constructor(backend: Backend, buffer: WriteBuffer, tokens: SimpleTokens) {
    this.#usersAndRoles = new UsersAndRoles(backend, buffer);
    this.#tokens = tokens;
  }

  get isEnabled(): boolean {
    return this.#usersAndRoles.isEnabled;
  }

  /** The auth revision. It starts at 1 and increases with every change except `enable`. */
  get revision(): number {
    return this.#usersAndRoles.revision;
  }

  user(name: string): StoredUser | undefined {
    return this.#usersAndRoles.user(name);
  }

  userNames(): readonly string[] {
    return this.#usersAndRoles.userNames();
  }

  roleNames(): readonly string[] {
    return this.#usersAndRoles.roleNames();
  }

  /** @throws StoreError 'role-not-found', also for the root role if it was never created. */
  rolePermissions(role: string): readonly KeyPermission[] {
    const permissions = this.#usersAndRoles.requireRole(role);
    return role === rootName ? [rootPermission] : permissions;
  }

  /** Returns the user of a simple token and resets the token's TTL. */
  userOfToken(token: string): string | undefined {
    return this.#tokens.userOf(token);
  }

  /**
   * Requires the root role. As in etcd, a stale auth revision is accepted.
   * @throws StoreError 'user-empty', 'user-not-found' or 'permission-denied'.
   */
  checkAdmin(caller: Caller | undefined): void {
    if (caller === undefined || !this.isEnabled) return;
    if (caller.user === '') throw new StoreError('user-empty');
    if (!hasRootRole(this.#usersAndRoles.requireUser(caller.user)))
      throw new StoreError('permission-denied');
  }

  /**
   * Requires any authenticated user.
   * @throws StoreError 'user-empty', 'auth-old-revision' or 'permission-denied'.
   */
  checkLogin(caller: Caller | undefined): void {
    this.#resolveUser(caller);
  }

  /** Requires permission on the whole range. Throws the same errors as `checkLogin`. */
  checkAccess(caller: Caller | undefined, access: Access, range: KeyRange): void {
    const user = this.#resolveUser(caller);
    if (user === undefined || hasRootRole(user)) return;
    if (!isAllowed(this.#permissionsOf(user), access, range))
      throw new StoreError('permission-denied');
  }

  /**
   * Applies a committed auth change.
   * @param index the index of the log entry, which becomes part of a simple token.
   * @throws StoreError if the change is rejected.
   */
  apply(change: AuthChange, caller: Caller | undefined, index: number): AuthResult {
    if (change.action === 'authenticate') {
      return { type: 'auth', token: this.#login(change, index) };
    }
    this.checkAdmin(caller);
    applyAuthChange(this.#usersAndRoles, change);
    this.#permissionCache.clear();
    this.#invalidateTokens(change);
    return { type: 'auth' };
  }

  #login(change: AuthChange & { readonly action: 'authenticate' }, index: number): string {
    if (!this.isEnabled) throw new StoreError('auth-not-enabled');
    const user = this.#usersAndRoles.user(change.user);
    if (!user || user.options?.noPassword) throw new StoreError('auth-failed');
    if (change.authRevision !== this.revision) throw new StoreError('auth-old-revision');
    return this.#tokens.assign(change.user, change.tokenLetters, index);
  }

  #invalidateTokens(change: UserOrRoleChange): void {
    if (change.action === 'disable') this.#tokens.clear();
    else if (change.action === 'delete-user' || change.action === 'change-password')
      this.#tokens.dropUser(change.user);
  }

  /** Returns the caller's user, or undefined if the caller is trusted or auth is disabled. */
  #resolveUser(caller: Caller | undefined): StoredUser | undefined {
    if (caller === undefined || !this.isEnabled) return undefined;
    if (caller.user === '') throw new StoreError('user-empty');
    // A caller identified by a client certificate has auth revision 0, which is never stale.
    if (caller.authRevision !== 0 && caller.authRevision < this.revision)
      throw new StoreError('auth-old-revision');
    const user = this.#usersAndRoles.user(caller.user);
    if (!user) throw new StoreError('permission-denied');
    return user;
  }

  #permissionsOf(user: StoredUser): MergedPermissions {
    // In data from old etcd versions, a user can refer to a deleted role.
    return getOrCompute(this.#permissionCache, user.name, () =>
      mergePermissions(user.roles.flatMap((role) => this.#usersAndRoles.role(role) ?? [])),
    );
  }
}
