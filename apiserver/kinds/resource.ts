// The resource descriptor, which drives everything that the server does for one served group,
// version and resource. CRDs produce the same descriptors at run time. Kind-specific behavior lives
// in its `Strategy`.
import type { MemberReader } from '../apimachinery/json/member-reader.ts';
import type { FieldError } from '../apimachinery/validation/field-error.ts';
import type {
  GroupVersionKind,
  Json,
  JsonObject,
  KubeObject,
} from '../apimachinery/kube-object.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import type { StorageHooks } from '../storage/storage-hooks.ts';
import type { Allocation } from '../storage/storage-types.ts';
import type { StoredEntry } from '../storage/cache/entry.ts';
import type { WritePrecondition } from '../storage/preconditions.ts';
import type { SchemaName } from '../schema/type-registry.ts';
import type { NameKind } from '../apimachinery/validation/names.ts';
import type { Release } from '../releases/release.ts';
import type { Ratchet } from './validation/ratcheting.ts';

export const allVerbs = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'update',
  'watch',
] as const;
export type Verb = (typeof allVerbs)[number];

/** The writes that can differ in how they validate metadata. */
export type MetadataWrite = 'create' | 'update' | 'status';

export type { SchemaName };

export interface Subresource {
  /** For example `status`, `scale`, `binding`, `eviction` or `log`. */
  readonly name: string;
  /** The kind of the request and response bodies. For `status`, it is the parent's kind. */
  readonly kind: GroupVersionKind;
  readonly verbs: readonly Verb[] | readonly ['connect'];
  readonly schema: SchemaName | undefined;
}

/** One column of the Table output that `kubectl get` prints. */
export interface Column {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  readonly format: string;
  readonly description: string;
  /** Columns with a priority above 0 are shown only with `-o wide`. */
  readonly priority: number;
  readonly cell: (object: JsonObject) => Cell;
}

/** Undefined prints as `<none>`, and null as an empty cell. */
export type CellValue = string | number | bigint | boolean | null | undefined;

/** A cell does not depend on the current time, so it can be kept until its object changes. */
export type Cell = CellValue | Age;

/** A cell that shows the time since `sinceMs`, which is NaN if it is unknown. */
export interface Age {
  readonly sinceMs: number;
  readonly prefix?: string;
  readonly suffix?: string;
}

/**
 * Describes how a resource is stored: its key prefix, storage version and conversions. Keys end in
 * `<namespace>/<name>` or `<name>`.
 */
export interface StorageDescriptor extends StorageHooks {
  /**
   * The key prefix under /registry in the default layout. It is the plural name, such as
   * `services`.
   */
  readonly path: string;
  /**
   * The key prefix under /registry in kube-apiserver's layout, such as `services/specs` or
   * `minions`.
   */
  readonly kubernetesPath: string;
  /** The group version that is written to the store. */
  readonly apiVersion: string;
  readonly kind: string;
}

/** The field paths of the scale subresource, each with a leading dot (`.spec.replicas`). */
export interface ScalePaths {
  readonly specReplicasPath: string;
  readonly statusReplicasPath: string;
  /** The path of the label selector in its string form. */
  readonly labelSelectorPath: string | undefined;
}

/**
 * The state of a CRD that creating a custom resource depends on. It must stay unchanged until the
 * write commits.
 */
export interface CrdState {
  readonly key: string;
  readonly revision: number;
  /** True if the CRD is being deleted and accepts no new objects. */
  readonly isTerminating: boolean;
}

export interface ConvertOptions {
  /**
   * The fairness key under which the conversion is queued. If unset, it is queued with other reads
   * of the object.
   */
  readonly fairnessKey?: string;
  /**
   * If true, fields unknown to the target version are not pruned, so the object can be converted
   * back.
   */
  readonly keepsUnknown?: boolean;
}

