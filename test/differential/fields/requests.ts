// Turns a case into a dry-run request.
import { isDeepStrictEqual } from 'node:util';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { siblingRules } from './base-objects.ts';
import { clone, duplicateItem, minimalValue, removeField } from './values.ts';

/** Creates the field at the end of the steps and what it needs, and returns its parent. */
function prepareField(object, steps) {
  const path = steps.map(({ key }) => key);
  let parent = object;
  for (const step of steps) {
    for (const [pattern, siblings] of siblingRules)
      if (step.key === step.field && pattern.test(step.id))
        Object.assign(parent, structuredClone(siblings(step.field, path, parent)));
    parent[step.key] ??= minimalValue(step.schema, step.field);
    if (step !== steps.at(-1)) parent = parent[step.key];
  }
  return parent;
}

function withChanges(object, changes) {
  const copy = clone(object);
  for (const { steps, value } of changes) {
    const parent = prepareField(copy, steps);
    const { key } = steps.at(-1);
    if (value === duplicateItem) parent[key].push(...parent[key].slice(0, 1));
    else parent[key] = value === removeField ? undefined : clone(value);
  }
  return clone(copy);
}

const changedKeys = (from, to) =>
  Object.keys({ ...from, ...to })
    .sort()
    .filter((key) => !isDeepStrictEqual(from[key], to[key]));

function mergePatch(from, to) {
  if (!isJsonObject(from) || !isJsonObject(to) || '$patch' in to) return to ?? null;
  return Object.fromEntries(
    changedKeys(from, to).map((key) => [key, mergePatch(from[key], to[key])]),
  );
}

function jsonPatch(from, to, path = '') {
  if (to === undefined) return [{ op: 'remove', path }];
  if (from === undefined) return [{ op: 'add', path, value: to }];
  const isSameShape = Array.isArray(to)
    ? Array.isArray(from) && from.length <= to.length
    : isJsonObject(from) && isJsonObject(to);
  if (!isSameShape) return [{ op: 'replace', path, value: to }];
  return changedKeys(from, to).flatMap((key) =>
    jsonPatch(from[key], to[key], `${path}/${key.replaceAll('/', '~1')}`),
  );
}

/** Returns `{ type, path, body }`. `stored` is the result of storeBase, which a create lacks. */
export function requestFor({ base, verb, subresource, changes }, stored) {
  const manager = verb === 'apply' ? 'owner' : 'other';
  const force = verb === 'apply-with-force' ? '&force=true' : '';
  const query = `?dryRun=All&fieldManager=${manager}${force}`;
  if (verb === 'create')
    return { type: verb, path: base.path + query, body: withChanges(base.object, changes) };
  if (verb === 'apply-new') {
    const path = `${base.path}/${base.object.metadata.name}${query}`;
    return { type: 'apply', path, body: withChanges(base.object, changes) };
  }
  const path = base.storedPath + (subresource ? `/${subresource}` : '') + query;
  if (verb.startsWith('apply'))
    return { type: 'apply', path, body: withChanges(base.toStore, changes) };

  const current = subresource === 'scale' ? stored.scale : stored.object;
  const from = { ...current, metadata: { ...current.metadata, managedFields: undefined } };
  const to = withChanges(from, changes);
  if (verb === 'update') return { type: verb, path, body: to };
  return { type: verb, path, body: verb === 'json' ? jsonPatch(from, to) : mergePatch(from, to) };
}

export function send(api, { type, path, body }) {
  if (type === 'create') return api.post(path, body);
  return type === 'update' ? api.put(path, body) : api.patch(path, type, body);
}
