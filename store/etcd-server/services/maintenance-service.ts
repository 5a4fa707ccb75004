// Implements etcdserverpb.Maintenance.
import type { Caller, NodeAlarm, MemberApi } from '../../member-api.ts';
import {
  CallError,
  cancelled,
  statusCode,
  stream,
  unary,
  type Call,
  type MethodHandler,
} from '../handler-types.ts';
import { enums } from '../messages.ts';
import type { AlarmRequest, DowngradeRequest } from '../messages.ts';
import { clusterVersion } from '../version.ts';
import { streamResponses } from '../server-stream.ts';
import { responseHeader } from './headers.ts';
import {
  throwMaintenanceError,
  toAlarmMember,
  toHashKvResponse,
  toStatusResponse,
} from './maintenance-responses.ts';
import { ConcurrencyLimiter } from '../../../runtime/concurrency/concurrency-limiter.ts';
import { snapshotStream } from './snapshot-stream.ts';
import { StoreError } from '../../errors.ts';

export function maintenanceService(node: MemberApi): readonly MethodHandler[] {
  return [...statusMethods(node), ...adminMethods(node)];
}

function statusMethods(node: MemberApi): readonly MethodHandler[] {
  const { maintenance } = node;
  const hashes = new ConcurrencyLimiter({
    maxActive: 1,
    maxQueued: maxQueuedHashes,
    queueFullError: () => new StoreError('too-many-requests'),
  });
  /** Runs one hash at a time, because each reads the whole database. */
  const runHash = async <T>(call: Call, hash: (caller: Caller) => Promise<T>): Promise<T> => {
    const caller = await call.caller();
    return hashes
      .run(() => hash(caller), { signal: call.signal })
      .catch((error: unknown) => {
        throw call.isOver ? cancelled() : error;
      });
  };
  return [
    unary('etcdserverpb.Maintenance/Status', async (_, call) => {
      const status = await maintenance.status(await call.caller());
      return toStatusResponse(responseHeader(node), status);
    }),
    unary('etcdserverpb.Maintenance/Alarm', async (request, call) => {
      const alarms = await handleAlarm(node, request, await call.caller());
      return { header: responseHeader(node), alarms: alarms.map(toAlarmMember) };
    }),
    unary('etcdserverpb.Maintenance/Hash', async (_, call) => {
      const hash = await runHash(call, (caller) => maintenance.hash(caller));
      return { header: responseHeader(node), hash };
    }),
    unary('etcdserverpb.Maintenance/HashKV', async ({ revision }, call) => {
      const result = await runHash(call, (caller) => maintenance.hashKv(revision, caller));
      return toHashKvResponse(responseHeader(node), result);
    }),
  ];
}

function adminMethods(node: MemberApi): readonly MethodHandler[] {
  const { maintenance, cluster } = node;
  return [
    unary('etcdserverpb.Maintenance/Defragment', async (_, call) => {
      await maintenance.defragment(await call.caller()).catch(throwMaintenanceError);
      return {};
    }),
    unary('etcdserverpb.Maintenance/MoveLeader', async ({ targetID }, call) => {
      await cluster.moveLeader(targetID, await call.caller());
      return {};
    }),
    stream('etcdserverpb.Maintenance/Snapshot', (call, out) =>
      streamResponses(out, () => snapshotStream(node, call)),
    ),
    // The handler is async so that its error becomes a rejection, as with other handlers.
    // oxlint-disable-next-line typescript/require-await
    unary('etcdserverpb.Maintenance/Downgrade', async (request) => downgrade(request)),
  ];
}

const maxQueuedHashes = 10_000;

async function handleAlarm(
  { maintenance }: MemberApi,
  { action, alarm, memberID }: AlarmRequest,
  caller: Parameters<MemberApi['storeFor']>[0],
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

/** Validates the target version as etcd does, then rejects it. Downgrades are not supported. */
function downgrade({ action, version }: DowngradeRequest): never {
  const { invalidArgument, unknown } = statusCode;
  if (action === enums.DowngradeAction.CANCEL)
    throw new CallError(statusCode.failedPrecondition, 'etcdserver: no inflight downgrade job');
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
