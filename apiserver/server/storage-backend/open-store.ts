// Opens the embedded store or connects to an external etcd. This runs early in startup, because the
// member's lock on the data directory protects another server's files.
import type { Config } from '../../flags/config.js';
import { memberOptions } from '../../flags/member-options.js';
import { leadershipOf } from '../../controllers/framework/leader-election.js';
import { openEtcdStore } from './external-etcd.js';
import type { OpenStore, StoreSurroundings } from './types.js';
import { LeaderPatience } from './no-leader-timeout.js';
import { PatientStore } from './read-retry-store.js';
import { openTransport } from './peer-transport.js';
import { openMember } from '../../../store/index.js';

export async function openStore(
  config: Config,
  surroundings: StoreSurroundings,
): Promise<OpenStore> {
  const { clock, random, signal, log, trace, tellCluster, obstacles } = surroundings;
  if (config.etcd) return openEtcdStore(config, config.etcd, surroundings);
  let fail: (error: unknown) => void = () => undefined;
  const failed = new Promise<never>((_resolve, reject) => {
    fail = reject;
  });
  // The caller awaits `failed` later. Until then, a rejection must not count as unhandled.
  failed.catch(() => undefined);
  const dataDir = config.inMemory ? undefined : config.dataDir;
  const transport = await openTransport(config.store, dataDir, clock);
  const opening = openMember({
    ...memberOptions(config.store, dataDir),
    clock,
    random,
    trace,
    ...(obstacles && { obstacles }),
    ...(transport && { transport, onClusterEvent: tellCluster }),
    ...(signal && { signal }),
    onFatal: (error) => {
      fail(error);
    },
    onSnapshotFailed: (error) => {
      log('scheduled snapshot failed', {}, error);
    },
  });
  // A fatal error while waiting for a quorum is more informative than the resulting 'stopped'.
  const member = await Promise.race([opening, failed]);
  return {
    // A single member has no leader changes.
    store: transport
      ? new PatientStore(member.store, new LeaderPatience(member, clock))
      : member.store,
    node: member,
    inMemory: config.inMemory ? member : undefined,
    leadership: leadershipOf(member),
    failed,
    removed: member.removed,
  };
}
