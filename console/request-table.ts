// Serves /requests and /request-changes: pages of the request log, and the change that one made.
import type { RequestRecord } from '../apiserver/apimachinery/test-control-types.ts';
import type { WatchEvent } from '../store/index.ts';
import { keyHistory } from './key-history.ts';
import type { FieldChange } from './events.ts';
import { rangeOf, readHistory, typeOfChange, type ConsoleStore } from './stored-value.ts';

/** An empty filter matches all requests. */
interface RequestFilter {
  readonly user: string;
  readonly resource: string;
  /** A status code, or one of `rejected`, `fault`, `changed` and `open`. */
  readonly status: string;
  /** Includes the successful requests for Leases and Events. */
  readonly showsBackground: boolean;
  /** Starts the page below this ID. 0 selects the newest requests. */
  readonly beforeId: number;
}

interface RequestPage {
  /** Newest first. */
  readonly rows: readonly RequestRecord[];
  readonly total: number;
  readonly matching: number;
  /** The values that occur in the log, for the filters. */
  readonly users: readonly string[];
  readonly resources: readonly string[];
  readonly codes: readonly string[];
}

/** The change that a request made to one key. */
export interface RequestChange {
  readonly key: string;
  readonly revision: number;
  readonly type: 'created' | 'updated' | 'deleted';
  readonly fields: readonly FieldChange[];
}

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
    users: distinct((row) => row.user),
    resources: distinct((row) => row.resource),
    codes: distinct(({ code }) => String(code ?? '')),
  };
}

/** @throws StoreError 'compacted' if the change is no longer in the history. */
export async function changesOfRequest(
  store: ConsoleStore,
  root: string,
  request: RequestRecord,
): Promise<readonly RequestChange[]> {
  if (request.changed !== true || request.revision === undefined) return [];
  const oldest = Math.max(1, (await store.status()).compactRevision);
  const events = await eventsOfRequest(store, root, request, oldest);
  const changes: RequestChange[] = [];
  for (const event of events.slice(0, maxKeysPerRequest)) {
    const { key, modRevision: revision } = event.kv;
    const entry = (await keyHistory(store, key, oldest, revision)).at(-1);
    changes.push({
      key: Buffer.from(key).toString(),
      revision,
      type: typeOfChange(event),
      fields: entry?.changes ?? [],
    });
  }
  return changes;
}

/** Returns the events of the last revision, up to the request's, that changed its object. */
async function eventsOfRequest(
  store: ConsoleStore,
  root: string,
  { verb, subresource, resource, namespace, name, revision: last = 0 }: RequestRecord,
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
  const first = isInexact ? Math.min(last, Math.max(oldest, last - deletionSearchRevisions)) : last;
  let found: readonly WatchEvent[] = [];
  for await (const events of readHistory(store, rangeOf(`${root}/`), first, last))
    if (!isInexact || events.some(isOwnKey)) found = events;
  return found;
}

/** The resources whose keys do not contain their name. */
const storageNames: Readonly<Record<string, string>> = {
  nodes: 'minions',
  ingresses: 'ingress',
  replicationcontrollers: 'controllers',
};
