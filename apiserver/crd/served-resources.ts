// customResources: a definition's served versions as rows of the catalog, and the types they need. All versions lie
// under one storage path, written in the storage version; each row reads by its own schema (pruned, defaulted).
import type { InsteadOfCopies } from '../apimachinery/json/spliced-defaults.js';
import { cloneJson } from '../apimachinery/json/json.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { apiVersionOf, parseApiVersion } from '../apimachinery/kube-object.js';
import type { SchemaNode } from '../apimachinery/schema-node.js';
import { repairStored } from '../schema/structural/coerce-stored.js';
import { addedBytesOf } from '../schema/defaults.js';
import { typeOf } from '../schema/compile-type.js';
import type { TypeRegistry } from '../schema/type-registry.js';
import { prune } from '../schema/prune.js';
import { compareVersions } from '../kinds/resource-registry.js';
import type { ConvertByWebhook } from '../webhook-client/conversion-review.js';
import type {
  Converter,
  DefinitionState,
  Resource,
  SchemaName,
  StorageRow,
  Subresource,
  Verb,
} from '../kinds/resource.js';
import { text } from '../kinds/validation/field-accessors.js';
import { customColumns, selectableField } from './printer-columns.js';
import type { CustomDefinition, CustomVersion } from './crd.js';
import { customSchemaName, customType } from './schema.js';
import { customStrategy } from './custom-resource-strategy.js';

export interface CustomRows {
  /** Served versions. */
  readonly rows: readonly Resource[];
  /** The row of the storage version, served or not: for whoever has to find the instances. */
  readonly stored: Resource | undefined;
  readonly types: ReadonlyMap<SchemaName, SchemaNode>;
}

const verbs: readonly Verb[] = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'update',
  'watch',
];

/** What the rows ask of the server while they are served. */
export interface CustomGround {
  /** Where the caller will put the result's types. */
  readonly types: TypeRegistry;
  readonly definition: () => DefinitionState | undefined;
  readonly convertByWebhook: ConvertByWebhook;
}

export function customResources(definition: CustomDefinition, ground: CustomGround): CustomRows {
  const storage = definition.versions.find(({ isStorage }) => isStorage);
  if (storage === undefined) return { rows: [], stored: undefined, types: new Map() };
  const around = {
    ...ground,
    stored: (): Resource => stored as Resource, // as: rows are asked once all are made
    unserved: (): readonly Resource[] => unserved,
  };
  const made = definition.versions.map((version) => ({
    version,
    type: customType(definition, version),
    row: rowOf(definition, version, storage, around),
  }));
  const stored = made.find(({ version }) => version === storage)?.row;
  const rowsThat = (areServed: boolean): readonly Resource[] =>
    made.filter(({ version }) => version.isServed === areServed).map(({ row }) => row);
  const unserved = rowsThat(false);
  return {
    rows: rowsThat(true),
    stored,
    types: new Map(made.map(({ row, type }) => [row.schema, type])),
  };
}

/**
 * Like `customResources`, but never calls a conversion webhook. A CRD that has one is served in its
 * storage version only, and each object keeps the version in which it was stored.
 */
export function storedResources(definition: CustomDefinition, ground: CustomGround): CustomRows {
  const made = customResources(definition, ground);
  if (made.stored?.converter === undefined) return made;
  const stored = { ...made.stored };
  delete stored.converter;
  return { ...made, rows: [stored], stored };
}

function rowOf(
  definition: CustomDefinition,
  version: CustomVersion,
  storage: CustomVersion,
  ground: CustomGround & Required<Pick<Resource, 'unserved'>> & { readonly stored: () => Resource },
): Resource {
  const { types, definition: state, unserved } = ground;
  const { group, acceptedNames: names, scope } = definition;
  const schema = customSchemaName(group, version.name, definition.typeKind);
  const warning = deprecationWarning(definition, version);
  const converter = converterOf(definition, ground);
  return {
    group,
    version: version.name,
    // Its name has it, so no other definition does, whatever somebody writes to its status.
    plural: definition.names.plural,
    singular: names.singular,
    kind: names.kind,
    listKind: names.listKind,
    shortNames: names.shortNames,
    categories: names.categories,
    scope,
    verbs,
    schema,
    storage: storageOf(definition, version, storage, { schema, types }),
    subresources: subresourcesOf(definition, version, schema),
    columns: customColumns(version.columns),
    selectableFields: Object.fromEntries(
      version.selectableFields.map((path) => [path.replace(/^\./, ''), selectableField(path)]),
    ),
    strategy: customStrategy(version),
    hasGeneration: true,
    virtual: false,
    isCustom: true,
    unserved,
    definition: state,
    apiVersions: new Set(definition.versions.map(({ name }) => apiVersionOf(group, name))),
    ...(version.scale === undefined ? {} : { scale: version.scale }),
    ...(converter && { converter }),
    ...(warning === undefined ? {} : { deprecationWarning: warning }),
  };
}

