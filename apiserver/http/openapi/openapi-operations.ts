// Describes the API's paths and operations independently of the OpenAPI version. Operation IDs and
// tags match upstream, because generated clients take their names from them.
import type { GroupVersionKind } from '../../apimachinery/kube-object.ts';
import type { Resource, SchemaName, Subresource, Verb } from '../../kinds/resource.ts';
import { capitalize } from '../../schema/field-descriptions.ts';
import { parametersNamed, queryParameters, type Parameter } from './openapi-parameters.ts';

export type Method = 'delete' | 'get' | 'head' | 'options' | 'patch' | 'post' | 'put';

export interface Operation {
  readonly method: Method;
  /** The value of `x-kubernetes-action`. */
  readonly action: string;
  readonly id: string;
  readonly tag: string;
  readonly description: string;
  readonly kind: GroupVersionKind;
  readonly parameters: readonly Parameter[];
  /** Undefined if the operation has no request body. */
  readonly body: OperationBody | undefined;
  /** The response schema, or undefined for a plain string. */
  readonly responseSchema: SchemaName | undefined;
  readonly codes: readonly number[];
}

export interface OperationBody {
  readonly schema: SchemaName;
  readonly isRequired: boolean;
  readonly mediaTypes: readonly string[];
}

export interface ApiPath {
  readonly path: string;
  /** Parameters that apply to every operation of the path. */
  readonly parameters: readonly Parameter[];
  readonly operations: readonly Operation[];
}

const meta = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const patchSchema: SchemaName = `${meta}.Patch`;
const deleteOptionsSchema: SchemaName = `${meta}.DeleteOptions`;
const statusSchema: SchemaName = `${meta}.Status`;

export const listSchema = (resource: Resource): SchemaName => `${resource.schema}List`;

export const buildApiPaths = (resource: Resource): ApiPath[] => [
  ...collectionPaths(resource),
  ...objectPaths(resource),
  ...Object.values(resource.subresources).flatMap((subresource) =>
    subresourcePaths(resource, subresource),
  ),
];

export const groupVersionPath = (group: string, version: string): string =>
  group === '' ? `/api/${version}` : `/apis/${group}/${version}`;

function collectionPaths(resource: Resource): ApiPath[] {
  const { group, version, plural, kind, verbs } = resource;
  const isNamespaced = resource.scope === 'Namespaced';
  const operations = buildOperations(resource, ['list', 'create', 'deletecollection']);
  const paths = [apiPath(collectionPath(resource), isNamespaced ? ['namespace'] : [], operations)];
  if (isNamespaced && verbs.includes('list')) {
    const id = `list${groupVersionId(resource)}${kind}ForAllNamespaces`;
    const list = { ...buildOperation(resource, 'list'), id };
    paths.push(apiPath(`${groupVersionPath(group, version)}/${plural}`, [], [list]));
  }
  return paths.filter((candidate) => candidate.operations.length > 0);
}

function objectPaths(resource: Resource): ApiPath[] {
  const operations = buildOperations(resource, ['get', 'update', 'patch', 'delete']);
  return operations.length === 0
    ? []
    : [apiPath(objectPath(resource), objectPathParameters(resource), operations)];
}

const collectionPath = ({ group, version, scope, plural }: Resource): string =>
  `${groupVersionPath(group, version)}${scope === 'Namespaced' ? '/namespaces/{namespace}' : ''}/${plural}`;

const objectPath = (resource: Resource): string => `${collectionPath(resource)}/{name}`;

const objectPathParameters = (resource: Resource): string[] =>
  resource.scope === 'Namespaced' ? ['name', 'namespace'] : ['name'];

function apiPath(
  path: string,
  pathParameters: readonly string[],
  operations: readonly Operation[],
): ApiPath {
  return { path, parameters: parametersNamed([...pathParameters, 'pretty']), operations };
}

interface VerbSpec {
  readonly method: Method;
  readonly action: string;
  /** The first word of the operation ID. */
  readonly idPrefix: string;
  readonly codes: readonly number[];
  readonly describe: (kind: string) => string;
}

type OperationVerb = Exclude<Verb, 'watch'>;

const verbSpecs: Readonly<Record<OperationVerb, VerbSpec>> = {
  list: {
    method: 'get',
    action: 'list',
    idPrefix: 'list',
    codes: [200],
    describe: (kind) => `List or watch objects of kind ${kind}.`,
  },
  create: {
    method: 'post',
    action: 'post',
    idPrefix: 'create',
    codes: [200, 201, 202],
    describe: (kind) => `Create an object of kind ${kind}.`,
  },
  deletecollection: {
    method: 'delete',
    action: 'deletecollection',
    idPrefix: 'delete',
    codes: [200],
    describe: (kind) => `Delete the objects of kind ${kind} that match the selectors.`,
  },
  get: {
    method: 'get',
    action: 'get',
    idPrefix: 'read',
    codes: [200],
    describe: (kind) => `Read one object of kind ${kind}.`,
  },
  update: {
    method: 'put',
    action: 'put',
    idPrefix: 'replace',
    codes: [200, 201],
    describe: (kind) => `Replace one object of kind ${kind}.`,
  },
  patch: {
    method: 'patch',
    action: 'patch',
    idPrefix: 'patch',
    codes: [200, 201],
    describe: (kind) => `Partially update one object of kind ${kind}.`,
  },
  delete: {
    method: 'delete',
    action: 'delete',
    idPrefix: 'delete',
    codes: [200, 202],
    describe: (kind) => `Delete one object of kind ${kind}.`,
  },
};

