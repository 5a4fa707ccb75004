// Reads the discovery and OpenAPI documents of an extension API server. Only well-formed parts are
// kept, because they are merged into documents that every client parses.
import { ownValue } from '../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import type {
  SwaggerOperation,
  SwaggerParameter,
} from '../../apiserver/http/openapi/swagger-document.ts';
import type { SwaggerPart } from '../../apiserver/http/proxy/aggregated-documents.ts';
import type { GroupVersion } from '../../apiserver/kinds/apiregistration/local-api-services.ts';
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../apiserver/apimachinery/field-accessors.ts';

/** @throws Error if the text is not a JSON object. */
export function parseObject(text: string): JsonObject {
  // Safe because JSON.parse returns JSON.
  const value = JSON.parse(text) as Json;
  if (!isJsonObject(value)) throw new Error('the response is not a JSON object');
  return value;
}

/**
 * Converts an APIResourceList to APIResourceDiscovery entries.
 * @throws Error if it is something else.
 */
export function readResources(list: JsonObject, served: GroupVersion): JsonObject[] {
  if (!Array.isArray(list['resources'] ?? []) || (list['kind'] ?? listKind) !== listKind)
    throw new Error(`the response is not an ${listKind}`);
  const entries = new Map<string, JsonObject>();
  const listed = getObjects(list, 'resources').map((item) => {
    const [resource = '', ...subresourceSegments] = getString(item, 'name').split('/');
    const responseKind = {
      group: getString(item, 'group') || served.group,
      version: getString(item, 'version') || served.version,
      kind: getString(item, 'kind'),
    };
    const scope = getBool(item, 'namespaced') ? 'Namespaced' : 'Cluster';
    const verbs = [...getStrings(item, 'verbs')];
    return {
      item,
      resource,
      subresource: subresourceSegments.join('/'),
      responseKind,
      scope,
      verbs,
    };
  });
  for (const { item, resource, subresource, responseKind, scope, verbs } of listed) {
    if (resource === '' || subresource !== '') continue;
    const singularResource = getString(item, 'singularName');
    const entry: JsonObject = { resource, responseKind, scope, singularResource, verbs };
    for (const name of ['shortNames', 'categories'])
      if (getStrings(item, name).length > 0) entry[name] = [...getStrings(item, name)];
    entries.set(resource, entry);
  }
  for (const { resource, subresource, responseKind, scope, verbs } of listed) {
    if (resource === '' || subresource === '') continue;
    // A metrics adapter lists `pods/requests` without `pods`. Clients skip a parent without a kind.
    const noKind = { group: '', version: '', kind: '' };
    const placeholder = { resource, responseKind: noKind, scope, singularResource: '', verbs: [] };
    const parent: JsonObject = entries.get(resource) ?? placeholder;
    const siblings = parent['subresources'];
    const entry = { subresource, responseKind, verbs };
    if (Array.isArray(siblings)) siblings.push(entry);
    else parent['subresources'] = [entry];
    entries.set(resource, parent);
  }
  return [...entries.values()];
}

const listKind = 'APIResourceList';

/** Returns the URL of the group version's document, given the index at /openapi/v3. */
export function readOpenApiV3Url(index: JsonObject, path: string): string | undefined {
  const url = getString(index, 'paths', path.slice(1), 'serverRelativeURL');
  if (url === '') return undefined;
  const [query = ''] = /\?hash=\w+$/.exec(url) ?? [];
  return `/openapi/v3${path}${query}`;
}

const methods = ['get', 'put', 'post', 'delete', 'options', 'head', 'patch'];
const kindKeyword = 'x-kubernetes-group-version-kind';

/**
 * Returns the resource operations below `root`, and the definitions that they need.
 * @throws Error if a reference has no target, for which kubectl would reject the merged document.
 */
export function readSwagger(document: JsonObject, root: string): SwaggerPart {
  const paths = new Map(
    Object.entries(getObject(document, 'paths') ?? {}).flatMap(([path, item]) => {
      if (!path.startsWith(`${root}/`) || !isJsonObject(item)) return [];
      const operations = methods.flatMap((method) => {
        const operation = getObject(item, method);
        return operation?.[kindKeyword]
          ? [[method, readOperation(operation, document)] as const]
          : [];
      });
      const parameters = readParameters(item, document);
      return operations.length === 0
        ? []
        : [[path, { ...Object.fromEntries(operations), parameters }] as const];
    }),
  );
  const definitions = new Map<string, JsonObject>();
  const pending: unknown[] = [...paths.values()];
  // The loop also visits the definitions that it appends, and so follows references transitively.
  for (const node of pending)
    for (const [, ref = ''] of JSON.stringify(node).matchAll(/"\$ref":"([^"]*)"/g)) {
      const name = ref.replace(/^#\/definitions\//, '');
      if (definitions.has(name)) continue;
      const definition = ownValue(getObject(document, 'definitions') ?? {}, name);
      if (!isJsonObject(definition)) throw new Error(`${ref} is not defined`);
      definitions.set(name, definition);
      pending.push(definition);
    }
  return { paths, definitions };
}

function schemaOf(parent: JsonObject): { schema?: JsonObject } {
  const schema = getObject(parent, 'schema');
  return schema === undefined ? {} : { schema };
}

const readOperation = (operation: JsonObject, document: JsonObject): SwaggerOperation => ({
  description: getString(operation, 'description'),
  consumes: getStrings(operation, 'consumes'),
  produces: getStrings(operation, 'produces'),
  tags: getStrings(operation, 'tags'),
  operationId: getString(operation, 'operationId'),
  parameters: readParameters(operation, document),
  responses: Object.fromEntries(
    Object.entries(getObject(operation, 'responses') ?? {}).flatMap(([code, response]) =>
      isJsonObject(response)
        ? [[code, { description: getString(response, 'description'), ...schemaOf(response) }]]
        : [],
    ),
  ),
  'x-kubernetes-action': getString(operation, 'x-kubernetes-action'),
  [kindKeyword]: getObject(operation, kindKeyword) ?? {},
});

/** Shared parameters are copied, because the merged document has no section for them. */
const readParameters = (parent: JsonObject, document: JsonObject): SwaggerParameter[] =>
  getObjects(parent, 'parameters').flatMap((item): SwaggerParameter[] => {
    const sharedName = getString(item, '$ref').replace('#/parameters/', '');
    const parameter = getObject(document, 'parameters', sharedName) ?? item;
    const location = parameter['in'];
    if (location !== 'path' && location !== 'query' && location !== 'body') return [];
    const type = { type: getString(parameter, 'type'), uniqueItems: true };
    return [
      {
        name: getString(parameter, 'name'),
        in: location,
        description: getString(parameter, 'description'),
        ...(getBool(parameter, 'required') && { required: true }),
        ...(location === 'body' ? schemaOf(parameter) : type),
      },
    ];
  });
