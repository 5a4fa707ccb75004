// Builds the descriptors of built-in resources by joining schemas/resources.json with the
// strategies in built-in-kinds.ts.
import { createMemberReader, selectPath } from '../apimachinery/json/member-reader.ts';
import { qualifiedName } from '../apimachinery/api-error.ts';
import {
  apiVersionOf,
  parseApiVersion,
  type GroupVersionKind,
  type KubeObject,
} from '../apimachinery/kube-object.ts';
import { typeOf } from '../schema/compile-type.ts';
import { kubernetesTypes } from '../schema/type-registry.ts';
import { fillZeros } from '../schema/zero-values.ts';
import { readPackageFile } from '../paths.ts';
import { defaultColumns, stringCell } from './columns/cells.ts';
import type { Kind } from './kind.ts';
import type { Resource, SchemaName, Subresource, Verb } from './resource.ts';

/** One entry of schemas/resources.json. */
interface ResourceEntry {
  readonly group?: string;
  readonly version: string;
  readonly plural: string;
  readonly subresource?: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
  readonly kind: string;
  readonly kindGroup?: string;
  readonly kindVersion: string;
}

/** Lists the built-in kinds without the cost of building their descriptors. */
export function listBuiltInKinds(): GroupVersionKind[] {
  return readResourcesFile().map(({ group = '', version, kind }) => ({ group, version, kind }));
}

/** Lists the names of the built-in kinds that have no namespace. */
export const listClusterScopedKinds = (): string[] =>
  readResourcesFile()
    .filter(({ namespaced, subresource }) => !namespaced && subresource === undefined)
    .map(({ kind }) => kind);

// Safe because the file ships with the package and tests check its shape.
const readResourcesFile = (): ResourceEntry[] =>
  JSON.parse(readPackageFile('schemas/resources.json')) as ResourceEntry[];

/** Keyed by qualified resource name, such as `pods` or `deployments.apps`. */
type ResourceEntries = ReadonlyMap<string, readonly ResourceEntry[]>;

function readResourceEntries(): ResourceEntries {
  const byName = new Map<string, ResourceEntry[]>();
  for (const entry of readResourcesFile()) {
    const name = qualifiedName({ group: entry.group ?? '', plural: entry.plural });
    const existing = byName.get(name);
    if (existing === undefined) byName.set(name, [entry]);
    else existing.push(entry);
  }
  return byName;
}

/**
 * Shared by all servers in the process. The file never changes, and neither do the descriptors of a
 * kind that does not depend on server options.
 */
let cachedEntries: ResourceEntries | undefined;
const descriptorCache = new Map<
  string,
  { readonly kind: Kind; readonly resources: readonly Resource[] }
>();

/**
 * Returns a descriptor for each stable or explicitly enabled beta version of each kind, in the
 * order of `kinds`.
 */
export const builtInResources = (kinds: Readonly<Record<string, Kind>>): Resource[] =>
  Object.entries(kinds).flatMap(([name, kind]) => {
    const cached = descriptorCache.get(name);
    if (cached?.kind === kind) return cached.resources;
    cachedEntries ??= readResourceEntries();
    const entries = (cachedEntries.get(name) ?? []).filter(
      ({ version }) => /^v[0-9]+$/.test(version) || kind.betaVersions?.includes(version) === true,
    );
    const resources = entries
      .filter(({ subresource }) => subresource === undefined)
      .map((entry) => buildResource(entry, kind, entries));
    descriptorCache.set(name, { kind, resources });
    return resources;
  });

/** These kinds have no zero values to fill in, so their stored bytes are served without parsing. */
const withoutZeros: ReadonlySet<string> = new Set(['ConfigMap', 'Secret', 'ServiceAccount']);

type Conversion = NonNullable<Kind['conversion']>;

/**
 * Fills in zero values after conversion, because the storage version may have fields that the
 * served version lacks.
 */
const withStoredZeros = ({ fromStored, toStored }: Conversion): Conversion => ({
  fromStored,
  toStored: (object) => {
    const stored = toStored(object);
    const schema = builtInSchemaName({ ...parseApiVersion(stored.apiVersion), kind: stored.kind });
    fillZeros(stored, typeOf(schema, kubernetesTypes));
    return stored;
  },
});

