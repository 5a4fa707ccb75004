// The auth commands stored in the Raft log. They never contain a plaintext password. All random
// values (hash salts, token prefixes) are generated before proposing, so applying is deterministic.
import type { Caller, KeyPermission } from '../member-api.ts';

export type AuthChange =
  | { readonly action: 'enable' }
  | { readonly action: 'disable' }
  /** `password` is a bcrypt hash. If it is absent, the user cannot log in with a password. */
  | { readonly action: 'add-user'; readonly user: string; readonly password?: Uint8Array }
  | { readonly action: 'delete-user'; readonly user: string }
  | { readonly action: 'change-password'; readonly user: string; readonly password: Uint8Array }
  | { readonly action: 'grant-role'; readonly user: string; readonly role: string }
  | { readonly action: 'revoke-role'; readonly user: string; readonly role: string }
  | { readonly action: 'add-role'; readonly role: string }
  | { readonly action: 'delete-role'; readonly role: string }
  | {
      readonly action: 'grant-permission';
      readonly role: string;
      readonly permission: KeyPermission;
    }
  | {
      readonly action: 'revoke-permission';
      readonly role: string;
      readonly key: Uint8Array;
      readonly end?: Uint8Array;
    }
  /** The proposer verified the password at `authRevision`. The login fails if that is stale. */
  | {
      readonly action: 'authenticate';
      readonly user: string;
      readonly authRevision: number;
      readonly tokenLetters: string;
    };

export interface AuthCommand {
  readonly type: 'auth';
  readonly change: AuthChange;
  readonly caller?: Caller;
}

export interface AuthResult {
  readonly type: 'auth';
  /** Set for the 'authenticate' action. */
  readonly token?: string;
}
