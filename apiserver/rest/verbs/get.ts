// Serves GET for one object from the watch cache, once the cache is fresh enough.
import { notFound } from '../../apimachinery/api-error.ts';
import { apiVersionOf, type KubeObject } from '../../apimachinery/kube-object.ts';
import { fairnessKey } from '../../apimachinery/user-info.ts';
import type { ReadVersion, StoredEntry } from '../../storage/index.ts';
import {
  largeObjectBytes,
  yieldToEventLoop,
  yieldIfOverBudget,
} from '../../../runtime/scheduler/yield.ts';
import { listParameters, parseResourceVersion } from '../query-options.ts';
import { withRequestChanges, type RestRequest, type RestReply } from '../rest-request.ts';
import type { RestDeps } from '../rest-deps.ts';

export async function get(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  return { type: 'object', code: 200, entry: await findEntry(deps, request) };
}

/** Throws 404 if the object does not exist. */
export async function findEntry(deps: RestDeps, request: RestRequest): Promise<StoredEntry> {
  const { resource, namespace, name = '', query } = request;
  const entry = await deps.storage.for(resource).get(namespace, name, versionOf(query));
  if (entry === undefined) throw notFound(resource, name);
  return entry;
}

/** Returns the object in the requested version. The caller must not mutate it. */
export async function findObject(deps: RestDeps, request: RestRequest): Promise<KubeObject> {
  const { resource } = request;
  const { converter } = resource;
  const asStored =
    converter === undefined ? request : withRequestChanges(request, { resource: converter.stored });
  const entry = await findEntry(deps, asStored);
  const { sizeBytes } = entry;
  // Yield first: 40 concurrent /scale reads of a large object would block the loop for a second.
  await (sizeBytes > largeObjectBytes ? yieldToEventLoop() : yieldIfOverBudget(sizeBytes));
  if (converter === undefined) return entry.read();
  const stored = entry.parse();
  const [object = stored] = await converter.convert(
    [stored],
    apiVersionOf(resource.group, resource.version),
    { fairnessKey: fairnessKey(request.user) },
  );
  return object;
}

const fresh: ReadVersion = { type: 'fresh' };

function versionOf(query: URLSearchParams): ReadVersion {
  const text = query.size === 0 ? '' : listParameters(query, false).resourceVersion;
  if (text === '') return fresh;
  return text === '0'
    ? { type: 'any' }
    : { type: 'at-least', revision: parseResourceVersion(text) };
}
