// Implements etcdserverpb.Maintenance.
import type { Caller, NodeAlarm, StoreNode } from '../../member-api.js';
import { CallError, statusCode, stream, unary, type Call, type Served } from '../handler-types.js';
import { enums } from '../messages.js';
import type { AlarmMember, AlarmRequest, DowngradeRequest } from '../messages.js';
import { clusterVersion, etcdVersion, storageVersion } from '../version.js';
import { headerOf } from './headers.js';
import { LongAnswers } from './response-memory-budget.js';
import { snapshotsBytesMax, snapshotStream } from './snapshot-stream.js';

export function maintenanceService(node: StoreNode): readonly Served[] {
  return [...condition(node), ...upkeep(node)];
}

function condition(node: StoreNode): readonly Served[] {
  const { maintenance } = node;
  const hashes = new LongAnswers(hashBytes);
  /** Runs one hash at a time, because each reads the whole database. */
  const hashed = async <T>(call: Call, hash: (caller: Caller) => Promise<T>): Promise<T> => {
    const caller = await call.caller();
    return hashes.give(call, async (size) => {
      size.addBytes(hashBytes);
      try {
        return await hash(caller);
      } finally {
        size.release();
      }
    });
  };
  return [
    unary('etcdserverpb.Maintenance/Status', async (_, call) => {
      const status = await maintenance.status(await call.caller());
      return {
        header: headerOf(node),
        version: etcdVersion,
        dbSize: status.dbSizeBytes,
        leader: status.leader,
        raftIndex: status.raftIndex,
        raftTerm: status.raftTerm,
        raftAppliedIndex: status.raftAppliedIndex,
        errors: status.errors,
        dbSizeInUse: status.dbSizeInUseBytes,
        isLearner: status.isLearner,
        storageVersion,
        dbSizeQuota: status.quotaBytes,
        downgradeInfo: { enabled: false },
      };
    }),
    unary('etcdserverpb.Maintenance/Alarm', async (request, call) => {
      const alarms = await alarmsOf(node, request, await call.caller());
      return { header: headerOf(node), alarms: alarms.map(alarmMemberOf) };
    }),
    unary('etcdserverpb.Maintenance/Hash', async (_, call) => {
      const hash = await hashed(call, (caller) => maintenance.hash(caller));
      return { header: headerOf(node), hash };
    }),
    unary('etcdserverpb.Maintenance/HashKV', async ({ revision }, call) => {
      const answer = await hashed(call, (caller) => maintenance.hashKv(revision, caller));
      return {
        header: headerOf(node),
        hash: answer.hash,
        compact_revision: answer.compactRevision,
        hash_revision: answer.hashRevision,
      };
    }),
  ];
}

function upkeep(node: StoreNode): readonly Served[] {
  const { maintenance, cluster } = node;
  const snapshots = new LongAnswers(snapshotsBytesMax);
  return [
    unary('etcdserverpb.Maintenance/Defragment', async (_, call) => {
      await maintenance.defragment(await call.caller());
      return {};
    }),
    unary('etcdserverpb.Maintenance/MoveLeader', async ({ targetID }, call) => {
      await cluster.moveLeader(targetID, await call.caller());
      return {};
    }),
    stream('etcdserverpb.Maintenance/Snapshot', (call, out) =>
      snapshotStream(node, snapshots, call, out),
    ),
    // The handler is async so that its error becomes a rejection, as with other handlers.
    // eslint-disable-next-line @typescript-eslint/require-await
    unary('etcdserverpb.Maintenance/Downgrade', async (request) => downgrade(request)),
  ];
}

/** Each hash reserves the whole budget, which serializes them. */
const hashBytes = 2 ** 20;

async function alarmsOf(
  { maintenance }: StoreNode,
  { action, alarm, memberID }: AlarmRequest,
  caller: Parameters<StoreNode['storeFor']>[0],
): Promise<readonly NodeAlarm[]> {
  const name = alarmNames[alarm];
  if (action === enums.AlarmAction.GET) {
    const all = await maintenance.alarms(caller);
    return all.filter(
      (each) =>
        (alarm === enums.AlarmType.NONE || each.alarm === name) &&
        (memberID === 0n || each.memberId === memberID),
    );
  }
  // An unknown alarm type cannot be activated or deactivated.
  if (name === undefined) return [];
  if (action === enums.AlarmAction.ACTIVATE)
    return maintenance.activateAlarm({ memberId: memberID, alarm: name }, caller);
  if (action === enums.AlarmAction.DEACTIVATE)
    return maintenance.deactivateAlarm({ memberId: memberID, alarm: name }, caller);
  return [];
}

const alarmNames: Readonly<Record<number, NodeAlarm['alarm']>> = {
  [enums.AlarmType.NOSPACE]: 'nospace',
  [enums.AlarmType.CORRUPT]: 'corrupt',
};
const alarmNumbers = {
  nospace: enums.AlarmType.NOSPACE,
  corrupt: enums.AlarmType.CORRUPT,
} as const;

function alarmMemberOf({ memberId, alarm }: NodeAlarm): AlarmMember {
  return { memberID: memberId, alarm: alarmNumbers[alarm] };
}

/** Validates the target version as etcd does, then rejects it. Downgrades are not supported. */
function downgrade({ action, version }: DowngradeRequest): never {
  const { invalidArgument, unknown } = statusCode;
  if (action === enums.DowngradeAction.CANCEL)
    throw new CallError(9, 'etcdserver: no inflight downgrade job');
  if (action !== enums.DowngradeAction.VALIDATE && action !== enums.DowngradeAction.ENABLE)
    throw new CallError(unknown, `etcdserver: unknown downgrade action`);
  // Accepts major.minor with an optional patch, which is ignored.
  if (!/^\d+\.\d+(\.\d+([-+].*)?)?$/.test(version))
    throw new CallError(invalidArgument, 'etcdserver: wrong downgrade target version format');
  const [major, minor] = clusterVersion.split('.').map(Number);
  const [, release] = /^(\d+\.\d+)/.exec(version) ?? [];
  const isOneBelow = release === `${major ?? 0}.${(minor ?? 0) - 1}`;
  if (!isOneBelow)
    throw new CallError(invalidArgument, 'etcdserver: invalid downgrade target version');
  throw new CallError(statusCode.unimplemented, 'etcdserver: downgrade is not supported');
}
