// Serves reads of custom resources that use a conversion webhook. The read runs in the storage
// version and the response is converted. Each converted object is cached for all clients.
import { decodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { WatchSink } from '../../storage/index.ts';
import { ApiError, tooManyRequests } from '../../apimachinery/api-error.ts';
import { parseTrustedJson } from '../../apimachinery/json/json.ts';
import { apiVersionOf, type KubeObject } from '../../apimachinery/kube-object.ts';
import type { Converter, Resource } from '../../kinds/resource.ts';
import { fieldsAfterConversion, type ConvertedFields } from './field-selectors.ts';
import { ConvertingSink, type Convert, type Converted } from './convert-watch.ts';
import {
  withRequestChanges,
  type Rest,
  type RestRequest,
  type RestReply,
} from '../rest-request.ts';
import { yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';
import type { RestDeps } from '../rest-deps.ts';

/** Pending and completed conversions, keyed by the object's bytes in the storage version. */
const conversions = new WeakMap<Resource, WeakMap<Uint8Array, Promise<Uint8Array>>>();

export async function handleConvertedRead(
  deps: RestDeps,
  handler: Rest,
  request: RestRequest,
  converter: Converter,
): Promise<RestReply> {
  const { resource } = request;
  const convert: Convert = (entries) => convertAll(deps, resource, converter, entries);
  const { query, selects } = fieldsAfterConversion(resource, request.query);
  const storedRequest = {
    resource: converter.stored,
    subresource: undefined,
    query,
    isAsStored: true,
  };
  const reply = await handler.handle(withRequestChanges(request, storedRequest));
  switch (reply.type) {
    case 'object': {
      const [entry = reply.entry] = (await convert([reply.entry])) ?? [];
      return { ...reply, entry };
    }
    case 'list': {
      const entries = await convertList(request, reply.page.entries, convert, selects);
      if (selects === undefined) return { ...reply, page: { ...reply.page, entries } };
      // Omit remainingItemCount, because the number of remaining matches is unknown.
      const { revision, continueToken } = reply.page;
      const rest = continueToken === undefined ? {} : { continueToken };
      return { ...reply, page: { revision, entries, ...rest } };
    }
    case 'watch': {
      await ensureConvertible(handler, request, converter, convert);
      const { codec } = deps.storage.for(resource);
      const convertAndTrack: Convert = (entries) => {
        const converting = convert(entries);
        converting?.catch(() => convertibleNamespaces.delete(resource));
        return converting;
      };
      const conversion = { codec, convert: convertAndTrack, selects };
      return {
        ...reply,
        start: (sink: WatchSink) => reply.start(new ConvertingSink(sink, conversion)),
      };
    }
    default:
      return reply;
  }
}

/** The namespaces ('' for all) whose objects all converted. Cleared when a conversion fails. */
const convertibleNamespaces = new WeakMap<Resource, Set<string>>();
const maxNamespaces = 1000;

/** Rejects a watch up front, with the reason, if its first event would fail to convert. */
async function ensureConvertible(
  handler: Rest,
  request: RestRequest,
  { stored }: Converter,
  convert: Convert,
): Promise<void> {
  const { resource, namespace = '' } = request;
  const known = convertibleNamespaces.get(resource);
  if (known?.has('') === true || known?.has(namespace) === true) return;
  const query = new URLSearchParams({ resourceVersion: '0' });
  const all = { verb: 'list', resource: stored, subresource: undefined, name: undefined } as const;
  const reply = await handler.handle(
    withRequestChanges(request, { ...all, query, isAsStored: true }),
  );
  if (reply.type !== 'list') return;
  try {
    await convertList(request, reply.page.entries, convert, undefined);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const what = `${apiVersionOf(resource.group, resource.version)}, Kind=${resource.kind}`;
    const why = `storage is (re)initializing: failed to list ${what}: ${error.message}`;
    throw tooManyRequests(why, 1);
  }
  const namespaces = known === undefined || known.size >= maxNamespaces ? [] : known;
  convertibleNamespaces.set(resource, new Set([...namespaces, namespace]));
}

/** Lists are converted in batches that take one or two event-loop iterations each. */
const maxBatchObjects = 500;
const maxBatchBytes = 512 * 1024;

function* toBatches(entries: readonly Converted[]): Generator<readonly Converted[]> {
  let batch: Converted[] = [];
  let size = 0;
  for (const entry of entries) {
    batch.push(entry);
    size += entry.bytes.length;
    if (batch.length < maxBatchObjects && size < maxBatchBytes) continue;
    yield batch;
    batch = [];
    size = 0;
  }
  yield batch;
}

/** Converts the entries and returns those that match the selector. */
async function convertList(
  { signal }: RestRequest,
  entries: readonly Converted[],
  convert: Convert,
  selects: ConvertedFields['selects'],
): Promise<readonly Converted[]> {
  const result: Converted[] = [];
  let batchCount = 0;
  for (const batch of toBatches(entries)) {
    if (batchCount++ > 0) await yieldToEventLoop();
    signal.throwIfAborted();
    const converted = (await convert(batch)) ?? batch;
    for (const entry of converted) if (selects?.(entry) !== false) result.push(entry);
  }
  return result;
}

function convertAll(
  deps: RestDeps,
  resource: Resource,
  converter: Converter,
  entries: readonly Converted[],
): ReturnType<Convert> {
  const { codec } = deps.storage.for(resource);
  const isStored = converter.stored === resource;
  const needsNoConversion = (bytes: Uint8Array): boolean => isStored && codec.isServedForm(bytes);
  const all = entries.map(({ bytes }) => bytes);
  if (all.every(needsNoConversion)) return undefined;
  const cached = conversions.get(resource) ?? new WeakMap<Uint8Array, Promise<Uint8Array>>();
  conversions.set(resource, cached);
  const missing = all.filter((bytes) => !needsNoConversion(bytes) && !cached.has(bytes));
  if (missing.length > 0) {
    // Safe because the bytes are serialized objects.
    const objects = missing.map((bytes) => parseTrustedJson(decodeUtf8(bytes)) as KubeObject);
    const pending = converter.convert(objects, apiVersionOf(resource.group, resource.version));
    for (const [index, bytes] of missing.entries()) {
      const result = pending.then((converted) => {
        // Safe because the converter returns one object per input.
        const object = converted[index] as KubeObject;
        return codec.print(object, Number(object.metadata.resourceVersion));
      });
      cached.set(bytes, result);
      result.catch(() => cached.delete(bytes));
    }
  }
  return Promise.all(all.map(async (bytes) => ({ bytes: (await cached.get(bytes)) ?? bytes })));
}
