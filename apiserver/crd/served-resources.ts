// Builds the resource descriptors and schemas for the versions of a CRD. All versions share one
// storage path and are written in the storage version. On read, each version prunes and defaults by
// its own schema.
import { goJson } from '../apimachinery/json/go-json.ts';
import { cloneJson } from '../apimachinery/json/json.ts';
import { type KubeObject, apiVersionOf, parseApiVersion } from '../apimachinery/kube-object.ts';
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import { coerceStored } from '../schema/structural/coerce-stored.ts';
import { typeOf } from '../schema/compile-type.ts';
import type { TypeRegistry } from '../schema/type-registry.ts';
import { prune } from '../schema/prune.ts';
import { compareVersions } from '../kinds/resource-registry.ts';
import type { WebhookConverter } from '../webhook-client/conversion-review.ts';
import {
  type Converter,
  type CrdState,
  type Resource,
  type SchemaName,
  type StorageDescriptor,
  type Subresource,
  type Verb,
  allVerbs,
} from '../kinds/resource.ts';
import { getString } from '../apimachinery/field-accessors.ts';
import { buildPrinterColumns, selectableFieldGetter } from './printer-columns.ts';
import type { ParsedCrd, CrdVersion } from './crd.ts';
import { customSchemaName, buildCrdVersionSchema } from './schema.ts';
import { customResourceStrategy } from './custom-resource-strategy.ts';

export interface CrdResources {
  /** One descriptor per served version. */
  readonly resources: readonly Resource[];
  /**
   * The descriptor of the storage version, even if it is not served. Controllers use it to find the
   * custom resources.
   */
  readonly stored: Resource | undefined;
  readonly types: ReadonlyMap<SchemaName, SchemaNode>;
}

/** The server dependencies that the descriptors use while they are served. */
export interface CrdResourceDeps {
  /** The registry to which the caller adds the returned `types`. */
  readonly types: TypeRegistry;
  readonly definition: () => CrdState | undefined;
  readonly convertByWebhook: WebhookConverter;
}

export function buildCrdResources(definition: ParsedCrd, deps: CrdResourceDeps): CrdResources {
  const storage = definition.versions.find(({ isStorage }) => isStorage);
  if (storage === undefined) return { resources: [], stored: undefined, types: new Map() };
  const versionDeps = {
    ...deps,
    // Safe because this is called only after all descriptors have been built.
    stored: (): Resource => stored as Resource,
    unserved: (): readonly Resource[] => unserved,
  };
  const versions = definition.versions.map((version) => ({
    version,
    type: buildCrdVersionSchema(definition, version),
    resource: buildResource(definition, version, storage, versionDeps),
  }));
  const stored = versions.find(({ version }) => version === storage)?.resource;
  const resourcesWhere = (areServed: boolean): readonly Resource[] =>
    versions
      .filter(({ version }) => version.isServed === areServed)
      .map(({ resource }) => resource);
  const unserved = resourcesWhere(false);
  return {
    resources: resourcesWhere(true),
    stored,
    types: new Map(versions.map(({ resource, type }) => [resource.schema, type])),
  };
}

/**
 * Like `buildCrdResources`, but never calls a conversion webhook. A CRD that has one is served in
 * its storage version only, and each object keeps the version in which it was stored.
 */
export function buildStoredCrdResources(
  definition: ParsedCrd,
  deps: CrdResourceDeps,
): CrdResources {
  const built = buildCrdResources(definition, deps);
  if (built.stored?.converter === undefined) return built;
  const stored = { ...built.stored };
  delete stored.converter;
  return { ...built, resources: [stored], stored };
}

