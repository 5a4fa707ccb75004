// Filters and pages the request log for the request table, and finds the change that a request made.
import type { RequestRecord } from '../apiserver/apimachinery/test-control-types.js';
import type { KeyValueStore, WatchEvent } from '../store/index.js';
import { prefixEnd } from '../store/index.js';
import { keyHistory } from './key-history.js';
import type { RequestChange, RequestFilter, RequestPage } from './request-table-types.js';

const rowsPerPage = 100;
const maxKeysPerRequest = 10;
/** A deletion is logged with the revision at its response, which can be later than its own. */
const deletionSearchRevisions = 100;

/** A failure on a Lease is never hidden, because it stops a controller from leading. */
const isBackground = ({ resource, code = 0, fault }: RequestRecord): boolean =>
  (resource === 'leases' || resource === 'events') && code < 400 && fault === undefined;

function hasStatus(row: RequestRecord, status: string): boolean {
  if (status === 'rejected') return (row.code ?? 0) >= 400;
  if (status === 'fault') return row.fault !== undefined;
  if (status === 'changed') return row.changed === true;
  if (status === 'open') return row.open;
  return status === '' || status === String(row.code);
}

/** @param log The whole request log, oldest first. */
export function pageOfRequests(log: readonly RequestRecord[], filter: RequestFilter): RequestPage {
  const { user, resource, status, showsBackground, beforeId } = filter;
  const matching = log.filter(
    (row) =>
      (user === '' || row.user === user) &&
      (resource === '' ? showsBackground || !isBackground(row) : row.resource === resource) &&
      hasStatus(row, status),
  );
  const older = beforeId === 0 ? matching : matching.filter(({ id }) => id < beforeId);
  const distinct = (valueOf: (row: RequestRecord) => string): string[] =>
    [...new Set(log.map(valueOf))].filter((value) => value !== '').sort();
  return {
    rows: older.slice(-rowsPerPage).reverse(),
    total: log.length,
    matching: matching.length,
    newer: matching.length - older.length,
    users: distinct((row) => row.user),
    resources: distinct((row) => row.resource),
    codes: distinct(({ code }) => String(code ?? '')),
  };
}

/** @throws StoreError 'compacted' if the change is no longer in the history. */
export async function changesOfRequest(
  store: KeyValueStore,
  root: string,
  request: RequestRecord,
): Promise<readonly RequestChange[]> {
  if (request.changed !== true || request.revision === undefined) return [];
  const oldest = Math.max(1, (await store.status()).compactRevision);
  const events = await eventsOfRequest(
    store,
    root,
    { ...request, revision: request.revision },
    oldest,
  );
  const changes: RequestChange[] = [];
  for (const { type, kv } of events.slice(0, maxKeysPerRequest)) {
    const { key, modRevision: revision, version } = kv;
    const entry = (await keyHistory(store, key, oldest, revision)).at(-1);
    changes.push({
      key: Buffer.from(key).toString(),
      revision,
      type: type === 'delete' ? 'deleted' : version === 1 ? 'created' : 'updated',
      fields: type === 'delete' ? [] : (entry?.changes ?? []),
    });
  }
  return changes;
}

/** Returns the events of the last revision, up to the request's, that changed its object. */
async function eventsOfRequest(
  store: KeyValueStore,
  root: string,
  {
    verb,
    subresource,
    resource,
    namespace,
    name,
    revision: last,
  }: RequestRecord & { revision: number },
  oldest: number,
): Promise<readonly WatchEvent[]> {
  // These requests get a Status instead of the object, so their revision is only an upper bound.
  const isInexact =
    verb.startsWith('delete') || subresource === 'binding' || subresource === 'eviction';
  const isOwnKey = ({ kv }: WatchEvent): boolean => {
    const key = Buffer.from(kv.key).toString();
    const path = [namespace, name].filter(Boolean).join('/');
    const storedAs = storageNames[resource] ?? resource;
    const isOfResource = key.includes(`/${resource}/`) || key.includes(`/${storedAs}/`);
    return isOfResource && (name === '' ? key.includes(`/${path}`) : key.endsWith(`/${path}`));
  };
  const startRevision = isInexact
    ? Math.min(last, Math.max(oldest, last - deletionSearchRevisions))
    : last;
  const key = Buffer.from(`${root}/`);
  const query = { key, end: prefixEnd(key), startRevision, progress: true };
  const stop = new AbortController();
  let found: readonly WatchEvent[] = [];
  try {
    for await (const { revision, events } of store.watch(query, stop.signal)) {
      if (revision <= last && events.length > 0 && (!isInexact || events.some(isOwnKey)))
        found = events;
      if (revision >= last) break;
    }
  } finally {
    stop.abort();
  }
  return found;
}

/** The resources whose keys do not contain their name. */
const storageNames: Readonly<Record<string, string>> = {
  nodes: 'minions',
  ingresses: 'ingress',
  replicationcontrollers: 'controllers',
};
