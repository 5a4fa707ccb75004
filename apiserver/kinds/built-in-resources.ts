// Builds the descriptors of built-in resources by joining schemas/resources.json with the
// strategies in built-in-kinds.ts.
import { readFileSync } from 'node:fs';
import { qualifiedName } from '../apimachinery/api-error.js';
import {
  apiVersionOf,
  parseApiVersion,
  type GroupVersionKind,
  type KubeObject,
} from '../apimachinery/kube-object.js';
import { typeOf } from '../schema/compile-type.js';
import { kubernetesTypes } from '../schema/type-registry.js';
import { fillZeros } from '../schema/zero-values.js';
import { packagePath } from '../paths.js';
import { plainColumns, textOf } from './columns/cells.js';
import type { Kind } from './kind.js';
import type { Resource, SchemaName, Subresource, Verb } from './resource.js';
import { withoutSwitchedOff } from './drop-disabled-fields.js';

/** One entry of schemas/resources.json. */
interface ServedRow {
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

function readSchemaFile(name: string): unknown {
  return JSON.parse(readFileSync(packagePath(`schemas/${name}`), 'utf8'));
}

/** Keyed by qualified resource name, such as `pods` or `deployments.apps`. */
type ServedRows = ReadonlyMap<string, readonly ServedRow[]>;

function readServedRows(): ServedRows {
  const byName = new Map<string, ServedRow[]>();
  // Safe because the file ships with the package and tests check its shape.
  for (const row of readSchemaFile('resources.json') as ServedRow[]) {
    const name = qualifiedName({ group: row.group ?? '', plural: row.plural });
    const known = byName.get(name);
    if (known === undefined) byName.set(name, [row]);
    else known.push(row);
  }
  return byName;
}

/**
 * Shared by all servers in the process. The file never changes, and neither do the descriptors of a
 * kind that does not depend on server options.
 */
let served: ServedRows | undefined;
const known = new Map<string, { readonly kind: Kind; readonly rows: readonly Resource[] }>();

/**
 * Returns a descriptor for each stable or explicitly enabled beta version of each kind, in the
 * order of `kinds`.
 */
export const builtInResources = (kinds: Readonly<Record<string, Kind>>): Resource[] =>
  Object.entries(kinds).flatMap(([name, kind]) => {
    const last = known.get(name);
    if (last?.kind === kind) return last.rows;
    served ??= readServedRows();
    const all = (served.get(name) ?? []).filter(
      ({ version }) => /^v[0-9]+$/.test(version) || kind.betaVersions?.includes(version) === true,
    );
    const rows = all
      .filter(({ subresource }) => subresource === undefined)
      .map((row) => resourceOf(row, kind, all));
    known.set(name, { kind, rows });
    return rows;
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

function resourceOf(row: ServedRow, kind: Kind, rows: readonly ServedRow[]): Resource {
  const { version } = row;
  const group = row.group ?? '';
  const { columns = plainColumns, conversion } = { ...kind, ...kind.versions?.[version] };
  const subresources = rows.flatMap((it) =>
    it.version === version && it.subresource !== undefined
      ? [[it.subresource, subresourceOf(it, it.subresource)] as const]
      : [],
  );
  const schema = builtInSchemaName({ group, version, kind: row.kind });
  return {
    group,
    version,
    plural: row.plural,
    singular: row.kind.toLowerCase(),
    kind: row.kind,
    listKind: `${row.kind}List`,
    shortNames: kind.shortNames ?? [],
    categories: kind.categories ?? [],
    scope: row.namespaced ? 'Namespaced' : 'Cluster',
    verbs: verbsOf(row.verbs),
    schema,
    storage: {
      path: row.plural,
      kubernetesPath: kind.kubernetesPath ?? row.plural,
      apiVersion: kind.storedVersion ?? apiVersionOf(group, version),
      kind: row.kind,
      // Most beta versions differ from the stable version only in their `apiVersion`.
      upgrade: kind.upgrade ?? ((object) => object),
      ...(conversion === undefined ? {} : { conversion: withStoredZeros(conversion) }),
      ...(withoutZeros.has(row.kind)
        ? {}
        : {
            fillZeros: (object: KubeObject) => fillZeros(object, typeOf(schema, kubernetesTypes)),
          }),
    },
    subresources: Object.fromEntries(subresources),
    columns,
    selectableFields: selectable(kind.selectableFields ?? {}),
    strategy: withoutSwitchedOff(row.kind, kind),
    hasGeneration: kind.hasGeneration ?? false,
    returnsDeletedObject: kind.returnsDeletedObject ?? false,
    ...(kind.orphansByDefault === undefined ? {} : { orphansByDefault: kind.orphansByDefault }),
    virtual: kind.virtual ?? false,
    ...(kind.deprecationWarning === undefined
      ? {}
      : { deprecationWarning: kind.deprecationWarning }),
    ...(kind.rowConditions === undefined ? {} : { rowConditions: kind.rowConditions }),
    ...(kind.rowOrder === undefined ? {} : { rowOrder: kind.rowOrder }),
  };
}

const selectable = (fields: Required<Kind>['selectableFields']): Resource['selectableFields'] =>
  Object.fromEntries(
    Object.entries(fields).map(([path, read]) => [
      path,
      typeof read === 'string' ? textOf(path, read) : read,
    ]),
  );

function subresourceOf(row: ServedRow, name: string): Subresource {
  const kind = { group: row.kindGroup ?? '', version: row.kindVersion, kind: row.kind };
  if (row.verbs.includes('connect')) return { name, kind, verbs: ['connect'], schema: undefined };
  return { name, kind, verbs: verbsOf(row.verbs), schema: builtInSchemaName(kind) };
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

function verbsOf(actions: readonly string[]): readonly Verb[] {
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
