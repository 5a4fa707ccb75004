// Serves reads of custom resources that use a conversion webhook. The read runs in the storage
// version and the response is converted. Each converted object is cached for all clients.
import { ApiError, tooManyRequests } from '../../apimachinery/api-error.js';
import { parseOwnJson } from '../../apimachinery/json/json.js';
import { apiVersionOf, type KubeObject } from '../../apimachinery/kube-object.js';
import type { Converter, Resource } from '../../kinds/resource.js';
import { fieldsAfterConversion, type ConvertedFields } from './field-selectors.js';
import { ConvertingSink, type Convert, type Converted } from './convert-watch.js';
import { callWith, type Rest, type RestCall, type RestReply } from '../rest-request.js';
import { isGrown, keepingRoom, type KeptBytes } from '../../storage/serialization-cache.js';
import { laterTurn } from '../../../runtime/scheduler/yield.js';
import { cacheOf, type RestDeps } from '../rest-deps.js';

const decoder = new TextDecoder();

/** A pending or completed conversion. */
type Made = Promise<Uint8Array> | KeptBytes;

/** Conversions, keyed by the object's serialized bytes in the storage version. */
const known = new WeakMap<Resource, WeakMap<Uint8Array, Made>>();

const stillThere = (made: Made | undefined): Promise<Uint8Array> | Uint8Array | undefined =>
  made instanceof Promise ? made : made?.bytes;

export async function answerConverted(
  rest: RestDeps,
  handler: Rest,
  call: RestCall,
  converter: Converter,
): Promise<RestReply> {
  const { resource } = call;
  const convert: Convert = (entries) => convertAll(rest, resource, converter, entries);
  const { query, selects } = fieldsAfterConversion(resource, call.query);
  const asked = { resource: converter.stored, subresource: undefined, query, isAsStored: true };
  const reply = await handler.handle(callWith(call, asked));
  switch (reply.type) {
    case 'object': {
      const [entry = reply.entry] = (await convert([reply.entry])) ?? [];
      return { ...reply, entry };
    }
    case 'list': {
      const entries = await convertList(call, reply.page.entries, convert, selects);
      if (selects === undefined) return { ...reply, page: { ...reply.page, entries } };
      // Omit remainingItemCount, because the number of remaining matches is unknown.
      const { revision, continueToken } = reply.page;
      const rest = continueToken === undefined ? {} : { continueToken };
      return { ...reply, page: { revision, entries, ...rest } };
    }
    case 'watch': {
      await refuseUnreadable(handler, call, converter, convert);
      const { codec } = cacheOf(rest, resource).kind;
      const noticed: Convert = (entries) => {
        const converting = convert(entries);
        converting?.catch(() => readable.delete(resource));
        return converting;
      };
      const conversion = { codec, convert: noticed, selects };
      return { ...reply, start: (sink) => reply.start(new ConvertingSink(sink, conversion)) };
    }
    case 'status':
    case 'nothing':
      return reply;
  }
}

/** The namespaces ('' for all) whose objects all converted. Cleared when a conversion fails. */
const readable = new WeakMap<Resource, Set<string>>();
const namespacesMax = 1000;

/** Rejects a watch up front, with the reason, if its first event would fail to convert. */
async function refuseUnreadable(
  handler: Rest,
  call: RestCall,
  { stored }: Converter,
  convert: Convert,
): Promise<void> {
  const { resource, namespace = '' } = call;
  const known = readable.get(resource);
  if (known?.has('') === true || known?.has(namespace) === true) return;
  const query = new URLSearchParams({ resourceVersion: '0' });
  const all = { verb: 'list', resource: stored, subresource: undefined, name: undefined } as const;
  const reply = await handler.handle(callWith(call, { ...all, query, isAsStored: true }));
  if (reply.type !== 'list') return;
  try {
    await convertList(call, reply.page.entries, convert, undefined);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const what = `${apiVersionOf(resource.group, resource.version)}, Kind=${resource.kind}`;
    const why = `storage is (re)initializing: failed to list ${what}: ${error.message}`;
    throw tooManyRequests(why, 1);
  }
  const namespaces = known === undefined || known.size >= namespacesMax ? [] : known;
  readable.set(resource, new Set([...namespaces, namespace]));
}

/** Lists are converted in batches that take one or two event-loop iterations each. */
const partObjectsMax = 500;
const partBytesMax = 512 * 1024;

function* partsOf(entries: readonly Converted[]): Generator<readonly Converted[]> {
  let part: Converted[] = [];
  let size = 0;
  for (const entry of entries) {
    part.push(entry);
    size += entry.bytes.length;
    if (part.length < partObjectsMax && size < partBytesMax) continue;
    yield part;
    part = [];
    size = 0;
  }
  yield part;
}

/** Converts the entries and returns those that match the selector. */
async function convertList(
  { signal }: RestCall,
  entries: readonly Converted[],
  convert: Convert,
  selects: ConvertedFields['selects'],
): Promise<readonly Converted[]> {
  const made: Converted[] = [];
  let parts = 0;
  for (const part of partsOf(entries)) {
    if (parts++ > 0) await laterTurn();
    signal.throwIfAborted();
    const converted = (await convert(part)) ?? part;
    for (const entry of converted) if (selects?.(entry) !== false) made.push(entry);
  }
  return made;
}

function convertAll(
  rest: RestDeps,
  resource: Resource,
  converter: Converter,
  entries: readonly Converted[],
): ReturnType<Convert> {
  const { codec } = cacheOf(rest, resource).kind;
  const isStored = converter.stored === resource;
  const isFine = (bytes: Uint8Array): boolean => isStored && codec.isServedForm(bytes);
  const all = entries.map(({ bytes }) => bytes);
  if (all.every(isFine)) return undefined;
  const done = known.get(resource) ?? new WeakMap<Uint8Array, Made>();
  known.set(resource, done);
  // Hold on to cached results, because they may be evicted before the rest are converted.
  const found = new Map(
    all.map((bytes) => [bytes, isFine(bytes) ? bytes : stillThere(done.get(bytes))]),
  );
  const missing = all.filter((bytes) => found.get(bytes) === undefined);
  if (missing.length > 0) {
    // Safe because the bytes are serialized objects.
    const objects = missing.map((bytes) => parseOwnJson(decoder.decode(bytes)) as KubeObject);
    const asked = converter.convert(objects, apiVersionOf(resource.group, resource.version));
    for (const [index, bytes] of missing.entries()) {
      const made = asked.then((converted) => {
        // Safe because the converter returns one object per input.
        const object = converted[index] as KubeObject;
        const printed = codec.print(object, Number(object.metadata.resourceVersion));
        // Results count against the cache budget if the webhook made them much larger.
        const isPaid = !keepingRoom.has(bytes) && !isGrown(printed.length, bytes.length);
        done.set(bytes, isPaid ? { bytes: printed } : keepingRoom.keep(printed));
        return printed;
      });
      done.set(bytes, made);
      made.catch(() => done.delete(bytes));
      found.set(bytes, made);
    }
  }
  return Promise.all(all.map(async (bytes) => ({ bytes: (await found.get(bytes)) ?? bytes })));
}
