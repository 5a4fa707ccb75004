// Resource: a served kind as a row. Everything the server does for a kind it reads from here; a CRD
// becomes the same row at run time. What data cannot say is a Strategy.
import type { FieldError } from '../apimachinery/validation/field-error.js';
import type { InsteadOfCopies } from '../apimachinery/json/spliced-defaults.js';
import type { GroupVersionKind, Json, JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import type { Steps } from '../apimachinery/incremental.js';
import type { StoredEntry } from '../storage/cache/entry.js';
import type { Guard } from '../storage/preconditions.js';
import type { SchemaName } from '../schema/type-registry.js';

export type Verb =
  'create' | 'delete' | 'deletecollection' | 'get' | 'list' | 'patch' | 'update' | 'watch';

export type { SchemaName };

export interface Subresource {
  /** `status`, `scale`, `binding`, `eviction`, `log`, ... */
  readonly name: string;
  /** What is sent and returned; for `status` the parent's kind. */
  readonly kind: GroupVersionKind;
  readonly verbs: readonly Verb[] | readonly ['connect'];
  readonly schema: SchemaName | undefined;
}

/** One column of a kubectl table. */
export interface Column {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  readonly format: string;
  readonly description: string;
  /** > 0: only with -o wide. */
  readonly priority: number;
  /** The cell's value; `now` (ms) is for ages. Undefined prints as <none>, null as nothing. */
  readonly cell: (
    object: JsonObject,
    nowMs: number,
  ) => string | number | boolean | null | undefined;
}

/** How the store's key is made. Keys end in `<namespace>/<name>` or `<name>`. */
export interface StorageRow {
  /** Path below /registry in the default layout, e.g. `services`, `ingresses`; the plural. */
  readonly path: string;
  /** Path below /registry in a real cluster, e.g. `services/specs`, `minions`. */
  readonly kubernetesPath: string;
  /** Group version written to the store. */
  readonly apiVersion: string;
  readonly kind: string;
  /** Only when this row serves another version than the stored one. */
  readonly conversion?: {
    readonly fromStored: (object: KubeObject, instead?: InsteadOfCopies) => KubeObject;
    readonly toStored: (object: KubeObject) => KubeObject;
  };
  /** Converts an object that kube-apiserver stored in another version than `apiVersion`. */
  readonly upgrade?: (object: KubeObject) => KubeObject;
  /** What a read mends in place when this row serves the stored version; false: nothing was amiss. */
  readonly repair?: (object: KubeObject, instead?: InsteadOfCopies) => boolean;
  /** Adds the zero values that a stored object lacks, in place. Returns whether any was missing. */
  readonly fillZeros?: (object: KubeObject) => boolean;
  /** Takes away, in place, what only other versions know: admission may have looked at the object in theirs. */
  readonly trim?: (object: KubeObject) => void;
  /** A read leaves what was stored in another version as it is: only a webhook can convert it. */
  readonly keepsVersion?: boolean;
  /** A new object gets more when it is read: the default of a status that nobody has written. */
  readonly completesNew?: boolean;
  /** What defaults add to an object, as far as is known. */
  readonly addedBytes?: () => number;
}

/** Simple paths with a leading dot, as `.spec.replicas`. */
export interface ScalePaths {
  readonly specReplicasPath: string;
  readonly statusReplicasPath: string;
  /** Of a selector's text. */
  readonly labelSelectorPath: string | undefined;
}

/** What a creation must know of the definition, and hold until it is done. */
export interface DefinitionState {
  readonly key: string;
  readonly revision: number;
  /** It is being deleted and takes no new instances. */
  readonly isTerminating: boolean;
}

export interface ConvertOptions {
  /** Who waits for it (askerOf): they take turns. Absent: whoever reads the object. */
  readonly whom?: string;
  /** Members that the version does not know stay: the object may be turned back. */
  readonly keepsUnknown?: boolean;
}

export interface Converter {
  /** The row of the version that is stored; this may be the converter's own. */
  readonly stored: Resource;
  /**
   * What is of that version already stays as it is. Throws ApiError.
   */
  readonly convert: (
    objects: readonly KubeObject[],
    apiVersion: string,
    options?: ConvertOptions,
  ) => Promise<readonly KubeObject[]>;
}

export interface Resource {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly singular: string;
  readonly kind: string;
  readonly listKind: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly scope: 'Namespaced' | 'Cluster';
  readonly verbs: readonly Verb[];
  readonly schema: SchemaName;
  readonly storage: StorageRow;
  readonly subresources: Readonly<Record<string, Subresource>>;
  readonly columns: readonly Column[];
  /** Conditions of an object's table row (a finished pod's row is Completed); undefined: none. */
  readonly rowConditions?: (object: JsonObject) => readonly Json[] | undefined;
  /** Lower comes first in the table of a list; undefined: by name. */
  readonly rowOrder?: (object: JsonObject) => number;
  /** Paths that field selectors may name beside metadata.name and metadata.namespace. An absent value reads as Go's
   *  zero value ('', 'false', '0'), because that is what clients compare with. */
  readonly selectableFields: Readonly<Record<string, (object: JsonObject) => string>>;
  readonly strategy: Strategy;
  /** False: spec changes do not count (ConfigMap, Secret, Event have no generation). */
  readonly hasGeneration: boolean;
  /** What a DELETE answers with when the object is gone at once; false: a Status. */
  readonly returnsDeletedObject?: boolean;
  /** Who deletes one and says nothing of its dependents leaves them behind; the words are a warning, if there are any. */
  readonly orphansByDefault?: string;
  /** Sent as a Warning with the answer to every request for this version. */
  readonly deprecationWarning?: string;
  /** Defined by a CustomResourceDefinition. */
  readonly isCustom?: boolean;
  /** Of a custom resource: its versions that nobody can ask for. */
  readonly unserved?: () => readonly Resource[];
  /** For custom resources: their definition as it is now; undefined: it is gone. */
  readonly definition?: () => DefinitionState | undefined;
  /** For custom resources: all that their definition has, served or not. */
  readonly apiVersions?: ReadonlySet<string>;
  /** Its objects are stored in another version, or once were, and only a webhook can convert them. */
  readonly converter?: Converter;
  /** Where /scale finds what it shows; undefined: spec.replicas, status.replicas and spec.selector. */
  readonly scale?: ScalePaths;
  /** Custom resources and a few built-ins: `POST` may name an object that exists only by review (SubjectAccessReview). */
  readonly virtual: boolean;
}

/** A key that belongs to an object and to nobody else (a cluster IP, a node port): written and deleted in its txn. */
export interface Claim {
  /** Store key below the registry's root, with a slash in front. */
  readonly key: string;
  readonly value: JsonObject;
  /** What to say when somebody else has it and the caller named it. */
  readonly taken: FieldError;
}

export interface StrategyContext {
  /** RFC 3339, seconds. */
  readonly now: string;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  readonly user: string;
  /** Becomes a Warning header. */
  readonly warn?: (text: string) => void;
  /** All that is known of the user, for kinds that record it. */
  readonly requester?: {
    readonly name: string;
    readonly uid: string;
    readonly groups: readonly string[];
    readonly extra: Readonly<Record<string, readonly string[]>>;
  };
  /** Names of the claims (last key segment) below such a prefix of keys that are taken now. */
  readonly claimed: (keyPrefix: string) => Promise<ReadonlySet<string>>;
}

/** Of what a kind takes for an object, and keeps for it. */
export interface AllocationContext extends StrategyContext {
  /** All objects of a kind without namespaces, as they are now. */
  readonly stored: (group: string, plural: string) => Promise<readonly StoredEntry[]>;
  /** What was taken is only right while these hold. */
  readonly guards: Guard[];
}

/** What a kind adds to the generic flow. Functions may change the object they are given: it is the request's own. */
export interface Strategy {
  /** Fills in what was left out, as apiserver/kinds/validation/defaults.ts tells. Filling it in again changes nothing. */
  readonly applyDefaults?: (object: KubeObject) => void;
  /** Clears what a creator may not set (status, ...), sets what only the server may. */
  readonly prepareForCreate?: (object: KubeObject, context: StrategyContext) => void;
  /** Carries over what an updater may not change silently. `old` must not be changed. */
  readonly prepareForUpdate?: (
    object: KubeObject,
    old: KubeObject,
    context: StrategyContext,
  ) => void;
  /** Runs once, when deletion is asked for; it may add finalizers. */
  readonly prepareForDelete?: (object: KubeObject, now: string) => void;
  /** Picks addresses and ports; reruns after a lost claim. */
  readonly allocate?: (
    object: KubeObject,
    old: KubeObject | undefined,
    context: AllocationContext,
  ) => Promise<FieldError[]>;
  readonly claims?: (object: KubeObject) => readonly Claim[];
  /** What always holds; runs on creation and on every update of the object. */
  readonly validate?: (object: KubeObject) => FieldError[];
  /**
   * Rules that may take longer than a turn of the event loop: those of custom resources in CEL, and whether expressions compile. Asked
   * when the object has the shape it must have and `validate` has looked at it; `old` is undefined for a new one.
   */
  readonly rules?: (
    object: KubeObject,
    old: KubeObject | undefined,
    warn: (text: string) => void,
  ) => Steps<FieldError[]>;
  /** What holds beyond that on creation only. */
  readonly validateCreate?: (object: KubeObject) => FieldError[];
  /** What holds beyond `validate` against the object as it was. */
  readonly validateUpdate?: (object: KubeObject, old: KubeObject) => FieldError[];
  /** For writes to /status: what the server fills in or puts back. */
  readonly prepareForStatusUpdate?: (
    object: KubeObject,
    old: KubeObject,
    context: StrategyContext,
  ) => void;
  /** For writes to /status: `spec` and metadata are already the old ones. */
  readonly validateStatusUpdate?: (object: KubeObject, old: KubeObject) => FieldError[];
  /** Warning headers for what is legal but unwise. */
  readonly warnings?: (object: KubeObject, old: KubeObject | undefined) => string[];
  /** 'dns-subdomain' unless said otherwise; checks metadata.name (and generateName as prefix). */
  readonly name?: 'dns-subdomain' | 'dns-label' | 'path-segment';
  /** Seconds a delete waits for somebody else to confirm; undefined or 0: removed at once. */
  readonly graceSeconds?: (object: KubeObject, asked: number | undefined) => number | undefined;
  /** Why one of this name may not be deleted; undefined: it may. Who deletes a whole collection is not asked, as with kube-apiserver. */
  readonly whyKept?: (name: string) => string | undefined;
  /** False: PUT to a missing name is 404 (almost all); true: it creates (Lease, Event, ...). */
  readonly allowCreateOnUpdate?: boolean;
  /** False: PUT must carry a resourceVersion. Default true (unconditional update allowed). */
  readonly allowUnconditionalUpdate?: boolean;
  /** True: it has a generation that stays 1. */
  readonly countsNothing?: boolean;
  /** True: no update changes its spec, so that nobody owns it. */
  readonly keepsSpec?: boolean;
  /** Metadata that the generation counts, too. */
  readonly countsMetadata?: 'labels' | 'annotations';
}
