// Lets servers that share a store trust each other. Each publishes its CA certificate and its
// ServiceAccount public key there, so client certificates and tokens work on every server. Private
// keys never leave a server.
//
// This adds no exposure: the values are public, and write access to these storage keys already
// implies write access to every object.
import { X509Certificate } from 'node:crypto';
import { encodeKey } from '../../storage/store-keys.js';
import { pause, prefixEnd, type Clock, type KeyValueStore } from '../../../store/index.js';
import type { Log } from '../logger.js';
import { publishAuthority } from './ca-publisher.js';
import { noteRotation, withdrawReplaced, type Published } from './published-keys.js';

/** Describes one type of PEM data that servers share. */
export interface Shared {
  /** The key prefix below the root. No resource path starts with a dot, so it cannot collide. */
  readonly folder: string;
  readonly nameOf: (pem: string) => string;
  /** Validates an entry, because other writers may have stored anything. */
  readonly isGood: (pem: string, nowMs: number) => boolean;
}

export const authorities: Shared = {
  folder: '.authorities',
  nameOf: (pem) => new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase(),
  isGood: isAuthority,
};

export interface TrustRequest {
  /** Default: CA certificates. */
  readonly shared?: Shared;
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** The prefix of all storage keys, such as `/registry`. */
  readonly root: string;
  /** Returns this server's current PEM data. */
  readonly own: () => string;
  /** If undefined, the published entry expires after the process exits. */
  readonly dataDir: string | undefined;
  readonly log: Log;
  /** Receives all entries, starting with this server's, whenever they change. */
  readonly changed: (all: readonly string[]) => void;
}

const sharedMax = 64;
const retryMs = 1000;

const prefixOf = ({ root, shared = authorities }: TrustRequest): string =>
  `${root}/${shared.folder}/`;

/**
 * Publishes this server's entry and returns all entries. Watches for changes until the signal
 * aborts.
 */
export async function shareTrust(request: TrustRequest): Promise<readonly string[]> {
  const { signal } = request;
  await publish(request, request.own(), withdrawReplaced);
  const first = await read(request);
  void follow(request, first.revision);
  signal.throwIfAborted();
  return first.all;
}

/** Publishes the next entry before a rotation. Earlier entries stay published. */
export const publishNext = (request: TrustRequest, next: string): Promise<void> =>
  publish(request, next, noteRotation);

async function publish(
  request: TrustRequest,
  own: string,
  before?: (published: Published) => Promise<void>,
): Promise<void> {
  const { dataDir, shared = authorities } = request;
  const key = prefixOf(request) + shared.nameOf(own);
  if (dataDir !== undefined)
    await before?.({ ...request, dataDir, key, sort: shared.folder.slice(1) });
  await publishAuthority({ ...request, own, key, isKept: dataDir !== undefined });
}

async function read(request: TrustRequest): Promise<{ all: readonly string[]; revision: number }> {
  const { store, clock, shared = authorities } = request;
  const key = encodeKey(prefixOf(request));
  const newestFirst = { target: 'create', order: 'descend' } as const;
  const query = { key, end: prefixEnd(key), sort: newestFirst, limit: sharedMax };
  const { kvs, revision } = await store.range(query);
  const texts = kvs.map(({ value }) => new TextDecoder().decode(value));
  const own = request.own();
  // Publish again if another server that had the same key withdrew it while this one still uses it.
  if (!texts.includes(own) && texts.length < sharedMax) await publish(request, own);
  const others = texts.filter((pem) => pem !== own && shared.isGood(pem, clock.now()));
  return { all: [own, ...others], revision };
}

async function follow(request: TrustRequest, from: number): Promise<void> {
  const { store, clock, signal, changed } = request;
  const key = encodeKey(prefixOf(request));
  for (let revision = from; ;) {
    try {
      const query = { key, end: prefixEnd(key), startRevision: revision + 1 };
      for await (const { events } of store.watch(query, signal)) {
        if (events.length === 0) continue;
        const now = await read(request);
        revision = now.revision;
        changed(now.all);
      }
    } catch {
      // The store has no leader, or the revision was compacted.
    }
    // The watch has ended, so relist after a delay.
    if (signal.aborted) return;
    await pause(clock, retryMs, signal);
    revision = await catchUp(request, revision);
  }
}

async function catchUp(request: TrustRequest, revision: number): Promise<number> {
  if (request.signal.aborted) return revision;
  try {
    const now = await read(request);
    request.changed(now.all);
    return now.revision;
  } catch {
    return revision;
  }
}

/** Rejects leaf certificates and expired CAs. */
function isAuthority(pem: string, nowMs: number): boolean {
  try {
    const { ca, validTo } = new X509Certificate(pem);
    return ca && Date.parse(validTo) > nowMs;
  } catch {
    return false;
  }
}
