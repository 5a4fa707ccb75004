// The hooks that convert an object between its stored and served forms.
import type { Json, KubeObject } from '../apimachinery/kube-object.ts';

/** How a resource's objects change between the store and the API. */
export interface StorageHooks {
  /** Set if the served version differs from the storage version, as for autoscaling/v1. */
  readonly conversion?: {
    readonly fromStored: (object: KubeObject, storedBytes: number) => KubeObject;
    readonly toStored: (object: KubeObject) => KubeObject;
  };
  /**
   * Prints each member other than the metadata, if clients compare its bytes. A built-in kind's
   * stored values are printed again when they are read.
   */
  readonly printMember?: (value: Json) => string;

  // Built-in kinds:
  /** Converts an object that kube-apiserver stored in an older version. */
  readonly upgrade?: (object: KubeObject) => KubeObject;
  /**
   * Adds, in place, the fields that Go serializes even when they are unset, on which generated
   * clients rely. Returns whether any was missing.
   */
  readonly fillZeros?: (object: KubeObject) => boolean;

  // Custom resources:
  /** Prunes and defaults a stored object in place. Returns whether it changed the object. */
  readonly pruneAndDefault?: (object: KubeObject, storedBytes: number) => boolean;
  /** Removes, in place, the fields that only other versions have. */
  readonly pruneOtherVersions?: (object: KubeObject) => void;
  /** Serves objects in the version they were stored in, for the caller to convert by webhook. */
  readonly isConvertedByWebhook?: boolean;
  /**
   * True if the schema has a default for `status`. A create stores no status, so its response needs
   * a `pruneAndDefault` to match a later read.
   */
  readonly hasStatusDefault?: boolean;
}
