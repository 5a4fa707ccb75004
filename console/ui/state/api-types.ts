// The console server's response types, apart from events. Errors are `{message}`, with a
// human-readable message.
import type { FieldChange, Breakpoint } from '../../events.js';
import type { ListedKey } from './records.js';

/** The first message of every event stream. It resets the UI's state. */
export interface Hello {
  readonly members: readonly string[];
  /** True if control commands are allowed. Killing and pausing a member also require `canKill`. */
  readonly mayControl: boolean;
  readonly canKill: boolean;
  readonly root: string;
  readonly oldestRevision: number;
  readonly revision: number;
  /** The armed breakpoints. */
  readonly armed?: readonly Breakpoint[];
  /** The current time in the members' clock. */
  readonly now?: number;
  readonly kubeconfig?: string;
  readonly etcdEndpoint?: string;
  /** True if the viewer can read the request log. */
  readonly hasRequests?: boolean;
  /** True if events about the Raft log will follow. */
  readonly hasLog?: boolean;
  readonly opensOn?: 'requests' | 'keys';
  /** When the console was started. It tells a restart from a reconnect. */
  readonly startedAt?: number;
}

export interface ListedKeys {
  readonly revision: number;
  readonly count: number;
  /** The keys, in the pages in which they were read. */
  readonly keys: readonly (readonly ListedKey[])[];
}

/** Objects as `kubectl get` prints them. */
export interface TableResponse {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
  readonly count: number;
}

export interface KeyResponse {
  readonly key: string;
  readonly revision: number;
  /** The value as YAML. */
  readonly value?: string;
  readonly isHidden?: true;
  readonly bytes: number;
  readonly create: number;
  readonly mod: number;
  readonly version: number;
  readonly lease?: string;
  readonly etcdctl: string;
  readonly history: readonly {
    readonly revision: number;
    readonly type: 'put' | 'delete';
    readonly changes: readonly FieldChange[];
  }[];
}