const buildOperations = (resource: Resource, verbs: readonly OperationVerb[]): Operation[] =>
  verbs
    .filter((verb) => resource.verbs.includes(verb))
    .map((verb) => buildOperation(resource, verb));

function buildOperation(resource: Resource, verb: OperationVerb): Operation {
  const { method, action, idPrefix, codes, describe } = verbSpecs[verb];
  const collectionPart = verb === 'deletecollection' ? 'Collection' : '';
  const { group, version, kind } = resource;
  return {
    method,
    action,
    id: `${idPrefix}${groupVersionId(resource)}${collectionPart}${scopedKind(resource)}`,
    tag: tagOf(resource),
    description: describe(kind),
    kind: { group, version, kind },
    parameters: queryParameters(action),
    body: bodyOf(verb, resource.schema, resource),
    responseSchema: responseSchemaOf(verb, resource),
    codes,
  };
}

const groupVersionId = ({ group, version }: Resource): string =>
  groupIdPart(group) + capitalize(version);

const scopedKind = ({ scope, kind }: Resource): string =>
  scope === 'Namespaced' ? `Namespaced${kind}` : kind;

const anyMediaType = ['*/*'];

/**
 * kubectl apply picks a patch type from this list. Custom resources have no merge keys, so they do
 * not support strategic merge patch.
 */
const customPatchTypes = [
  'application/json-patch+json',
  'application/merge-patch+json',
  'application/apply-patch+yaml',
];
const patchTypes = [...customPatchTypes, 'application/strategic-merge-patch+json'];

function bodyOf(verb: Verb, schema: SchemaName, resource: Resource): OperationBody | undefined {
  switch (verb) {
    case 'create':
    case 'update':
      return { schema, isRequired: true, mediaTypes: anyMediaType };
    case 'patch':
      return {
        schema: patchSchema,
        isRequired: true,
        mediaTypes: resource.isCustom === true ? customPatchTypes : patchTypes,
      };
    case 'delete':
    case 'deletecollection':
      return { schema: deleteOptionsSchema, isRequired: false, mediaTypes: anyMediaType };
    default:
      return undefined;
  }
}

function responseSchemaOf(verb: Verb, resource: Resource): SchemaName {
  if (verb === 'list') return listSchema(resource);
  if (verb === 'deletecollection') return statusSchema;
  return verb === 'delete' && resource.returnsDeletedObject !== true
    ? statusSchema
    : resource.schema;
}

function subresourcePaths(resource: Resource, subresource: Subresource): ApiPath[] {
  const path = `${objectPath(resource)}/${subresource.name}`;
  const pathParameters = objectPathParameters(resource);
  if (subresource.verbs[0] === 'connect')
    return connectPaths(resource, subresource, path, pathParameters);
  const { schema, kind } = subresource;
  const operations = subresource.verbs.flatMap((verb) => {
    if (verb === 'watch' || verb === 'connect') return [];
    const { method, action, idPrefix, codes, describe } = verbSpecs[verb];
    const result: Operation = {
      method,
      action,
      id: `${idPrefix}${groupVersionId(resource)}${scopedKind(resource)}${capitalize(subresource.name)}`,
      tag: tagOf(resource),
      description: `${describe(resource.kind).slice(0, -1)}: its ${subresource.name}.`,
      kind,
      parameters: queryParameters(action),
      body: bodyOf(verb, schema ?? resource.schema, resource),
      responseSchema: subresource.name === 'log' ? undefined : (schema ?? resource.schema),
      codes,
    };
    return [result];
  });
  return [apiPath(path, pathParameters, operations)];
}

const connectMethods = ['get', 'post'] as const;
const proxyMethods = ['get', 'put', 'post', 'delete', 'options', 'head', 'patch'] as const;

function connectPaths(
  resource: Resource,
  { name, kind }: Subresource,
  path: string,
  pathParameters: readonly string[],
): ApiPath[] {
  const methods = name === 'proxy' ? proxyMethods : connectMethods;
  const connectOperations = (suffix: string): Operation[] =>
    methods.map((method) => ({
      method,
      action: 'connect',
      id: `connect${groupVersionId(resource)}${capitalize(method)}${scopedKind(resource)}${capitalize(name)}${suffix}`,
      tag: tagOf(resource),
      description: `Connect ${method.toUpperCase()} requests to the ${name} of one ${resource.kind}.`,
      kind,
      parameters: [],
      body: undefined,
      responseSchema: undefined,
      codes: [200],
    }));
  const paths = [apiPath(path, pathParameters, connectOperations(''))];
  if (name === 'proxy')
    paths.push(
      apiPath(`${path}/{path}`, [...pathParameters, 'path'], connectOperations('WithPath')),
    );
  return paths;
}

/**
 * Formats a group for operation IDs: `rbac.authorization.k8s.io` becomes `RbacAuthorization`, and
 * '' becomes `Core`.
 */
const groupIdPart = (group: string): string =>
  group === ''
    ? 'Core'
    : group
        .replace(/\.k8s\.io$/, '')
        .split(/[.-]/)
        .map(capitalize)
        .join('');

function tagOf({ group, version }: Resource): string {
  const word = groupIdPart(group);
  return `${word.slice(0, 1).toLowerCase()}${word.slice(1)}_${version}`;
}

const codeNames: Readonly<Record<number, string>> = { 200: 'OK', 201: 'Created', 202: 'Accepted' };
export const describeCode = (code: number): string => codeNames[code] ?? '';

const mediaTypes = ['application/json', 'application/yaml'];
export const responseMediaTypes = (action: string): readonly string[] =>
  action === 'list' ? [...mediaTypes, 'application/json;stream=watch'] : mediaTypes;