export interface Converter {
  /** The descriptor of the storage version, which may be the one that owns this converter. */
  readonly stored: Resource;
  /** The webhook's clientConfig. */
  readonly client: JsonObject;
  /**
   * Converts objects to `apiVersion`. Objects already in that version are returned unchanged.
   * @throws ApiError if the conversion fails.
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
  readonly storage: StorageDescriptor;
  readonly subresources: Readonly<Record<string, Subresource>>;
  readonly columns: readonly Column[];
  /** Returns the conditions of an object's Table row, such as Completed for a finished Pod. */
  readonly rowConditions?: (object: JsonObject) => readonly Json[] | undefined;
  /** The sort key for Table rows, in ascending order. If unset, rows are sorted by name. */
  readonly rowOrder?: (object: JsonObject) => number;
  /**
   * Field selector paths other than `metadata.name` and `metadata.namespace`. An unset field reads
   * as its Go zero value ('', 'false', '0'), because clients compare with that.
   */
  readonly selectableFields: Readonly<Record<string, (object: JsonObject) => string>>;
  /** Reads all that `columns` and `rowConditions` need. If unset, the whole object is parsed. */
  readonly readColumnMembers?: MemberReader | undefined;
  /** Reads all that one selectable field needs. For a field without one, the object is parsed. */
  readonly fieldReaders?: Readonly<Record<string, MemberReader>> | undefined;
  readonly strategy: Strategy;
  /** False for kinds without `metadata.generation`, such as ConfigMap, Secret and Event. */
  readonly hasGeneration: boolean;
  /** If true, an immediate DELETE responds with the object instead of a Status. */
  readonly returnsDeletedObject?: boolean;
  /** If set, a DELETE without a propagation policy orphans the dependents, and gets the warning. */
  readonly orphansByDefault?: { readonly warning?: string };
  /** Sent as a Warning header in the response to every request for this version. */
  readonly deprecationWarning?: string;
  /** Defined by a CustomResourceDefinition. */
  readonly isCustom?: boolean;
  /** Served, but missing from discovery, because the CRD is not established. */
  readonly isUnlisted?: boolean;
  /** For custom resources: the versions that are not served. */
  readonly unserved?: () => readonly Resource[];
  /** For custom resources: the current state of the CRD, or undefined if it was deleted. */
  readonly definition?: () => CrdState | undefined;
  /** For custom resources: all API versions of the CRD, served or not. */
  readonly apiVersions?: ReadonlySet<string>;
  /** Set if objects are or were stored in another version and only a webhook can convert them. */
  readonly converter?: Converter;
  /**
   * The paths for /scale. The default is `spec.replicas`, `status.replicas` and `spec.selector`.
   */
  readonly scale?: ScalePaths;
  /** True for resources that are never persisted, such as SubjectAccessReview. */
  readonly virtual: boolean;
}

export interface StrategyContext {
  /** If omitted, the default release. */
  readonly release?: Release;
  /** The current time in RFC 3339 format, with second precision. */
  readonly now: string;
  /** Returns a uniformly distributed number in [0, 1). */
  readonly random: () => number;
  readonly user: string;
  /** Adds a Warning header to the response. */
  readonly warn?: (text: string) => void;
  /** The requester's full identity, for kinds that record it. */
  readonly requester?: {
    readonly name: string;
    readonly uid: string;
    readonly groups: readonly string[];
    readonly extra: Readonly<Record<string, readonly string[]>>;
  };
}

/** The context of `Strategy.allocate`. */
export interface AllocationContext extends Pick<StrategyContext, 'random' | 'release'> {
  /** Returns the names (last key segments) of the current allocations under a key prefix. */
  readonly listAllocated: (keyPrefix: string) => Promise<ReadonlySet<string>>;
  /** Lists the current objects of a cluster-scoped resource. */
  readonly stored: (group: string, plural: string) => Promise<readonly StoredEntry[]>;
  /** Preconditions that must still hold at commit for the allocation to be valid. */
  readonly preconditions: WritePrecondition[];
}

/**
 * Kind-specific hooks into the generic create, update and delete flow. A hook may mutate the new
 * object, which belongs to the request.
 */
