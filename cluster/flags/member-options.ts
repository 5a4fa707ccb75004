// Converts the flag-derived MemberConfig to the options that open a store member.
import { join } from 'node:path';
import { packageVersion } from '../../apiserver/paths.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { hourMs } from '../../runtime/time/time-units.ts';
import type { MemberConfig } from './member-config.ts';
import type { MemberOptions } from '../../store/index.ts';

export function memberOptions(
  { peers, clients, snapshots, ...settings }: MemberConfig,
  dataDir: string | undefined,
): Omit<MemberOptions, 'onFatal'> {
  return {
    ...(dataDir === undefined ? {} : { dataDir }),
    ...settings,
    peerUrls: peers.advertiseUrls,
    clientUrls: clients.advertiseUrls,
    initialCluster: new Map(peers.initialCluster.map((peer) => [peer.name, peer.peerUrls])),
    initialClusterState: peers.clusterState,
    clusterToken: peers.clusterToken,
    readVersion: packageVersion,
    ...snapshotOptions(snapshots, dataDir),
  };
}

const defaultIntervalMs = 12 * hourMs;

function snapshotOptions(
  snapshots: MemberConfig['snapshots'],
  dataDir: string | undefined,
): Pick<MemberOptions, 'snapshots'> {
  if (snapshots === undefined) return {};
  const { intervalMs, retention } = snapshots;
  const directory = snapshots.directory ?? (dataDir && join(dataDir, 'snapshots'));
  if (directory !== undefined)
    return { snapshots: { intervalMs: intervalMs ?? defaultIntervalMs, retention, directory } };
  if (intervalMs === undefined) return {};
  throw new UsageError(
    '--snapshot-interval requires --snapshot-dir when there is no data directory',
  );
}