function buildResource(
  entry: ResourceEntry,
  kind: Kind,
  entries: readonly ResourceEntry[],
): Resource {
  const { version } = entry;
  const group = entry.group ?? '';
  const { columns = defaultColumns, conversion } = { ...kind, ...kind.versions?.[version] };
  const subresources = entries.flatMap((candidate) =>
    candidate.version === version && candidate.subresource !== undefined
      ? [[candidate.subresource, buildSubresource(candidate, candidate.subresource)] as const]
      : [],
  );
  const schema = builtInSchemaName({ group, version, kind: entry.kind });
  return {
    group,
    version,
    plural: entry.plural,
    singular: entry.kind.toLowerCase(),
    kind: entry.kind,
    listKind: `${entry.kind}List`,
    shortNames: kind.shortNames ?? [],
    categories: kind.categories ?? [],
    scope: entry.namespaced ? 'Namespaced' : 'Cluster',
    verbs: toVerbs(entry.verbs),
    schema,
    storage: {
      path: entry.plural,
      kubernetesPath: kind.kubernetesPath ?? entry.plural,
      apiVersion: kind.storedVersion ?? apiVersionOf(group, version),
      kind: entry.kind,
      // Most beta versions differ from the stable version only in their `apiVersion`.
      upgrade: kind.upgrade ?? ((object) => object),
      ...(conversion === undefined ? {} : { conversion: withStoredZeros(conversion) }),
      ...(kind.printMember && { printMember: kind.printMember }),
      ...(withoutZeros.has(entry.kind)
        ? {}
        : {
            fillZeros: (object: KubeObject) => fillZeros(object, typeOf(schema, kubernetesTypes)),
          }),
    },
    subresources: Object.fromEntries(subresources),
    columns,
    selectableFields: compileSelectableFields(kind.selectableFields ?? {}),
    readColumnMembers: kind.readColumnMembers,
    fieldReaders: createFieldReaders(kind.selectableFields ?? {}),
    strategy: kind,
    hasGeneration: kind.hasGeneration ?? false,
    returnsDeletedObject: kind.returnsDeletedObject ?? false,
    ...(kind.orphansByDefault === undefined ? {} : { orphansByDefault: kind.orphansByDefault }),
    virtual: kind.virtual ?? false,
    ...(kind.deprecationWarning !== undefined && { deprecationWarning: kind.deprecationWarning }),
    ...(kind.rowConditions === undefined ? {} : { rowConditions: kind.rowConditions }),
    ...(kind.rowOrder === undefined ? {} : { rowOrder: kind.rowOrder }),
  };
}

const compileSelectableFields = (
  fields: Required<Kind>['selectableFields'],
): Resource['selectableFields'] =>
  Object.fromEntries(
    Object.entries(fields).map(([path, read]) => [
      path,
      typeof read === 'function' ? read : stringCell(path, read.whenUnset),
    ]),
  );

const createFieldReaders = (fields: Required<Kind>['selectableFields']): Resource['fieldReaders'] =>
  Object.fromEntries(
    Object.keys(fields)
      .filter((path) => typeof fields[path] !== 'function')
      .map((path) => [path, createMemberReader(selectPath(path.split('.')))]),
  );

function buildSubresource(entry: ResourceEntry, name: string): Subresource {
  const kind = { group: entry.kindGroup ?? '', version: entry.kindVersion, kind: entry.kind };
  if (entry.verbs.includes('connect')) return { name, kind, verbs: ['connect'], schema: undefined };
  return { name, kind, verbs: toVerbs(entry.verbs), schema: builtInSchemaName(kind) };
}

const verbNames: Readonly<Record<string, readonly Verb[]>> = {
  post: ['create'],
  delete: ['delete'],
  deletecollection: ['deletecollection'],
  get: ['get'],
  list: ['list', 'watch'],
  patch: ['patch'],
  put: ['update'],
};

function toVerbs(actions: readonly string[]): readonly Verb[] {
  const verbs = actions.flatMap((action) => verbNames[action] ?? []);
  // ComponentStatuses are computed on each request, so they cannot be watched.
  const isReadOnly = !verbs.includes('create') && !verbs.includes('update');
  return verbs.filter((verb) => verb !== 'watch' || !isReadOnly).sort();
}

const packages: Readonly<Record<string, string>> = {
  '': 'io.k8s.api.core',
  'apiextensions.k8s.io': 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions',
  'apiregistration.k8s.io': 'io.k8s.kube-aggregator.pkg.apis.apiregistration',
};

/**
 * Derives the schema name from the group's Go package, for example
 * `io.k8s.api.storage.v1.StorageClass` for `storage.k8s.io`.
 */
function builtInSchemaName({ group, version, kind }: GroupVersionKind): SchemaName {
  const name = packages[group] ?? `io.k8s.api.${group.split('.')[0] ?? ''}`;
  return `${name}.${version}.${kind}`;
}