/** Also of the version that is stored: objects from before it was may still lie in the store as they were written. */
function converterOf(
  { conversion, group, typeKind }: CustomDefinition,
  { types, stored, convertByWebhook }: CustomGround & { readonly stored: () => Resource },
): Converter | undefined {
  if (conversion === undefined) return undefined;
  return {
    get stored() {
      return stored();
    },
    convert: async (objects, apiVersion, { whom, keepsUnknown } = {}) => {
      const others = objects.filter((object) => object.apiVersion !== apiVersion);
      if (others.length === 0) return objects;
      const converted = await convertByWebhook(conversion, others, apiVersion, whom);
      const { version } = parseApiVersion(apiVersion);
      const type = typeOf(customSchemaName(group, version, typeKind), types);
      if (keepsUnknown !== true) for (const object of converted) prune(object, type);
      const made = new Map(others.map((object, index) => [object, converted[index] ?? object]));
      return objects.map((object) => made.get(object) ?? object);
    },
  };
}

/** A group has a dot and no built-in path of frontdesk's layout has one, so nothing built in can lie there. */
const customPath = ({ group, names }: CustomDefinition): string => `${group}/${names.plural}`;

/** In a real cluster's layout two built-in kinds lie below their group. No group starts with an underscore. */
const kubernetesPath = (path: string): string => (builtInPaths.has(path) ? `_${path}` : path);

const builtInPaths: ReadonlySet<string> = new Set([
  'apiextensions.k8s.io/customresourcedefinitions',
  'apiregistration.k8s.io/apiservices',
]);

/**
 * What lies in the store may be of another version, written under an older schema, or not by this server. It is repaired
 * by the version it says, then cut to the one that is asked for, unless a webhook converts it; caches do it once for each
 * object, and anew when the definition changes. What is written in another version keeps what the storage version knows.
 */
function storageOf(
  definition: CustomDefinition,
  version: CustomVersion,
  storage: CustomVersion,
  { schema, types }: { readonly schema: SchemaName; readonly types: TypeRegistry },
): StorageRow {
  const path = customPath(definition);
  const { group, acceptedNames, typeKind } = definition;
  const keepsVersion = definition.conversion !== undefined;
  const repair = (object: KubeObject, instead?: InsteadOfCopies): boolean => {
    // Whoever wrote it may have left it out.
    const { version: writtenIn } = parseApiVersion(text(object, 'apiVersion'));
    const written = customSchemaName(group, writtenIn, typeKind);
    const isKnown = written !== schema && types.has(written);
    // What is cut to another version has to be there.
    const isRepaired = isKnown
      ? repairStored(object, written, types)
      : repairStored(object, schema, types, instead);
    if (isKnown && keepsVersion) return isRepaired;
    if (isKnown) prune(object, typeOf(schema, types));
    object.apiVersion = apiVersionOf(group, version.name);
    return isRepaired || written !== schema;
  };
  const fromStored = (object: KubeObject, instead?: InsteadOfCopies): KubeObject => {
    repair(object, instead);
    return object;
  };
  const toStored = (object: KubeObject): KubeObject => {
    const stored = cloneJson(object);
    prune(stored, typeOf(customSchemaName(group, storage.name, typeKind), types));
    return stored;
  };
  const trim = (object: KubeObject): void => {
    prune(object, typeOf(schema, types), { keepsNulls: true });
  };
  return {
    path,
    kubernetesPath: kubernetesPath(path),
    apiVersion: apiVersionOf(group, storage.name),
    kind: acceptedNames.kind,
    addedBytes: () => addedBytesOf(typeOf(schema, types)),
    completesNew:
      version.hasStatus && version.schema?.properties?.['status']?.default !== undefined,
    ...(definition.versions.length > 1 && { trim }),
    ...(version === storage ? { repair, keepsVersion } : { conversion: { fromStored, toStored } }),
  };
}

function subresourcesOf(
  { group, acceptedNames }: CustomDefinition,
  { name: version, hasStatus, scale }: CustomVersion,
  schema: SchemaName,
): Readonly<Record<string, Subresource>> {
  const views: readonly Verb[] = ['get', 'patch', 'update'];
  const own = { group, version, kind: acceptedNames.kind };
  return {
    ...(hasStatus ? { status: { name: 'status', kind: own, verbs: views, schema } } : {}),
    ...(scale === undefined
      ? {}
      : {
          scale: {
            name: 'scale',
            kind: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
            verbs: views,
            schema: 'io.k8s.api.autoscaling.v1.Scale',
          },
        }),
  };
}

function deprecationWarning(
  { group, names, versions }: CustomDefinition,
  version: CustomVersion,
): string | undefined {
  if (!version.isDeprecated) return undefined;
  if (version.deprecationWarning !== undefined) return version.deprecationWarning;
  const head = `${group}/${version.name} ${names.kind} is deprecated`;
  const [better] = versions
    .filter(({ isServed, isDeprecated }) => isServed && !isDeprecated)
    .map(({ name }) => name)
    .filter((name) => compareVersions(name, version.name) < 0)
    .sort(compareVersions);
  return better === undefined ? head : `${head}; use ${group}/${better} ${names.kind}`;
}
