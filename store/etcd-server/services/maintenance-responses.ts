// Converts a member's results to Maintenance protobuf responses.
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { StoreError } from '../../errors.ts';
import { BackendDamagedError } from '../../recovery-advice.ts';
import { CallError, statusCode } from '../handler-types.ts';
import type { HashKvResult, NodeAlarm, NodeStatus } from '../../member-api.ts';
import type { PartialMessage } from '../codec.ts';
import { enums } from '../messages.ts';
import type { AlarmMember, Messages, ResponseHeader, StatusResponse } from '../messages.ts';
import { etcdVersion, storageVersion } from '../version.ts';

export function toStatusResponse(
  header: ResponseHeader,
  status: NodeStatus,
): PartialMessage<StatusResponse> {
  return {
    header,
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
}

export function toHashKvResponse(
  header: ResponseHeader,
  { hash, compactRevision, hashRevision }: HashKvResult,
): PartialMessage<Messages['etcdserverpb.HashKVResponse']> {
  return { header, hash, compact_revision: compactRevision, hash_revision: hashRevision };
}

const alarmNumbers = {
  nospace: enums.AlarmType.NOSPACE,
  corrupt: enums.AlarmType.CORRUPT,
} as const;

export function toAlarmMember({ memberId, alarm }: NodeAlarm): AlarmMember {
  return { memberID: memberId, alarm: alarmNumbers[alarm] };
}

/** Shows the administrator why the database could not be read or copied, such as a full disk. */
export function throwMaintenanceError(error: unknown): never {
  if (error instanceof StoreError) throw error;
  const status = error instanceof BackendDamagedError ? statusCode.dataLoss : statusCode.internal;
  throw new CallError(status, errorMessage(error));
}
