// Opens a member: locks its data directory, opens its Replica as start/decide-start.ts says, and
// waits until it is ready. As in etcd, a member is ready when it has a leader, has caught up and has
// published its name.
import { setMaxListeners } from 'node:events';
import { sleep, systemClock, type Clock } from '../../runtime/time/clock.ts';
import { openReplica } from '../consensus/open-replica.ts';
import type { ReplicaOptions, ReplicaDeps, ReplicaStart } from '../consensus/replica-deps.ts';
import { memoryBackend } from '../backend/backend.ts';
import { memoryBackendStorage } from '../consensus/backend-storage.ts';
import { noTransport, type Transport } from '../consensus/transport.ts';
import { lockDataDir, syncDataSubdirectory } from '../data-dir.ts';
import { finishReplacement, rejectUnfinishedReplacement } from '../replace-member-dir.ts';
import { StoreError } from '../errors.ts';
import { ClusterMonitor } from './cluster-monitor.ts';
import type { ClusterEvent } from './cluster-events.ts';
import { MemberCounters } from './counters.ts';
import { MemberHealth } from './health.ts';
import { Member } from './member.ts';
import { dataDirStorage, type MemberStorage } from './member-storage.ts';
import { SlowSyncReporter } from './notices.ts';
import { observedTransport } from './observed-transport.ts';
import { faultInjectingTransport } from './fault-injecting-transport.ts';
import { resolveMemberSettings, type MemberOptions, type MemberSettings } from './options.ts';
import { Proposer } from './proposer.ts';
import type { Target } from './start/start-inputs.ts';
import { startReplica } from './start/start-replica.ts';
import { scheduler } from '../../runtime/scheduler/scheduler.ts';
import { openSnapshotFiles } from './snapshot-files.ts';
import { ignoreInGit, writtenNames } from '../../runtime/files/git-ignore.ts';

/**
 * Rejects if the data directory is not writable, in use or corrupt, if the cluster flags are
 * inconsistent (BootstrapError), or on an I/O error. Rejects with 'stopped' if `options.signal`
 * aborts while it waits for the cluster.
 */
export async function openMember(options: MemberOptions): Promise<Member> {
  const explain = (error: unknown): unknown =>
    openSnapshotFiles(options)?.space?.explain(error) ?? error;
  const onFatal = (error: unknown): void => {
    options.onFatal(explain(error));
  };
  return lockAndStart({ ...options, onFatal }).catch((error: unknown) => {
    throw explain(error);
  });
}

async function lockAndStart(options: MemberOptions): Promise<Member> {
  const { dataDir, signal } = options;
  const unlock = dataDir === undefined ? () => undefined : await lockDataDir(dataDir);
  try {
    freeSnapshotSpace(options);
    const settings = resolveMemberSettings(options);
    if (dataDir !== undefined) {
      finishReplacement(dataDir);
      rejectUnfinishedReplacement(dataDir);
      await (await import('../import-etcd/migrate-data-dir.ts')).migrateEtcdDataDir(dataDir);
      if (settings.waitsForDisk) syncDataSubdirectory(dataDir, 'member');
    }
    const { member, target } = await buildMember(settings, unlock);
    if (dataDir !== undefined) ignoreInGit(dataDir, writtenNames.store);
    const stop = (): void => {
      void member.close();
    };
    // A process may start many members with the same signal.
    if (signal) setMaxListeners(0, signal);
    signal?.addEventListener('abort', stop, { once: true });
    try {
      if (signal?.aborted) throw new StoreError('stopped');
      await member.start(target);
    } catch (error) {
      await member.close();
      throw error;
    } finally {
      signal?.removeEventListener('abort', stop);
    }
    return member;
  } catch (error) {
    unlock();
    throw error;
  }
}

/** Partial and older snapshots may take the space that the store needs to start. */
function freeSnapshotSpace(options: MemberOptions): void {
  try {
    const files = openSnapshotFiles(options);
    files?.directory.removePartialFiles();
    files?.space?.release();
  } catch (error) {
    options.onSnapshotFailed?.(error);
  }
}