function buildResource(
  definition: ParsedCrd,
  version: CrdVersion,
  storage: CrdVersion,
  deps: CrdResourceDeps &
    Required<Pick<Resource, 'unserved'>> & { readonly stored: () => Resource },
): Resource {
  const { types, definition: getCrdState, unserved } = deps;
  const { group, acceptedNames: names, scope } = definition;
  const schema = customSchemaName(group, version.name, definition.typeKind);
  const warning = deprecationWarning(definition, version);
  const converter = buildConverter(definition, deps);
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
    verbs: allVerbs,
    schema,
    storage: buildStorage(definition, version, storage, { schema, types }),
    subresources: buildSubresources(definition, version, schema),
    columns: buildPrinterColumns(version.columns),
    selectableFields: Object.fromEntries(
      version.selectableFields.map((path) => [
        path.replace(/^\./, ''),
        selectableFieldGetter(path),
      ]),
    ),
    strategy: customResourceStrategy(version),
    hasGeneration: true,
    virtual: false,
    isCustom: true,
    unserved,
    definition: getCrdState,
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
function buildConverter(
  { conversion, group, typeKind }: ParsedCrd,
  { types, stored, convertByWebhook }: CrdResourceDeps & { readonly stored: () => Resource },
): Converter | undefined {
  if (conversion === undefined) return undefined;
  return {
    get stored() {
      return stored();
    },
    client: conversion.client,
    convert: async (objects, apiVersion, { fairnessKey, keepsUnknown } = {}) => {
      const inOtherVersions = objects.filter((object) => object.apiVersion !== apiVersion);
      if (inOtherVersions.length === 0) return objects;
      const converted = await convertByWebhook(
        conversion,
        inOtherVersions,
        apiVersion,
        fairnessKey,
      );
      const { version } = parseApiVersion(apiVersion);
      const type = typeOf(customSchemaName(group, version, typeKind), types);
      if (keepsUnknown !== true) for (const object of converted) prune(object, type);
      const convertedByOriginal = new Map(
        inOtherVersions.map((object, index) => [object, converted[index] ?? object]),
      );
      return objects.map((object) => convertedByOriginal.get(object) ?? object);
    },
  };
}

/**
 * A CRD group contains a dot and no built-in path in frontdesk's key layout does, so they cannot
 * collide.
 */
const customPath = ({ group, names }: ParsedCrd): string => `${group}/${names.plural}`;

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
function buildStorage(
  definition: ParsedCrd,
  version: CrdVersion,
  storage: CrdVersion,
  { schema, types }: { readonly schema: SchemaName; readonly types: TypeRegistry },
): StorageDescriptor {
  const path = customPath(definition);
  const { group, acceptedNames, typeKind } = definition;
  // Only the webhook may change the version of an object, if the CRD has one.
  const isConvertedByWebhook = definition.conversion !== undefined;
  const pruneAndDefault = (object: KubeObject, storedBytes: number): boolean => {
    // The writer may have omitted apiVersion.
    const { version: storedVersion } = parseApiVersion(getString(object, 'apiVersion'));
    const storedSchema = customSchemaName(group, storedVersion, typeKind);
    const isOtherKnownVersion = storedSchema !== schema && types.has(storedSchema);
    const isRepaired = coerceStored(
      object,
      isOtherKnownVersion ? storedSchema : schema,
      types,
      storedBytes,
    );
    if (isOtherKnownVersion && isConvertedByWebhook) return isRepaired;
    if (isOtherKnownVersion) prune(object, typeOf(schema, types));
    object.apiVersion = apiVersionOf(group, version.name);
    return isRepaired || storedSchema !== schema;
  };
  const fromStored = (object: KubeObject, storedBytes: number): KubeObject => {
    pruneAndDefault(object, storedBytes);
    return object;
  };
  const toStored = (object: KubeObject): KubeObject => {
    const stored = cloneJson(object);
    prune(stored, typeOf(customSchemaName(group, storage.name, typeKind), types));
    return stored;
  };
  const pruneOtherVersions = (object: KubeObject): void => {
    prune(object, typeOf(schema, types), { keepsNulls: true });
  };
  return {
    path,
    kubernetesPath: kubernetesPath(path),
    apiVersion: apiVersionOf(group, storage.name),
    kind: acceptedNames.kind,
    printMember: goJson,
    hasStatusDefault:
      version.hasStatus && version.schema?.properties?.['status']?.default !== undefined,
    ...(definition.versions.length > 1 && { pruneOtherVersions }),
    ...(version === storage
      ? { pruneAndDefault, isConvertedByWebhook }
      : { conversion: { fromStored, toStored } }),
  };
}

function buildSubresources(
  { group, acceptedNames }: ParsedCrd,
  { name: version, hasStatus, scale }: CrdVersion,
  schema: SchemaName,
): Readonly<Record<string, Subresource>> {
  const subresourceVerbs: readonly Verb[] = ['get', 'patch', 'update'];
  const ownKind = { group, version, kind: acceptedNames.kind };
  return {
    ...(hasStatus && {
      status: { name: 'status', kind: ownKind, verbs: subresourceVerbs, schema },
    }),
    ...(scale && {
      scale: {
        name: 'scale',
        kind: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
        verbs: subresourceVerbs,
        schema: 'io.k8s.api.autoscaling.v1.Scale',
      },
    }),
  };
}

function deprecationWarning(
  { group, names, versions }: ParsedCrd,
  version: CrdVersion,
): string | undefined {
  if (!version.isDeprecated) return undefined;
  if (version.deprecationWarning !== undefined) return version.deprecationWarning;
  const message = `${group}/${version.name} ${names.kind} is deprecated`;
  const [replacement] = versions
    .filter(({ isServed, isDeprecated }) => isServed && !isDeprecated)
    .map(({ name }) => name)
    // A negative result means a higher priority, such as v1 over v1beta1.
    .filter((name) => compareVersions(name, version.name) < 0)
    .sort(compareVersions);
  return replacement === undefined
    ? message
    : `${message}; use ${group}/${replacement} ${names.kind}`;
}
