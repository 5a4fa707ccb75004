// What the console's server answers besides facts. Errors are `{message}`, in words for people.
import type { FieldChange, Gate } from '../../events.js';
import type { ListedKey } from './records.js';

/** The first event of each connection: everything begins anew with it. */
export interface Hello {
  readonly members: readonly string[];
  /** Hold, release, compact, mend, and all faults but killing. */
  readonly mayControl: boolean;
  readonly canKill: boolean;
  readonly root: string;
  readonly oldestRevision: number;
  readonly revision: number;
  /** Where the next write is to be held. */
  readonly armed?: readonly Gate[];
  /** In the members' time. */
  readonly now?: number;
  readonly kubeconfig?: string;
  readonly keepsBytes?: number;
}

export interface ListedKeys {
  readonly revision: number;
  readonly count: number;
  /** In pages, as they were read. */
  readonly keys: readonly (readonly ListedKey[])[];
}

/** Objects as `kubectl get` shows them. */
export interface TableAnswer {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
  readonly count: number;
}

export interface KeyAnswer {
  readonly key: string;
  readonly revision: number;
  /** YAML. */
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