async function buildMember(
  options: MemberSettings,
  release: () => void,
): Promise<{ readonly member: Member; readonly target: Target }> {
  const { clock = systemClock, onClusterEvent, faultInjector } = options;
  // This is the only place that defaults the clock and randomness. Tests inject their own.
  // oxlint-disable-next-line frontdesk/deterministic -- composition of the store
  const { random = Math.random } = options;
  let monitor: ClusterMonitor | undefined;
  const transport = decorateTransport(options, () => monitor);
  const storage = selectStorage(options);
  const counters = new MemberCounters(clock);
  const open = async (start: ReplicaStart): ReturnType<typeof openReplica> =>
    openReplica(
      {
        ...(await openStorage(options, storage, counters, clock)),
        transport,
        clock,
        commitTimer: systemClock,
        random,
        scheduler,
        fatal: options.onFatal,
        ...(options.trace && { trace: options.trace }),
        ...(faultInjector && { faultInjector }),
      },
      toReplicaOptions(options, counters),
      start,
    );
  const startDeps = { options, transport, clock, random, storage, openReplica: open };
  const { replica, target, isCreated } = await startReplica(startDeps);
  try {
    const onEvent = (event: ClusterEvent): void => {
      onClusterEvent?.(event, replica.identity);
    };
    const { peerUrls } = options;
    if (onClusterEvent)
      monitor = new ClusterMonitor({ replica, transport, peerUrls, clock, onEvent });
    const { machine } = replica;
    const proposer = new Proposer(replica, transport, counters, options);
    const deps = {
      options,
      replica,
      machine,
      transport,
      proposer,
      counters,
      health: new MemberHealth(replica, options),
      clock,
      random,
      onEvent,
      isCreated,
    };
    return { member: new Member(deps, monitor, release), target };
  } catch (error) {
    await replica.halt();
    throw error;
  }
}

function decorateTransport(
  { transport = noTransport, faultInjector, onClusterEvent }: MemberSettings,
  monitor: () => ClusterMonitor | undefined,
): Transport {
  const inner = faultInjector ? faultInjectingTransport(transport, faultInjector) : transport;
  return onClusterEvent ? observedTransport(inner, monitor, onClusterEvent) : inner;
}

/** Returns undefined if nothing is stored. */
function selectStorage(settings: MemberSettings): MemberStorage | undefined {
  const { dataDir, storage, waitsForDisk, onNotice } = settings;
  if (dataDir === undefined) return storage;
  return dataDirStorage(dataDir, {
    waitsForDisk,
    onRepair: (path) => onNotice?.('repaired a damaged meta page of the database', { path }),
  });
}

type StorageCallback = 'onTornFrame' | 'onRebuild' | 'onRepairStarted' | 'onRepaired';

async function openStorage(
  { faultInjector, waitsForDisk, initialRevision, onNotice }: MemberSettings,
  storage: MemberStorage | undefined,
  counters: MemberCounters,
  clock: Clock,
): Promise<Pick<ReplicaDeps, 'disk' | 'backendStorage' | StorageCallback>> {
  if (storage === undefined) {
    const backend = memoryBackend();
    if (initialRevision !== undefined) {
      const { revisionBumpWrites } = await import('../backup/import-buckets.ts');
      await backend.commit(revisionBumpWrites(initialRevision));
    }
    return { disk: undefined, backendStorage: memoryBackendStorage(backend) };
  }
  // Tests move `clock` ahead, which must not look like a slow disk.
  const slowSyncs = new SlowSyncReporter(systemClock, onNotice);
  return {
    disk: storage.openWalDisk((sync) =>
      counters.sync(async () => {
        if (faultInjector && faultInjector.syncDelayMs > 0)
          await sleep(clock, faultInjector.syncDelayMs);
        if (waitsForDisk) await slowSyncs.measure(sync);
      }),
    ),
    backendStorage: storage.backendStorage,
    onTornFrame: (path, offset) =>
      onNotice?.('discarded a torn or damaged last frame of the write-ahead log', {
        path,
        offset: String(offset),
      }),
    onRebuild: () => onNotice?.('rebuilding the database from the write-ahead log', {}),
    onRepairStarted: (problem) =>
      onNotice?.('repairing the database from another member', { problem }),
    onRepaired: (damagedFile) => {
      counters.repairs++;
      onNotice?.('repaired the database: check the disk', damagedFile ? { damagedFile } : {});
    },
  };
}

function toReplicaOptions(options: MemberSettings, counters: MemberCounters): ReplicaOptions {
  const { heartbeatMs, electionMs, initialTickAdvance, maxRequestBytes } = options;
  const { signal, quotaBytes, authTokenTtlMs, snapshotEntries } = options;
  return {
    heartbeatMs,
    electionMs,
    initialTickAdvance,
    maxRequestBytes,
    forceNewCluster: options.forceNewCluster,
    ...(snapshotEntries !== undefined && { limits: { compactEveryEntries: snapshotEntries } }),
    machine: {
      signal,
      quotaBytes,
      onCommit: (seconds) => {
        counters.commit.observe(seconds);
      },
      ...(authTokenTtlMs !== undefined && { tokenTtlMs: authTokenTtlMs }),
    },
  };
}
