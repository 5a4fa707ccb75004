// Seals the server's keys into the embedded store's snapshots, and starts their schedule.
import { join } from 'node:path';
import { readMemberKeys } from '../../../apiserver/pki/member-keys.ts';
import {
  caCommonName,
  isGeneratedCa,
  readFileIfExists,
  readPair,
  type Pki,
} from '../../../apiserver/pki/pki.ts';
import { sealKeys, type ServerKeys } from '../../../apiserver/pki/recovery-key.ts';
import { readRecoveryKey } from '../../../apiserver/storage/recovery-key-record.ts';
import { sleep } from '../../../runtime/time/clock.ts';
import { recoveryKeyRecordKey } from '../../../store/index.ts';
import type { Config } from '../../flags/config.ts';
import type { ServerContext } from '../server-context.ts';

/** Clients connect as soon as the server is ready, and the first snapshot must not delay them. */
const startDelayMs = 1000;
const retryMs = 1000;

export function sealSnapshots(config: Config, context: ServerContext, pki: Pki): void {
  context.snapshots?.sealSnapshots(async () => {
    const { key } = await readRecoveryKey(context.store);
    return key && sealKeys(await collectKeys(config, context, pki), key);
  });
}

/** Leaf certificates are issued again, and files that flags name are the operator's to keep. */
async function collectKeys(
  { dataDir, inMemory }: Config,
  { encryption }: ServerContext,
  pki: Pki,
): Promise<ServerKeys> {
  const ca = { certificate: pki.authority, key: pki.authorityKey };
  const keys = {
    ca: isGeneratedCa(ca, caCommonName) ? ca : undefined,
    encryptionConfig: encryption?.readText(),
  };
  if (dataDir === undefined || inMemory) return keys;
  const pathOf = (name: string): string => join(dataDir, 'pki', name);
  return {
    ...keys,
    frontProxyCa: await readPair(pathOf('front-proxy-ca.crt'), pathOf('front-proxy-ca.key')),
    serviceAccountKey: await readFileIfExists(pathOf('service-account.key')),
    memberKeys: await readMemberKeys(dataDir),
  };
}

/**
 * Runs until the server stops. A new recovery key opens none of the existing snapshots, so each
 * member takes another one as soon as the key changes.
 */
export async function scheduleSnapshots(context: ServerContext): Promise<void> {
  const { store, clock, snapshots } = context;
  const { signal } = context.lifetime;
  const schedule = snapshots?.snapshotSchedule;
  if (schedule === undefined) return;
  await sleep(clock, startDelayMs, signal);
  if (!signal.aborted) schedule.start();
  while (!signal.aborted) {
    try {
      const { modRevision, revision } = await readRecoveryKey(store);
      schedule.requireRevision(modRevision);
      const query = { key: recoveryKeyRecordKey, startRevision: revision + 1 };
      for await (const { events } of store.watch(query, signal))
        for (const { kv } of events) schedule.requireRevision(kv.modRevision);
    } catch {
      // The store has no leader, or the revision was compacted. The next read catches up.
    }
    await sleep(clock, retryMs, signal);
  }
}
