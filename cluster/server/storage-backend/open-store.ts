// Opens the embedded store or connects to an external etcd. This runs early in startup, because the
// member's lock on the data directory protects another server's files.
import { resolve } from 'node:path';
import type { Config } from '../../flags/config.ts';
import { memberOptions } from '../../flags/member-options.ts';
import { raftLeadership } from '../../../controllers/framework/leader-election.ts';
import { FirstCa, MemberTls, peersUseClusterCa } from '../certs/member-tls.ts';
import { openEtcdStore } from './external-etcd.ts';
import type { OpenStore, OpenStoreDeps, PeerTlsControls } from './types.ts';
import { NoLeaderTimeout } from './no-leader-timeout.ts';
import { ReadRetryStore } from './read-retry-store.ts';
import { findMemberOutage } from './suspend-watches.ts';
import { openMember, type PeersTls, type Transport } from '../../../store/index.ts';

export async function openStore(config: Config, deps: OpenStoreDeps): Promise<OpenStore> {
  const { host, clock, random, signal, log, trace, onClusterEvent, faultInjector } = deps;
  if (config.etcd) return openEtcdStore(config, config.etcd, deps);
  const { promise: failed, reject: fail } = Promise.withResolvers<never>();
  // The caller awaits `failed` later. Until then, a rejection must not count as unhandled.
  failed.catch(() => undefined);
  const { storage } = host;
  const dataDir = config.inMemory || storage ? undefined : config.dataDir;
  const { transport, firstCa, peerTls } = await openPeerTransport(config, dataDir, deps);
  const opening = openMember({
    ...memberOptions(config.store, dataDir),
    clock,
    random,
    trace,
    updatesPeerUrls: true,
    waitsForPromotion: true,
    memory: deps.memory,
    join: deps.join,
    sharedSettings: deps.sharedSettings,
    // No other cluster can reach the playground, which is the host with its own storage.
    stopsForForeignCallers: storage === undefined,
    beforeFirstWrite: firstCa && (() => firstCa.save()),
    ...(storage && { storage }),
    ...(deps.initialRevision !== undefined && { initialRevision: deps.initialRevision }),
    ...(faultInjector && { faultInjector }),
    ...(transport && { transport, onClusterEvent }),
    ...(transport && dataDir !== undefined && { publishedDataDir: resolve(dataDir) }),
    ...(signal && { signal }),
    onFatal: (error) => {
      fail(error);
    },
    onNotice: log,
    onTaskFailed: (task, error) => {
      log('background task failed', { task }, error);
    },
    onSnapshotFailed: (error) => {
      log('scheduled snapshot failed', {}, error);
    },
  });
  // A fatal error while waiting for a quorum is more informative than the resulting 'stopped'.
  const member = await Promise.race([opening, failed]);
  // A single member has no leader changes.
  const noLeaderTimeout = transport && new NoLeaderTimeout(member, clock, config.store.electionMs);
  return {
    store: noLeaderTimeout ? new ReadRetryStore(member.store, noLeaderTimeout) : member.store,
    noLeaderTimeout,
    findOutage:
      noLeaderTimeout && (() => Promise.resolve(findMemberOutage(member, noLeaderTimeout))),
    node: member,
    snapshots: member,
    peerTls,
    inMemory: config.inMemory ? member : undefined,
    leadership: raftLeadership(member, clock),
    isShared: transport && (async () => (await member.cluster.members(false)).length > 1),
    onStartFailed: () => member.undoPromotion(),
    failed,
    removed: member.removed,
  };
}

interface PeerTransport {
  readonly transport: Transport | undefined;
  readonly firstCa?: FirstCa;
  readonly peerTls?: PeerTlsControls;
}

async function openPeerTransport(
  config: Config,
  dataDir: string | undefined,
  { host, clock, log, lifetime, certificateSources, join }: OpenStoreDeps,
): Promise<PeerTransport> {
  const deps = { clock, log, signal: lifetime.signal, certificateSources };
  if (dataDir === undefined || !peersUseClusterCa(config))
    return { transport: await host.openTransport(config.store, dataDir, deps) };
  const firstCa = new FirstCa(dataDir);
  const memberTls = new MemberTls(dataDir);
  const loadTls = async (): Promise<PeersTls> =>
    memberTls.load(join?.heldCa() ?? (await firstCa.generate()));
  const transport = await host.openTransport(config.store, dataDir, { ...deps, loadTls });
  const peerTls = { reload: () => memberTls.reload(), reconnect: () => transport?.reconnect?.() };
  return { transport, firstCa, peerTls };
}