export interface Strategy {
  /** Sets default values (see validation/defaults.ts). Must be idempotent. */
  readonly applyDefaults?: (object: KubeObject) => void;
  /**
   * Clears fields that a client may not set on create, such as status, and sets server-owned
   * fields.
   */
  readonly prepareForCreate?: (object: KubeObject, context: StrategyContext) => void;
  /** Restores fields whose changes are silently ignored on update. Must not mutate `old`. */
  readonly prepareForUpdate?: (
    object: KubeObject,
    old: KubeObject,
    context: StrategyContext,
  ) => void;
  /** Runs once, when deletion is first requested. May add finalizers. */
  readonly prepareForDelete?: (object: KubeObject, now: string) => void;
  /**
   * Allocates cluster IPs and node ports. Runs again if a concurrent write took one of them first.
   */
  readonly allocate?: (
    object: KubeObject,
    old: KubeObject | undefined,
    context: AllocationContext,
  ) => Promise<FieldError[]>;
  /** Returns the cluster IPs and node ports that the object holds. */
  readonly allocations?: (object: KubeObject) => readonly Allocation[];
  /** Validates the object on create and on every update. */
  readonly validate?: (object: KubeObject, release: Release) => FieldError[];
  /**
   * Validation that may be too slow for one event-loop iteration: the CEL rules of custom resources
   * and the compilation of CEL expressions. Runs after `validate`, and only if the object is
   * structurally valid. `old` is undefined on create.
   */
  readonly validateCel?: (
    object: KubeObject,
    old: KubeObject | undefined,
    warn: (text: string) => void,
    release: Release,
  ) => Incremental<FieldError[]>;
  /** Additional validation on create only. */
  readonly validateCreate?: (object: KubeObject, release: Release) => FieldError[];
  /** Additional validation on update, against the old object. */
  readonly validateUpdate?: (object: KubeObject, old: KubeObject, release: Release) => FieldError[];
  /** Sets or restores server-owned fields in an update to /status. */
  readonly prepareForStatusUpdate?: (
    object: KubeObject,
    old: KubeObject,
    context: StrategyContext,
  ) => void;
  /**
   * Validates an update to /status. The spec and metadata have already been reset to their old
   * values.
   */
  readonly validateStatusUpdate?: (
    object: KubeObject,
    old: KubeObject,
    release: Release,
  ) => FieldError[];
  /** Returns warnings about fields that are valid but discouraged. */
  readonly warnings?: (
    object: KubeObject,
    old: KubeObject | undefined,
    release: Release,
  ) => string[];
  /** Returns the warnings of an update to /status. */
  readonly statusWarnings?: (object: KubeObject, release: Release) => string[];
  /**
   * The format of `metadata.name`, and of `generateName` as a prefix. The default is
   * 'dns-subdomain'.
   */
  readonly nameFormat?: NameKind;
  /** The writes that check `nameFormat`. The default is 'create' and 'update'. */
  readonly checksNameOn?: readonly MetadataWrite[];
  /** The writes that require a finalizer to be standard or to have a domain. The default is all. */
  readonly checksFinalizerNamesOn?: readonly MetadataWrite[];
  /** The errors that an update may keep, besides those that every kind may keep. */
  readonly ratchets?: readonly Ratchet[];
  /**
   * Returns the grace period of a deletion. If it is undefined or 0, the object is removed
   * immediately.
   */
  readonly graceSeconds?: (
    object: KubeObject,
    requestedSeconds: number | undefined,
  ) => number | undefined;
  /**
   * Returns the reason why the named object may not be deleted, or undefined if it may. As in
   * kube-apiserver, deletecollection skips this check.
   */
  readonly undeletableReason?: (name: string) => string | undefined;
  /** If true, a PUT creates a missing object (Lease, Event). By default it returns 404. */
  readonly allowCreateOnUpdate?: boolean;
  /** If false, a PUT must include a `resourceVersion`. The default is true. */
  readonly allowUnconditionalUpdate?: boolean;
  /** If true, `metadata.generation` always stays 1. */
  readonly hasFixedGeneration?: boolean;
  /** If true, updates never change the spec, so managed fields record no owner for it. */
  readonly hasImmutableSpec?: boolean;
  /** Metadata whose changes also increment the generation. */
  readonly generationIncludes?: 'labels' | 'annotations';
}
