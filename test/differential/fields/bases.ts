// A base is a valid object with its path and schema on a server.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { loadAll } from 'js-yaml';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { until } from '../../support/until.ts';
import { baseObjects, podSpec } from './base-objects.ts';
import { linkSchemas } from './schema.ts';

const objectsDir = new URL('objects/', import.meta.url);

/** The API server's own controllers give these kinds a condition soon after their creation. */
const kindsWithConditions = ['CustomResourceDefinition', 'APIService', 'FlowSchema'];

function bodyOf({ code, text, json }) {
  assert(code < 300, text);
  return json;
}

function merge(target, patch) {
  if (!isJsonObject(target) || !isJsonObject(patch)) return patch;
  const merged = Object.entries(patch).map(([key, value]) => [key, merge(target[key], value)]);
  return { ...target, ...Object.fromEntries(merged) };
}

async function* discoverResources(api) {
  const { paths } = bodyOf(await api.get('/openapi/v3'));
  for (const root of Object.keys(paths).sort()) {
    if (!/^(api|apis\/[^/]+)\/v\d+$/.test(root) || root.includes('example.com')) continue;
    const schemas = linkSchemas(bodyOf(await api.get(`/openapi/v3/${root}`)).components.schemas);
    const schemaOf = (kind) => schemas.find(({ typeName }) => typeName === kind);
    const { resources, groupVersion: apiVersion } = bodyOf(await api.get(`/${root}`));
    for (const { name, kind, verbs, namespaced } of resources) {
      if (name.includes('/') || !verbs.includes('create')) continue;
      const has = (subresource) =>
        resources.some((other) => other.name === `${name}/${subresource}`);
      yield {
        apiVersion,
        kind,
        schema: schemaOf(kind),
        scaleSchema: has('scale') ? schemaOf('Scale') : undefined,
        subresources: ['status', 'resize', 'ephemeralcontainers'].filter(has),
        isUpdatable: verbs.includes('update'),
        pathIn: (namespace) => `/${root}/${namespaced ? `namespaces/${namespace}/` : ''}${name}`,
      };
    }
  }
}

function minimalBase(resource, label) {
  const { apiVersion, kind } = resource;
  const namespace = `diff-${label.toLowerCase().replace(/\W/g, '-')}`;
  const text = JSON.stringify(baseObjects[label]).replaceAll('$NAMESPACE', namespace);
  const { stored, status, ...fields } = JSON.parse(text);
  const metadata = kind.endsWith('Review') ? {} : { name: 'new' };
  const object = { apiVersion, kind, metadata, ...fields };
  const toStore = merge(object, { metadata: { name: 'old' }, ...stored });
  const path = resource.pathIn(namespace);
  const storedPath = `${path}/${toStore.metadata.name}`;
  return { ...resource, label, namespace, path, object, toStore, storedPath, status };
}

/** An object with many fields is never stored, because it could affect the other cases. */
const fullBase = (resource, object, index) => ({
  ...resource,
  label: `${object.kind}/full-${index}`,
  namespace: 'default',
  path: resource.pathIn('default'),
  object,
  isFull: true,
  isUpdatable: false,
});

/** Pairs each kind that the server can create with its base objects. `api` is an ApiClient. */
export async function discoverBases(api) {
  const fullObjects = readdirSync(objectsDir)
    .sort()
    .flatMap((file) => loadAll(readFileSync(new URL(file, objectsDir), 'utf8')));
  const bases = [];
  for await (const resource of discoverResources(api)) {
    const { apiVersion, kind } = resource;
    const labels = Object.keys(baseObjects).filter(
      (label) => label.split('/')[0] === kind || label === `${kind}@${apiVersion}`,
    );
    assert(labels.length > 0, `base-objects.ts has no ${kind} of ${apiVersion}`);
    const objects = fullObjects.filter(
      (full) => full.kind === kind && full.apiVersion === apiVersion,
    );
    bases.push(...labels.map((label) => minimalBase(resource, label)));
    bases.push(...objects.map((object, index) => fullBase(resource, object, index)));
  }
  return bases;
}

/** Creates what the creates of a base need: its namespace and the default ServiceAccount. */
export async function prepareNamespace(api, { namespace, kind }) {
  const ensure = async (path, name, fields) => {
    const response = await api.post(path, { metadata: { name }, ...fields });
    if (response.code !== 409) bodyOf(response);
  };
  await ensure('/api/v1/namespaces', namespace);
  await ensure(`/api/v1/namespaces/${namespace}/serviceaccounts`, 'default');
  if (kind === 'Binding')
    await ensure(`/api/v1/namespaces/${namespace}/pods`, 'new', { spec: podSpec });
}

/** Stores the object that the updates of a base change, and returns it with its Scale. */
export async function storeBase(api, { kind, storedPath, toStore, status, scaleSchema }) {
  const read = async (suffix = '') => bodyOf(await api.get(storedPath + suffix));
  bodyOf(await api.patch(`${storedPath}?fieldManager=owner`, 'apply', toStore));
  if (status)
    bodyOf(await api.patch(`${storedPath}/status?fieldManager=status`, 'merge', { status }));
  if (kindsWithConditions.includes(kind))
    await until(async () => {
      const conditions = (await read()).status?.conditions ?? [];
      return conditions.length > 0 && conditions.every(({ reason }) => reason !== 'Installing');
    });
  return { object: await read(), scale: scaleSchema && (await read('/scale')) };
}
