// The types of a write: where it goes, what the caller decides, and what the caller gets back.
import type { MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import type { UserInfo } from '../apimachinery/user-info.ts';
import type { FieldError } from '../apimachinery/validation/field-error.ts';
import type { CachedResource } from './cache/watch-cache-manager.ts';
import type { WritePrecondition } from './preconditions.ts';

/** The part of a resource descriptor that its storage needs. */
export interface StoredResource extends CachedResource {
  readonly isCustom?: boolean;
  readonly strategy: { readonly allocations?: (object: KubeObject) => readonly Allocation[] };
  /** Set if a webhook converts objects between this version and the storage version. */
  readonly converter?: {
    readonly stored: CachedResource;
    readonly convert: (
      objects: readonly KubeObject[],
      apiVersion: string,
      options?: { readonly fairnessKey?: string },
    ) => Promise<readonly KubeObject[]>;
  };
}

/** A cluster IP or a node port that an object holds (see allocations.ts). */
export interface Allocation {
  /** A kind's strategy returns the key relative to the registry root, with a leading slash. */
  readonly key: string;
  readonly value: JsonObject;
  /** The error to return if another object holds the allocation. */
  readonly conflictError: FieldError;
}

/** Identifies one object. `ResourceStorage.locate` returns it. */
export interface ObjectLocation {
  readonly namespace: string | undefined;
  readonly name: string;
  /** The store key, such as `/registry/pods/default/web`. */
  readonly key: string;
  /** The key on which the object's writers queue after a conflict. */
  readonly lockKey: string;
}

export interface StoredObject {
  readonly object: KubeObject;
  readonly revision: number;
  /** The stored bytes, or the served ones if the write has started from the watch cache. */
  readonly value: Uint8Array;
  /** The estimated size of `object` as JSON, or Infinity if it may far exceed the stored size. */
  readonly sizeBytes: number;
  /** True if reads omit some of the defaults in `object` until it is stored again. */
  readonly mustStoreDefaults: boolean;
}

/** The caller's decision to write or to delete an object. */
export interface Mutation {
  readonly type: 'put' | 'delete';
  /** For a deletion, this is the last state, which the response shows. */
  readonly object: KubeObject;
  readonly preconditions: readonly WritePrecondition[];
}

/** The caller's decision to keep an object as it is. */
export interface NoChange {
  readonly type: 'unchanged';
  /** They apply if the object is rewritten anyway, for a new storage version or encryption key. */
  readonly preconditions: readonly WritePrecondition[];
}

export type Outcome = Mutation | NoChange;

/**
 * Decides what becomes of an object, or throws to reject the write. It is called again after a
 * conflict, so it must be safe to repeat. It must not modify `current`.
 */
export type UpdateFunction = (current: StoredObject) => MaybePromise<Outcome>;

export interface WriteOptions {
  readonly isDryRun: boolean;
  /** Skips the object's lock, because the caller holds it or would fail after waiting anyway. */
  readonly skipLock?: boolean | undefined;
  /** The caller changes only metadata, so pruning must not remove a field (keep-stored-fields.ts). */
  readonly keepsStoredFields?: boolean | undefined;
  /** The only revision of the object for which the write can succeed, if the caller knows one. */
  readonly expectedRevision?: number | undefined;
  /** The ID under which the write is traced. */
  readonly requestId?: string | undefined;
  /** The author of the write. */
  readonly user?: UserInfo | undefined;
}

export interface WriteResult {
  readonly type: 'created' | 'updated' | 'deleted' | 'unchanged';
  readonly object: KubeObject;
  /** The served bytes of `object`. */
  readonly bytes: Uint8Array;
  /** Undefined for a dry run of a create. */
  readonly revision: number | undefined;
}

/** A change that is about to be committed. */
export interface PendingChange {
  readonly location: ObjectLocation;
  /** Undefined for a creation. */
  readonly before: KubeObject | undefined;
  /** Undefined for a deletion. */
  readonly after: KubeObject | undefined;
  /** The preconditions that the caller has supplied. */
  readonly preconditions: readonly WritePrecondition[];
}

/**
 * Keeps other keys consistent with a resource's objects. It runs before each attempt to commit,
 * and its result becomes part of the same transaction.
 */
export type PreconditionHook = (
  change: PendingChange,
) => MaybePromise<WritePrecondition | undefined>;

/** The rules that apply to every write of one resource. */
export interface WriteRules {
  readonly hooks: readonly PreconditionHook[];
  /** If true, all objects of a namespace share one lock, whose key is the namespace's prefix. */
  readonly locksPerNamespace: boolean;
}
