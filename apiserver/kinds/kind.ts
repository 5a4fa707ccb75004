// Kind: all that the server knows of a built-in kind beyond its schema and its verbs (schemas/resources.json). Each has
// one value of this type in a file or folder of its name, and one row in built-in-kinds.ts. What is left out is false or empty.
import type { JsonObject } from '../apimachinery/kube-object.js';
import type { Resource, StorageRow, Strategy } from './resource.js';

/** Said of the row as it is; resource.ts describes them. */
type RowFacts = Pick<
  Resource,
  | 'shortNames'
  | 'categories'
  | 'columns'
  | 'rowConditions'
  | 'rowOrder'
  | 'hasGeneration'
  | 'returnsDeletedObject'
  | 'orphansByDefault'
  | 'deprecationWarning'
  | 'virtual'
>;

export interface Kind
  extends Strategy, Partial<RowFacts>, Pick<StorageRow, 'conversion' | 'upgrade'> {
  /** Beside metadata.name and metadata.namespace: each path with its value when absent, or what reads it. */
  readonly selectableFields?: Readonly<Record<string, string | ((object: JsonObject) => string)>>;
  /** Path below /registry in a real cluster, where it is not the plural. */
  readonly kubernetesPath?: string;
  /** Group version in the store, where it is not the served one. */
  readonly storedVersion?: string;
  /** Versions that are served although they are not stable. */
  readonly betaVersions?: readonly string[];
  /** What differs in a served version, as `v1`. */
  readonly versions?: Readonly<Record<string, Pick<Kind, 'columns' | 'conversion'>>>;
}
