// The console server's response types, apart from events. Errors are `{message}`, with a
// human-readable message.
import type { ShellName } from '../runtime/shell/shells.ts';
import type { Breakpoint, FieldChange } from './events.ts';

/** The first message of every event stream. It resets the UI's state. */
export interface Hello {
  readonly members: readonly string[];
  /** True if control commands are allowed. Killing and pausing a member also require `canKill`. */
  readonly mayControl: boolean;
  readonly canKill: boolean;
  readonly root: string;
  readonly oldestRevision: number;
  readonly revision: number;
  readonly armed: readonly Breakpoint[];
  /** The current time in the members' clock. */
  readonly now: number;
  readonly kubeconfig?: string | undefined;
  readonly etcdEndpoint?: string | undefined;
  /** The shell of the terminal that started the server. */
  readonly shell?: ShellName | undefined;
  /** True if the viewer can read the request log. */
  readonly hasRequests: boolean;
  /** True if events about the Raft log will follow. */
  readonly hasLog: boolean | undefined;
  readonly opensOn: 'requests' | 'keys' | undefined;
  /** When the console was started. It tells a restart from a reconnect. */
  readonly startedAt: number;
}

export interface ListedKey {
  readonly key: string;
  /** The size of the value, or 0 if the value was not read. */
  readonly bytes: number;
  readonly create: number;
  readonly mod: number;
  readonly version: number;
  readonly lease?: string;
  readonly summary: string;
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
  /** The number of objects, which may exceed the number of rows. Hidden ones are not counted. */
  readonly count: number;
}

export interface HistoryEntry {
  readonly revision: number;
  /** Only version 1 of a key counts as created. */
  readonly type: 'created' | 'updated' | 'deleted';
  readonly changes: readonly FieldChange[];
  /** Why the two values were not compared. */
  readonly omission?: 'compacted' | 'too-large' | 'not-an-object';
}

export interface KeyResponse {
  readonly key: string;
  /** Absent if the key does not exist at the revision. */
  readonly stored?: ListedKey;
  readonly revision: number;
  /** The value as YAML. */
  readonly value?: string;
  readonly isHidden?: true;
  readonly etcdctl: string;
  readonly history: readonly HistoryEntry[];
}

/** A cell that is an object has a value that would raise an alert. */
export type MonitorCell = string | { readonly alert: string };

export interface MonitorTable {
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly MonitorCell[])[];
}
