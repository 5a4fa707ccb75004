// Deletes each selected object as a single DELETE would, and returns the deleted objects. NotFound
// is ignored, and any other error ends the request.
import { ApiError } from '../../apimachinery/api-error.ts';
import { parseTrustedJson } from '../../apimachinery/json/json.ts';
import type { ObjectMeta } from '../../apimachinery/kube-object.ts';
import { metadataText } from '../../apimachinery/json/metadata-offsets.ts';
import type { ListPage, StoredEntry } from '../../storage/index.ts';
import { deleteOptions } from '../delete-options.ts';
import { removeObject, warnOfOrphans } from './delete.ts';
import { listParameters } from '../query-options.ts';
import {
  withRequestChanges,
  type Rest,
  type RestRequest,
  type RestReply,
} from '../rest-request.ts';
import type { RestDeps } from '../rest-deps.ts';
import { selectionOf } from '../selector-predicate.ts';
import { defaultConcurrency, inParallel } from '../../../runtime/concurrency/in-parallel.ts';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.ts';

/** A deletion in progress holds several copies of its object, and memory may be nearly full. */
const maxConcurrentBytes = 2 * 2 ** 20;

export async function removeCollection(
  deps: RestDeps,
  handler: Rest,
  request: RestRequest,
): Promise<RestReply> {
  const options = await deleteOptions(request);
  warnOfOrphans(request, options);
  const { page, entries } = await findEntries(deps, handler, request);
  const removed = new Array<ListPage['entries'][number] | undefined>(entries.length);
  const removeEntry = async ([index, entry]: [number, FoundEntry | undefined]): Promise<void> => {
    if (entry === undefined) return;
    // Each deletion adds a tombstone to the heap, which may be full. Releasing the entry offsets that.
    entries[index] = undefined;
    await yieldBeforeItem(entry.sizeBytes);
    request.signal.throwIfAborted();
    try {
      const { namespace, name } = entry;
      // The request has no name, so admission receives an empty one.
      await removeObject(deps, request, { namespace, name, options });
      removed[index] = { bytes: entry.bytes };
    } catch (error) {
      if (!(error instanceof ApiError && error.reason === 'NotFound')) throw error;
    }
  };
  const largestBytes = entries.reduce((max, entry) => Math.max(max, entry?.sizeBytes ?? 0), 1);
  const maxBySize = Math.ceil(maxConcurrentBytes / largestBytes);
  const concurrency = Math.min(defaultConcurrency, maxBySize, entries.length);
  await inParallel(entries.entries(), removeEntry, concurrency);
  return {
    type: 'list',
    page: { ...page, entries: removed.filter((entry) => entry !== undefined) },
  };
}

type FoundEntry = Pick<StoredEntry, 'namespace' | 'name' | 'sizeBytes' | 'bytes'>;

interface Found extends Omit<ListPage, 'entries'> {
  readonly entries: readonly FoundEntry[];
}

/** Returns the entries in an array that the caller owns. */
async function findEntries(
  deps: RestDeps,
  handler: Rest,
  request: RestRequest,
): Promise<{ page: Omit<Found, 'entries'>; entries: (FoundEntry | undefined)[] }> {
  const { entries, ...page } = await (request.resource.converter === undefined
    ? storedPage(deps, request)
    : convertedPage(handler, request));
  return { page, entries: [...entries] };
}

async function storedPage(
  deps: RestDeps,
  { resource, namespace, query }: RestRequest,
): Promise<Found> {
  const parameters = listParameters(query, false);
  const selection = selectionOf(resource, namespace, parameters, deps.release);
  const storage = deps.storage.for(resource);
  if (selection.isEmpty) return { ...(await storage.emptyList({ type: 'any' })), entries: [] };
  const page = await storage.list({
    ...selection,
    version: { type: 'fresh' },
    limit: Math.max(parameters.limit, 0),
    continueToken: parameters.continueToken,
  });
  // Safe because a page of this cache contains its entries.
  return { ...page, entries: page.entries as readonly FoundEntry[] };
}

/** Lists through the conversion webhook, so nothing is deleted if conversion fails. */
async function convertedPage(handler: Rest, request: RestRequest): Promise<Found> {
  const reply = await handler.handle(withRequestChanges(request, { verb: 'list' }));
  if (reply.type !== 'list') throw new Error(`a list was answered with a ${reply.type}`);
  const entries = reply.page.entries.map(({ bytes }) => {
    // Safe because the bytes are a serialized object.
    const { name = '', namespace } = parseTrustedJson(metadataText(bytes)) as ObjectMeta;
    return { name, namespace, sizeBytes: bytes.length, bytes };
  });
  return { ...reply.page, entries };
}
