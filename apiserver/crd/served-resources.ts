// Builds the resource descriptors and schemas for the versions of a CRD. All versions share one
// storage path and are written in the storage version. On read, each version prunes and defaults by
// its own schema.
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
  /** One descriptor per served version. */
  readonly rows: readonly Resource[];
  /**
   * The descriptor of the storage version, even if it is not served. Controllers use it to find the
   * custom resources.
   */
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

/** The server dependencies that the descriptors use while they are served. */
export interface CustomGround {
  /** The registry to which the caller adds the returned `types`. */
  readonly types: TypeRegistry;
  readonly definition: () => DefinitionState | undefined;
  readonly convertByWebhook: ConvertByWebhook;
}

export function customResources(definition: CustomDefinition, ground: CustomGround): CustomRows {
  const storage = definition.versions.find(({ isStorage }) => isStorage);
  if (storage === undefined) return { rows: [], stored: undefined, types: new Map() };
  const around = {
    ...ground,
    // Safe because this is called only after all descriptors have been built.
    stored: (): Resource => stored as Resource,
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
 * Like `buildCrdResources`, but never calls a conversion webhook. A CRD that has one is served in
 * its storage version only, and each object keeps the version in which it was stored.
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
    // Taken from the spec, not from acceptedNames. The plural is part of the CRD's name, so it is
    // unique even if a client edits the status.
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

/**
 * Returns the webhook converter, if any. The storage version needs one too, because objects written
 * under an earlier storage version may still be in the store.
 */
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

/**
 * A CRD group contains a dot and no built-in path in frontdesk's key layout does, so they cannot
 * collide.
 */
const customPath = ({ group, names }: CustomDefinition): string => `${group}/${names.plural}`;

/**
 * In kube-apiserver's key layout, two built-in kinds are stored under their group. A colliding path
 * gets an underscore prefix, which no group can start with.
 */
const kubernetesPath = (path: string): string => (builtInPaths.has(path) ? `_${path}` : path);

const builtInPaths: ReadonlySet<string> = new Set([
  'apiextensions.k8s.io/customresourcedefinitions',
  'apiregistration.k8s.io/apiservices',
]);

/**
 * Describes how a version is stored. A stored object may be in another version, predate the current
 * schema, or come from another server. On read it is pruned and defaulted by its own version's
 * schema, then pruned to the requested version unless a webhook converts it. Watch caches do this
 * once per object, and again when the CRD changes. On write, an object is pruned to the storage
 * version's schema.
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
    // The writer may have omitted apiVersion.
    const { version: writtenIn } = parseApiVersion(text(object, 'apiVersion'));
    const written = customSchemaName(group, writtenIn, typeKind);
    const isKnown = written !== schema && types.has(written);
    // Defaults must be real copies if the object is then pruned to another version.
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
