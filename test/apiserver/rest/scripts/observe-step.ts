// Sends one request of a script, and describes the whole response.
import { describeChanges } from '../../../differential/rules/histories/describe.ts';

const methods = { get: 'GET', create: 'POST', put: 'PUT', update: 'PUT', delete: 'DELETE' };
const isMap = (value) => value?.constructor === Object;

/** Overlays `changes`. As in a merge patch, null removes a field that `base` has. */
function overlay(base, changes) {
  if (!isMap(base) || !isMap(changes)) return changes;
  const result = { ...base };
  for (const [key, value] of Object.entries(changes))
    result[key] = value === null && key in base ? undefined : overlay(base[key], value);
  return result;
}

function parseStep({ resources, namespace }, line) {
  const [, isDryRun, verb, target, query] = /^(try )?(\w+) ([^?]+)\??(.*)$/.exec(line);
  const [collection, name, subresource] = target.split('/');
  const [plural, version = 'v1'] = collection.split('.');
  const { namespaced, kind } = resources[plural];
  const apiVersion = resources[plural].apiVersion.replace(/v1$/, version);
  const prefix = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  const parts = [prefix, namespaced && `namespaces/${namespace}`, plural, name, subresource];
  const type =
    subresource === 'scale'
      ? { apiVersion: 'autoscaling/v1', kind: 'Scale' }
      : { apiVersion, kind };
  return {
    verb,
    isDryRun,
    path: parts.filter(Boolean).join('/'),
    query: isDryRun ? `dryRun=All&${query}` : query,
    identity: { ...(!(verb === 'create' && subresource) && type), metadata: { name: name ?? 'a' } },
  };
}

const sortKeys = (_key, value) =>
  isMap(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
    : value;

/** kube-apiserver repeats some causes, and lists conflicts in random order. */
function withCauseSet(status) {
  const causes = status.details?.causes?.map((it) => `${it.field} (${it.reason}) ${it.message}`);
  if (causes === undefined) return status;
  return { ...status, details: { ...status.details, causes: [...new Set(causes)].sort() } };
}

/** Adds what `describeChanges` leaves out. The order of managers depends on the time. */
function withDetails(object) {
  if (object.kind === 'Status') return withCauseSet(object);
  // The keys in a custom resource's metadata are in another order than Go's.
  const order = object.apiVersion.startsWith('example.com/') ? sortKeys : undefined;
  const { managedFields = [], ...metadata } = object.metadata ?? {};
  const owners = managedFields.map(({ fieldsV1, time, ...it }) => [
    [it.manager, it.operation, it.apiVersion, it.subresource].join(' ').trim(),
    `${time ? '' : 'untimed '}${JSON.stringify(fieldsV1, order)?.replace(/\\?"|:\{\}/g, '')}`,
  ]);
  const items = object.items?.map((item) => item.metadata.name).join();
  metadata.continue &&= 'set';
  return { ...object, metadata, items, owners: Object.fromEntries(owners) };
}

export async function observeStep(context, { line, body }) {
  const { session, namespace, stored } = context;
  const { verb, isDryRun, path, query, identity } = parseStep(context, line);
  const base = verb === 'update' ? await session.setUp('GET', path) : identity;
  const sent = ['create', 'put', 'update', 'apply'].includes(verb) ? overlay(base, body) : body;
  const text = typeof sent === 'string' ? sent : JSON.stringify(sent);
  const response = await session.send({
    method: methods[verb] ?? 'PATCH',
    patchType: verb,
    path: `${path}?${query}`,
    body: text?.replaceAll('$namespace', namespace),
    headers: verb in methods ? { 'Content-Type': 'application/json' } : {},
  });
  const { code, warnings } = response;
  const object = withDetails(response.body);
  const key = `${object.kind} ${object.metadata?.name}`;
  const before = object.kind === 'Status' ? undefined : stored.get(key);
  const lines = [`code ${code}`, ...describeChanges('', before, { ...object, code: undefined })];
  if (!isDryRun) stored.set(key, object);
  if (!isDryRun && before && object.items === undefined)
    lines.push(`written ${before.metadata?.resourceVersion !== object.metadata?.resourceVersion}`);
  return [...lines, ...warnings.map((warning) => `warning: ${warning}`)].map((it) =>
    it
      .trim()
      .replaceAll(namespace, '$namespace')
      .replace(/Invalid value: \\"\{.*\}\\": /, 'Invalid value: <patched object>: ')
      .replace(/(Version in (record \(|object meta: ))\d+/, '$1N'),
  );
}
