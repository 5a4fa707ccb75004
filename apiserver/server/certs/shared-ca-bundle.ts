// SharedTrust: servers that share a store trust each other's certificate authorities. Each has its own, whose key never
// leaves its folder; what they share, through the store, are the authorities' certificates, which are public. So every
// server takes the client certificates of all, and a kubeconfig that names all authorities works at every server.
// The same way each server tells the others the public half of the key that its service account tokens are signed with.
// Who can write these keys can write every object anyway; who can only read them learns nothing.
import { X509Certificate } from 'node:crypto';
import { encodeKey } from '../../storage/store-keys.js';
import { pause, prefixEnd, type Clock, type KeyValueStore } from '../../../store/index.js';
import type { Log } from '../logger.js';
import { publishAuthority } from './ca-publisher.js';
import { noteRotation, withdrawReplaced, type Published } from './published-keys.js';

/** What servers tell each other: texts of one sort. */
export interface Shared {
  /** Below the root. No kind of object, built in or custom, has a path that begins with a dot. */
  readonly folder: string;
  readonly nameOf: (pem: string) => string;
  /** What somebody else has put there may be anything. */
  readonly isGood: (pem: string, nowMs: number) => boolean;
}

export const authorities: Shared = {
  folder: '.authorities',
  nameOf: (pem) => new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase(),
  isGood: isAuthority,
};

export interface TrustRequest {
  /** Default: authorities. */
  readonly shared?: Shared;
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Of the registry's keys, e.g. `/registry`. */
  readonly root: string;
  /** PEM of this server's authority, or whatever else is shared, as it is now. */
  readonly own: () => string;
  /** Undefined: what is shared ends with the process. */
  readonly dataDir: string | undefined;
  readonly log: Log;
  /** All there are, this server's first; called when others come or go. */
  readonly changed: (all: readonly string[]) => void;
}

const sharedMax = 64;
const retryMs = 1000;

const prefixOf = ({ root, shared = authorities }: TrustRequest): string =>
  `${root}/${shared.folder}/`;

/** Publishes what this server has and resolves with all there are; goes on following them until the signal. */
export async function shareTrust(request: TrustRequest): Promise<readonly string[]> {
  const { signal } = request;
  await publish(request, request.own(), withdrawReplaced);
  const first = await read(request);
  void follow(request, first.revision);
  signal.throwIfAborted();
  return first.all;
}

/** For who is about to have another one than before: what was published stays. */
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
  // Servers may have the same key, and one of them has taken it back: this one still signs with it.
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
      // No leader, or the place was compacted away.
    }
    // The watch is over: what there is now is read afresh, in a while.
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

/** A leaf certificate, or one that has run out, is not to be believed. */
function isAuthority(pem: string, nowMs: number): boolean {
  try {
    const { ca, validTo } = new X509Certificate(pem);
    return ca && Date.parse(validTo) > nowMs;
  } catch {
    return false;
  }
}
