// Describes the behavior of a built-in kind, apart from its schema and verbs
// (schemas/resources.json). Each kind defines one `Kind` and is registered in built-in-kinds.ts.
// Omitted properties default to false or empty.
import type { JsonObject } from '../apimachinery/kube-object.ts';
import type { Resource, StorageDescriptor, Strategy } from './resource.ts';

/** Properties that are copied to the resource descriptor. They are documented in resource.ts. */
type DescriptorFields = Pick<
  Resource,
  | 'shortNames'
  | 'categories'
  | 'columns'
  | 'rowConditions'
  | 'rowOrder'
  | 'readColumnMembers'
  | 'hasGeneration'
  | 'returnsDeletedObject'
  | 'orphansByDefault'
  | 'deprecationWarning'
  | 'virtual'
>;

export interface Kind
  extends
    Strategy,
    Partial<DescriptorFields>,
    Pick<StorageDescriptor, 'conversion' | 'upgrade' | 'printMember'> {
  /**
   * Field selector paths other than `metadata.name` and `metadata.namespace`. A field is read at
   * its path, unless it maps to a function that reads it.
   */
  readonly selectableFields?: Readonly<
    Record<string, { readonly whenUnset: string } | ((object: JsonObject) => string)>
  >;
  /** kube-apiserver's etcd key prefix under /registry, if it is not the plural name. */
  readonly kubernetesPath?: string;
  /** The group version used for storage, if it differs from the served one. */
  readonly storedVersion?: string;
  /** Beta versions that are served in addition to the stable ones. */
  readonly betaVersions?: readonly string[];
  /** Overrides for individual served versions, keyed by version (`v1`). */
  readonly versions?: Readonly<Record<string, Pick<Kind, 'columns' | 'conversion'>>>;
}
