// Lets servers that share a store trust each other. Each publishes its CA certificate and its
// ServiceAccount public key there, so client certificates and tokens work on every server. These
// entries have no private key. disclose-ca.ts sends the CA's key directly to a joining member.
//
// This adds no exposure: the values are public, and write access to these storage keys already
// implies write access to every object.
import { X509Certificate } from 'node:crypto';
import { decodeUtf8 } from '../../../runtime/text/utf8.ts';
import { issuedAtMs } from '../../../apiserver/pki/pki.ts';
import { encodeKey } from '../../../apiserver/storage/keys.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import { prefixEnd, type KeyValueStore } from '../../../store/index.ts';
import type { OwnKey } from '../keys/key-users.ts';
import type { Log } from '../logger.ts';
import { deferWhileAlarmed } from '../storage-backend/defer-while-alarmed.ts';
import { publishPem } from './ca-publisher.ts';
import {
  recordRotation,
  withdrawalMarkerOf,
  withdrawAll,
  withdrawIfReplaced,
  type PublishedKeyRecord,
} from './published-keys.ts';

export interface SharedPemType {
  /** The key prefix below the root. No resource path starts with a dot, so it cannot collide. */
  readonly keyPrefix: string;
  readonly nameOf: (pem: string) => string;
  /** Validates an entry, because other writers may have stored anything. */
  readonly isValid: (pem: string, nowMs: number) => boolean;
}

export const caCertificates: SharedPemType = {
  keyPrefix: '.authorities',
  nameOf: (pem) => new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase(),
  isValid: isValidCa,
};

export interface SharedPemOptions {
  /** Default: CA certificates. */
  readonly pemType?: SharedPemType;
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** The prefix of all storage keys, such as `/registry`. */
  readonly root: string;
  readonly getOwnPem: () => string;
  /** If undefined, the published entry expires after the process exits. */
  readonly dataDir: string | undefined;
  readonly log: Log;
  /** Receives all entries, starting with this server's, whenever they change. */
  readonly onChange: (all: readonly string[]) => void;
}

const maxSharedEntries = 64;
const retryMs = 1000;

const prefixOf = ({ root, pemType = caCertificates }: SharedPemOptions): string =>
  `${root}/${pemType.keyPrefix}/`;

const storageKeyOf = (options: SharedPemOptions, pem: string): string =>
  prefixOf(options) + (options.pemType ?? caCertificates).nameOf(pem);

const taskOf = (options: SharedPemOptions): string => `share the keys in ${prefixOf(options)}`;

/**
 * Publishes this server's entry and returns all entries. Watches for changes until the signal
 * aborts.
 */
export async function publishAndWatch(options: SharedPemOptions): Promise<readonly string[]> {
  const { signal } = options;
  const ownPem = options.getOwnPem();
  await updateRecord(options, ownPem, withdrawIfReplaced);
  await deferWhileAlarmed(taskOf(options), () => publish(options, ownPem), options);
  const initial = await readEntries(options);
  void watchEntries(options, initial.revision);
  signal.throwIfAborted();
  return initial.all;
}

/** Publishes the next entry before a rotation. Earlier entries stay published. */
export async function publishNext(options: SharedPemOptions, next: string): Promise<void> {
  await updateRecord(options, next, recordRotation);
  await publish(options, next);
}

/**
 * @param load Replaces the result of `getOwnPem` with the key that is now in pki/.
 * @param getCreatedAtMs Defaults to the time at which the certificate was issued.
 */
export const toOwnKey = (
  options: SharedPemOptions,
  load: () => Promise<void>,
  getCreatedAtMs = (): number | undefined => issuedAtMs(options.getOwnPem()),
): OwnKey => ({
  describe: () => ({
    storageKey: storageKeyOf(options, options.getOwnPem()),
    createdAtMs: getCreatedAtMs(),
  }),
  reload: async () => {
    await load();
    const pem = options.getOwnPem();
    // The old keys must not be trusted beside the new one while the store deletes them.
    options.onChange([pem]);
    await updateRecord(options, pem, withdrawAll);
    await publish(options, pem);
  },
  publish: () =>
    deferWhileAlarmed(taskOf(options), () => publish(options, options.getOwnPem()), options),
});

/** The data directory records what was published, so that a restart can withdraw a replaced key. */
async function updateRecord(
  options: SharedPemOptions,
  pem: string,
  update: (published: PublishedKeyRecord) => Promise<void>,
): Promise<void> {
  const { dataDir, pemType = caCertificates } = options;
  if (dataDir !== undefined)
    await update({
      ...options,
      dataDir,
      key: storageKeyOf(options, pem),
      keyType: pemType.keyPrefix.slice(1),
    });
}

const publish = (options: SharedPemOptions, pem: string): Promise<void> =>
  publishPem({
    ...options,
    pem,
    key: storageKeyOf(options, pem),
    withdrawalMarker: withdrawalMarkerOf(options.root, storageKeyOf(options, pem)),
    isPersistent: options.dataDir !== undefined,
    isReplaced: () => options.dataDir !== undefined && options.getOwnPem() !== pem,
    onError: (error) => {
      reportFailure(options, error);
    },
  });

async function readEntries(
  options: SharedPemOptions,
): Promise<{ all: readonly string[]; revision: number }> {
  const { store, clock, pemType = caCertificates } = options;
  const key = encodeKey(prefixOf(options));
  const newestFirst = { target: 'create', order: 'descend' } as const;
  const query = { key, end: prefixEnd(key), sort: newestFirst, limit: maxSharedEntries };
  const { kvs, revision } = await store.range(query);
  const pems = kvs.map(({ value }) => decodeUtf8(value));
  const ownPem = options.getOwnPem();
  // Publish again if another server that had the same key withdrew it while this one still uses it.
  if (!pems.includes(ownPem) && pems.length < maxSharedEntries)
    await deferWhileAlarmed(taskOf(options), () => publish(options, ownPem), options);
  const others = pems.filter((pem) => pem !== ownPem && pemType.isValid(pem, clock.now()));
  return { all: [ownPem, ...others], revision };
}

async function watchEntries(options: SharedPemOptions, startAfterRevision: number): Promise<void> {
  const { store, clock, signal, onChange } = options;
  const key = encodeKey(prefixOf(options));
  for (let revision = startAfterRevision; ;) {
    try {
      const query = { key, end: prefixEnd(key), startRevision: revision + 1 };
      for await (const { events } of store.watch(query, signal)) {
        if (events.length === 0) continue;
        const latest = await readEntries(options);
        revision = latest.revision;
        onChange(latest.all);
      }
    } catch {
      // The store has no leader, or the revision was compacted. `relist` reports a lasting error.
    }
    // The watch has ended, so relist after a delay.
    if (signal.aborted) return;
    await sleep(clock, retryMs, signal);
    revision = await relist(options, revision);
  }
}

async function relist(options: SharedPemOptions, revision: number): Promise<number> {
  if (options.signal.aborted) return revision;
  try {
    const latest = await readEntries(options);
    options.onChange(latest.all);
    return latest.revision;
  } catch (error) {
    reportFailure(options, error);
    return revision;
  }
}

function reportFailure(options: SharedPemOptions, error: unknown): void {
  if (!options.signal.aborted)
    options.log('background task failed', { task: taskOf(options) }, error);
}

/** Rejects leaf certificates and expired CAs. */
function isValidCa(pem: string, nowMs: number): boolean {
  try {
    const { ca, validTo } = new X509Certificate(pem);
    return ca && Date.parse(validTo) > nowMs;
  } catch {
    return false;
  }
}
