// Opens a member: locks its data directory, bootstraps it if needed, starts its Replica and waits
// until it is ready. As in etcd, a member is ready when it has a leader, has caught up and has
// published its name.
import { setMaxListeners } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers';
import { pause, systemClock, type Clock } from '../../runtime/clock.js';
import { nodeDisk } from '../consensus/wal/disk.js';
import { lmdbTablesHome } from '../consensus/lmdb-backend-storage.js';
import { openReplica } from '../consensus/open-replica.js';
import type { ReplicaOptions, ReplicaParts, ReplicaStart } from '../consensus/replica-deps.js';
import { memoryTablesHome } from '../consensus/backend-storage.js';
import { noTransport, type Transport } from '../consensus/transport.js';
import { lockDataFolder } from '../data-dir.js';
import { StoreError } from '../errors.js';
import type { MemberInfo } from '../member-api.js';
import {
  foundCluster,
  joinCluster,
  membersAmong,
  resume,
  type BootstrapPlan,
} from './bootstrap.js';
import { ClusterLife } from './cluster-monitor.js';
import type { ClusterEvent } from './cluster-events.js';
import { MemberCounts } from './counters.js';
import { Member } from './member.js';
import { observedTransport } from './observed-transport.js';
import { obstructedTransport } from './fault-injecting-transport.js';
import { settingsOf, type MemberOptions, type MemberSettings } from './options.js';
import { Writer } from './proposer.js';

/**
 * Rejects if the data directory is not writable, in use or corrupt, if the cluster flags are
 * inconsistent (BootstrapError), or on an I/O error. Rejects with 'stopped' if `options.signal`
 * aborts while it waits for the cluster.
 */
export async function openMember(options: MemberOptions): Promise<Member> {
  const { dataDir, signal } = options;
  const unlock = dataDir === undefined ? () => undefined : await lockDataFolder(dataDir);
  try {
    if (dataDir !== undefined)
      await (await import('../import-etcd/migrate-data-dir.js')).adoptEtcdFolder(dataDir);
    const member = await buildMember(settingsOf(options), unlock);
    const stop = (): void => {
      void member.close();
    };
    // A process may start many members with the same signal.
    if (signal) setMaxListeners(0, signal);
    signal?.addEventListener('abort', stop, { once: true });
    try {
      if (signal?.aborted) throw new StoreError('stopped');
      await member.start();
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

async function buildMember(options: MemberSettings, release: () => void): Promise<Member> {
  const { clock = systemClock, onClusterEvent, obstacles } = options;
  const { transport: wire = noTransport } = options;
  const given = obstacles ? obstructedTransport(wire, obstacles) : wire;
  // This is the only place that defaults the clock and randomness. Tests inject their own.
  // eslint-disable-next-line no-restricted-syntax -- composition of the store
  const { random = Math.random } = options;
  let life: ClusterLife | undefined;
  const transport = onClusterEvent ? observedTransport(given, () => life) : given;
  const plan = planOf(options);
  const { start, members } = await startOf(options, plan, transport);
  const counts = new MemberCounts(clock);
  const replica = await openReplica(
    {
      ...storageOf(options, counts, clock),
      transport,
      clock,
      random,
      defer: setImmediate,
      fatal: options.onFatal,
      ...(options.trace && { trace: options.trace }),
      ...(obstacles && { obstacles }),
    },
    replicaOptionsOf(options, counts),
    start,
  );
  try {
    // The member joined, but stopped before it received its first snapshot.
    const isLost = replica.membership.voters.length === 0 && members.length === 0;
    replica.introduce(isLost ? (await membersAmong(plan, transport)).members : members);
    if (onClusterEvent) {
      const tell = (event: ClusterEvent): void => {
        onClusterEvent(event, replica.identity);
      };
      life = new ClusterLife({ replica, transport, clock, tell });
    }
    const { machine } = replica;
    const writer = new Writer(replica, counts, options);
    const parts = { options, replica, machine, transport, writer, counts, clock, random };
    return new Member(parts, life, release);
  } catch (error) {
    await replica.halt();
    throw error;
  }
}

function planOf({ name, peerUrls, clusterToken, initialCluster }: MemberSettings): BootstrapPlan {
  const alone = new Map([[name, peerUrls]]);
  return { name, peerUrls, clusterToken, initialCluster: initialCluster ?? alone };
}

async function startOf(
  { dataDir, initialClusterState }: MemberSettings,
  plan: BootstrapPlan,
  transport: Transport,
): Promise<{ readonly start: ReplicaStart; readonly members: readonly MemberInfo[] }> {
  if (dataDir !== undefined && hasLog(logFolder(dataDir)))
    return { start: resume(plan), members: [] };
  return initialClusterState === 'existing'
    ? joinCluster(plan, transport)
    : { start: await foundCluster(plan, transport), members: [] };
}

const logFolder = (dataDir: string): string => join(dataDir, 'member', 'wal');

const hasLog = (folder: string): boolean =>
  existsSync(folder) && readdirSync(folder).some((name) => name.endsWith('.wal'));

function storageOf(
  { dataDir, obstacles, waitsForDisk }: MemberSettings,
  counts: MemberCounts,
  clock: Clock,
): Pick<ReplicaParts, 'disk' | 'tables'> {
  if (dataDir === undefined) return { disk: undefined, tables: memoryTablesHome() };
  return {
    disk: nodeDisk(logFolder(dataDir), async (sync) => {
      if (obstacles && obstacles.syncDelayMs > 0) await pause(clock, obstacles.syncDelayMs);
      await counts.sync(waitsForDisk ? sync : () => Promise.resolve());
    }),
    tables: lmdbTablesHome(join(dataDir, 'member', 'snap'), { waitsForDisk }),
  };
}

function replicaOptionsOf(options: MemberSettings, counts: MemberCounts): ReplicaOptions {
  const { heartbeatMs, electionMs, initialTickAdvance, maxRequestBytes } = options;
  const { signal, quotaBytes, authTokenTtlMs, snapshotEntries } = options;
  return {
    ...{ heartbeatMs, electionMs, initialTickAdvance, maxRequestBytes },
    forceNewCluster: options.forceNewCluster,
    ...(snapshotEntries !== undefined && { limits: { compactEveryEntries: snapshotEntries } }),
    machine: {
      ...{ signal, quotaBytes },
      onCommit: (seconds) => {
        counts.commit.observe(seconds);
      },
      ...(authTokenTtlMs !== undefined && { tokenTtlMs: authTokenTtlMs }),
    },
  };
}
