// GET of one object: the cache's finished bytes, once the cache is fresh enough.
import { notFound } from '../../apimachinery/api-error.js';
import { apiVersionOf, type KubeObject } from '../../apimachinery/kube-object.js';
import { askerOf } from '../../apimachinery/user-info.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import { largeBytes, laterTurn, shareTurn } from '../../../runtime/scheduler/yield.js';
import type { ReadVersion } from '../../storage/cache/read-version.js';
import { listParameters, parseResourceVersion } from '../query-options.js';
import { callWith, type RestCall, type RestReply } from '../rest-request.js';
import { cacheOf, pathOf, type RestDeps } from '../rest-deps.js';

export async function get(rest: RestDeps, call: RestCall): Promise<RestReply> {
  return { type: 'object', code: 200, entry: await findEntry(rest, call) };
}

/** 404 when it is not there. */
export async function findEntry(rest: RestDeps, call: RestCall): Promise<StoredEntry> {
  const { resource, namespace, name = '', query } = call;
  const cache = cacheOf(rest, resource);
  const entry = await cache.get(pathOf(resource, namespace, name), versionOf(query));
  if (entry === undefined) throw notFound(resource, name);
  return entry;
}

/** The same as an object that nobody may change, in the version that was asked for. */
export async function findObject(rest: RestDeps, call: RestCall): Promise<KubeObject> {
  const { resource } = call;
  const { converter } = resource;
  const asStored = converter === undefined ? call : callWith(call, { resource: converter.stored });
  const entry = await findEntry(rest, asStored);
  const { sizeBytes } = entry;
  // Forty who ask for the scale of a large object at once would hold up others for a second.
  await (sizeBytes > largeBytes ? laterTurn(sizeBytes) : shareTurn(sizeBytes));
  if (converter === undefined) return entry.read();
  const stored = entry.parse();
  const [object = stored] = await converter.convert(
    [stored],
    apiVersionOf(resource.group, resource.version),
    { whom: askerOf(call.user) },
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
