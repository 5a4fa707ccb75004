// Implements AuthAdmin on one member. Changes go through the Raft log, and reads are linearizable
// reads of the local state. Passwords are hashed and verified here, so they never reach the log.
import { StoreError } from '../errors.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import type { Revision } from '../kv.ts';
import type { AuthAdmin, Caller, KeyPermission } from '../member-api.ts';
import type { AuthStore } from './auth-store.ts';
import type { AuthChange, AuthCommand, AuthResult } from './command.ts';
import { verifyJwtCaller, signToken } from './jwt-tokens.ts';
import { hashPassword, isBcryptHash, verifyPassword } from './passwords.ts';
import { generateTokenLetters, tokenIndex } from './simple-tokens.ts';
import type { TokenOption } from './token-option.ts';

export interface AuthAdminDeps {
  /** Returns the current AuthStore. Installing a snapshot from the leader replaces it. */
  readonly auth: () => AuthStore;
  /** Resolves when the command has been applied, or rejects with the command's error. */
  readonly propose: (command: AuthCommand) => Promise<AuthResult & { readonly revision: Revision }>;
  /** Resolves when `auth()` reflects every change that was acknowledged before the call. */
  readonly confirmRead: () => Promise<void>;
  readonly appliedIndex: () => number;
  readonly tokens: TokenOption;
  readonly bcryptCost: number;
  readonly clock: Clock;
  /** Returns a cryptographically secure integer in [0, bound), like `crypto.randomInt`. */
  readonly randomBelow: (bound: number) => number;
}

/**
 * Limits running and queued bcrypt operations, which are CPU-bound. Further requests fail with
 * 'too-many-requests'.
 */
const maxPendingPasswordOps = 64;
/** Limits how often a login is retried because users or roles changed during the password check. */
const maxLoginAttempts = 10;

export class MemberAuth implements AuthAdmin {
  readonly #deps: AuthAdminDeps;
  #pendingPasswordOps = 0;
  #passwordQueue: Promise<unknown> = Promise.resolve();

  constructor(deps: AuthAdminDeps) {
    this.#deps = deps;
  }

  get isEnabled(): boolean {
    return this.#deps.auth().isEnabled;
  }

  async status(
    caller?: Caller,
  ): Promise<{ readonly enabled: boolean; readonly authRevision: number }> {
    const auth = await this.#read();
    auth.checkLogin(caller);
    return { enabled: auth.isEnabled, authRevision: auth.revision };
  }

  async enable(caller?: Caller): Promise<Revision> {
    return this.#change({ action: 'enable' }, caller);
  }

  async disable(caller?: Caller): Promise<Revision> {
    return this.#change({ action: 'disable' }, caller);
  }

  async authenticate(name: string, password: string): Promise<string> {
    await this.#deps.confirmRead();
    for (let attempt = 0; attempt < maxLoginAttempts; attempt++) {
      const authRevision = await this.#checkPassword(name, password);
      const token = await this.#issueToken(name, authRevision);
      if (token !== undefined) return token;
    }
    throw new StoreError('auth-old-revision');
  }

  async callerOf(token: string): Promise<Caller | undefined> {
    const { tokens, clock } = this.#deps;
    if (!this.isEnabled) return undefined;
    if (tokens.type === 'jwt') return verifyJwtCaller(tokens, clock, token);
    let user = this.#deps.auth().userOfToken(token);
    const index = tokenIndex(token);
    if (user === undefined && index !== undefined && index > this.#deps.appliedIndex()) {
      // The token may have been issued by a member that is ahead of this one.
      await this.#deps.confirmRead();
      user = this.#deps.auth().userOfToken(token);
    }
    const auth = this.#deps.auth();
    if (!auth.isEnabled) return undefined;
    if (user === undefined) throw new StoreError('invalid-auth-token');
    return { user, authRevision: auth.revision };
  }

  async addUser(
    name: string,
    password: string | undefined,
    hashedPassword: string | undefined,
    caller?: Caller,
  ): Promise<Revision> {
    if (name === '') throw new StoreError('user-empty');
    // Check before the expensive password hash, in addition to the check at apply time.
    (await this.#read()).checkAdmin(caller);
    const hashed = await this.#hash(password, hashedPassword);
    return this.#change(
      { action: 'add-user', user: name, ...(hashed && { password: hashed }) },
      caller,
    );
  }

  async getUser(name: string, caller?: Caller): Promise<readonly string[]> {
    const auth = await this.#read();
    if (caller?.user !== name) auth.checkAdmin(caller);
    const user = auth.user(name);
    if (!user) throw new StoreError('user-not-found');
    return user.roles;
  }

  async listUsers(caller?: Caller): Promise<readonly string[]> {
    const auth = await this.#read();
    auth.checkAdmin(caller);
    return auth.userNames();
  }

  async deleteUser(name: string, caller?: Caller): Promise<Revision> {
    return this.#change({ action: 'delete-user', user: name }, caller);
  }

