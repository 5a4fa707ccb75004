// Runs one admission plugin without a server, so that a table can try each of its conditions.
import assert from 'node:assert/strict';
import { AdmissionChain } from '../../../../apiserver/admission/chain.ts';
import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.ts';
import { ResourceRegistry } from '../../../../apiserver/kinds/resource-registry.ts';
import { kindsOver } from '../../../support/objects/kinds.ts';
import { userOf } from '../../auth/attributes.ts';

export const builtInRegistry = new ResourceRegistry(builtInResources(kindsOver('10.0.0.0/24')));

/** Returns the lookups of a plugin for objects by `PLURAL/[NAMESPACE/]NAME`. */
export function lookupsOf(objects) {
  const entries = Object.keys(objects).map((key) => {
    const read = () => structuredClone({ metadata: {}, ...objects[key] });
    const { metadata, status } = read();
    const fields = { 'status.phase': status?.phase };
    return {
      key,
      read,
      parse: read,
      metadata,
      labels: metadata.labels ?? {},
      field: (path) => fields[path] ?? '',
      sizeBytes: 1,
    };
  });
  function keyOf({ group, version, plural }, path) {
    assert(builtInRegistry.find(group, version, plural), `${plural} are served`);
    return `${plural}/${path}`;
  }
  function listObjects(resource, namespace) {
    const prefix = keyOf(resource, namespace === undefined ? '' : `${namespace}/`);
    return { entries: entries.filter(({ key }) => key.startsWith(prefix)), unchanged: { prefix } };
  }
  const getEntry = (resource, path) => entries.find(({ key }) => key === keyOf(resource, path));
  return { getEntry, listObjects };
}

/** Returns an authorizer that allows only these `VERB PLURAL.GROUP[/SUBRESOURCE] [NAMESPACE/]NAME`. */
export const permitting = (...permissions) => ({
  authorize({ verb, path, resource: { group, version, plural, subresource, namespace, name } }) {
    assert(path === '' && version, 'a check of a resource has a version and no path');
    const resource = `${plural}${group && `.${group}`}${subresource && `/${subresource}`}`;
    const allowed = permissions.includes(
      `${verb} ${resource} ${namespace && `${namespace}/`}${name}`,
    );
    return { allowed, reason: '' };
  },
});

/** A webhook can undo a mutation, so the validation must hold without it. */
export const withoutMutation = (plugin) => ({ ...plugin, mutate: undefined });

/** @param line `OPERATION PLURAL[.GROUP][/SUBRESOURCE]` */
export function requestOf(line, fields = {}) {
  const [operation, qualified, subresource] = line.split(/[ /]/);
  const [plural, ...parts] = qualified.split('.');
  const group = parts.join('.');
  const custom = { group, version: 'v1', plural, kind: plural, scope: 'Namespaced' };
  for (const object of [fields.object, fields.oldObject]) if (object) object.metadata ??= {};
  return {
    operation,
    resource: builtInRegistry.find(group, 'v1', plural) ?? custom,
    subresource,
    namespace: 'shop',
    name: 'a',
    user: userOf('anna'),
    isDryRun: false,
    options: () => null,
    preconditions: [],
    signal: new AbortController().signal,
    warn: () => undefined,
    ...fields,
  };
}

/**
 * Runs both phases, which change `fields.object` in place. The `verdict` is `admitted`, or the
 * denial without the object's name. `inputs` are the keys that must not change before the commit.
 */
export async function runAdmission(plugins, line, fields = {}) {
  const [warnings, audit] = [[], {}];
  const request = requestOf(line, {
    warn: (text) => warnings.push(text),
    annotate: (key, value) => (audit[key] = value),
    ...fields,
  });
  const chain = new AdmissionChain([plugins].flat());
  try {
    await chain.mutate(request);
    await chain.validate(request);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const verdict = error.message.replace(/^\S+ "[^"]*" is (forbidden|invalid): /, '');
    return { verdict, error, warnings, audit };
  }
  const inputs = request.preconditions.flatMap(({ conditions }) =>
    conditions.map(({ key, prefix }) => key ?? prefix),
  );
  return { verdict: 'admitted', request, object: request.object, inputs, warnings, audit };
}

/** Resolves to the verdict on a request that is not audited. */
export const admit = async (plugins, line, fields) =>
  (await runAdmission(plugins, line, { annotate: undefined, ...fields })).verdict;