  /** If neither password argument is set, the user can no longer log in with a password. */
  async changePassword(
    name: string,
    password: string | undefined,
    hashedPassword: string | undefined,
    caller?: Caller,
  ): Promise<Revision> {
    (await this.#read()).checkAdmin(caller);
    const hashed = await this.#hash(password, hashedPassword);
    const change = { action: 'change-password', user: name } as const;
    return this.#change({ ...change, password: hashed ?? new Uint8Array(0) }, caller);
  }

  async grantRole(user: string, role: string, caller?: Caller): Promise<Revision> {
    return this.#change({ action: 'grant-role', user, role }, caller);
  }

  async revokeRole(user: string, role: string, caller?: Caller): Promise<Revision> {
    return this.#change({ action: 'revoke-role', user, role }, caller);
  }

  async addRole(name: string, caller?: Caller): Promise<Revision> {
    return this.#change({ action: 'add-role', role: name }, caller);
  }

  async getRole(name: string, caller?: Caller): Promise<readonly KeyPermission[]> {
    const auth = await this.#read();
    const isOwn = caller !== undefined && auth.user(caller.user)?.roles.includes(name);
    if (!isOwn) auth.checkAdmin(caller);
    return auth.rolePermissions(name);
  }

  async listRoles(caller?: Caller): Promise<readonly string[]> {
    const auth = await this.#read();
    auth.checkAdmin(caller);
    return auth.roleNames();
  }

  async deleteRole(name: string, caller?: Caller): Promise<Revision> {
    return this.#change({ action: 'delete-role', role: name }, caller);
  }

  async grantPermission(
    role: string,
    permission: KeyPermission,
    caller?: Caller,
  ): Promise<Revision> {
    return this.#change({ action: 'grant-permission', role, permission }, caller);
  }

  async revokePermission(
    role: string,
    key: Uint8Array,
    end: Uint8Array | undefined,
    caller?: Caller,
  ): Promise<Revision> {
    const change = { action: 'revoke-permission', role, key } as const;
    return this.#change({ ...change, ...(end && { end }) }, caller);
  }

  async #read(): Promise<AuthStore> {
    await this.#deps.confirmRead();
    return this.#deps.auth();
  }

  async #change(change: AuthChange, caller: Caller | undefined): Promise<Revision> {
    if (change.action === 'add-user') checkNameLength(change.user);
    if (change.action === 'add-role') checkNameLength(change.role);
    const command = { type: 'auth', change, ...(caller && { caller }) } as const;
    return (await this.#deps.propose(command)).revision;
  }

  /** Verifies the password and returns the auth revision at which it was valid. */
  async #checkPassword(name: string, password: string): Promise<number> {
    const auth = this.#deps.auth();
    if (!auth.isEnabled) throw new StoreError('auth-not-enabled');
    const user = auth.user(name);
    if (!user) throw new StoreError('auth-failed');
    if (user.options?.noPassword) throw new StoreError('no-password-user');
    const { revision } = auth;
    if (!(await this.#enqueuePasswordOp(() => verifyPassword(password, user.password))))
      throw new StoreError('auth-failed');
    return revision;
  }

  /** Returns undefined if users or roles have changed since the password was verified. */
  async #issueToken(user: string, authRevision: number): Promise<string | undefined> {
    const { tokens, clock, randomBelow } = this.#deps;
    if (tokens.type === 'jwt') {
      // This detects changes applied locally. Any others make the token stale on first use.
      if (this.#deps.auth().revision !== authRevision) return undefined;
      return signToken(tokens, clock, user, authRevision);
    }
    const tokenLetters = generateTokenLetters(randomBelow);
    const change = { action: 'authenticate', user, authRevision, tokenLetters } as const;
    try {
      return (await this.#deps.propose({ type: 'auth', change })).token;
    } catch (error) {
      if (error instanceof StoreError && error.code === 'auth-old-revision') return undefined;
      throw error;
    }
  }

  /**
   * Returns the bcrypt hash to store, or undefined if there is no password. `hashedPassword` is a
   * base64-encoded bcrypt hash. A plaintext password takes precedence over it.
   */
  async #hash(
    password: string | undefined,
    hashedPassword: string | undefined,
  ): Promise<Uint8Array | undefined> {
    if (password !== undefined) {
      return this.#enqueuePasswordOp(() => hashPassword(password, this.#deps.bcryptCost));
    }
    if (hashedPassword === undefined) return undefined;
    const hashed = Buffer.from(hashedPassword, 'base64');
    if (!isBcryptHash(hashed)) throw new StoreError('no-password-user');
    return hashed;
  }

  /** Runs bcrypt operations one at a time, because two at once would each take twice as long. */
  async #enqueuePasswordOp<T>(work: () => Promise<T>): Promise<T> {
    if (this.#pendingPasswordOps >= maxPendingPasswordOps)
      throw new StoreError('too-many-requests');
    this.#pendingPasswordOps++;
    const before = this.#passwordQueue;
    const done = (async () => {
      await before;
      return work();
    })();
    this.#passwordQueue = done.catch(() => undefined);
    try {
      return await done;
    } finally {
      this.#pendingPasswordOps--;
    }
  }
}

/** A name is a key in snapshot files, so bbolt's key limit applies, as it does in etcd. */
const maxNameBytes = 32_768;

function checkNameLength(name: string): void {
  if (Buffer.byteLength(name) > maxNameBytes) throw new StoreError('name-too-long');
}
