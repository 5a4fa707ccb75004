// Implements etcd's Maintenance API on one member: status, alarms, defragmentation, hashes and
// snapshots.
import { errorMessage } from '../../runtime/text/error-message.ts';
import type { SealKeys } from '../backup/sealed-keys.ts';
import { writeBackup } from '../backup/write-backup.ts';
import { StoreError } from '../errors.ts';
import type {
  Caller,
  HashKvResult,
  NodeAlarm,
  NodeMaintenance,
  NodeSnapshot,
  NodeStatus,
} from '../member-api.ts';
import type { AlarmMember } from '../state/codec.ts';
import { rejectIfLearner, type MemberDeps } from './member-deps.ts';
import { quotaOf } from './options.ts';

export class Maintenance implements NodeMaintenance {
  /** Supplies the keys that each snapshot carries. */
  sealKeys: SealKeys | undefined;
  /** Runs before each snapshot, which fails if this rejects. */
  prepareSnapshot: (() => Promise<void>) | undefined;
  readonly #deps: MemberDeps;

  constructor(deps: MemberDeps) {
    this.#deps = deps;
  }

  // This is async so that a StoreError becomes a rejection, as the interface requires.
  // oxlint-disable-next-line typescript/require-await -- see above
  async status(caller?: Caller): Promise<NodeStatus> {
    const { machine, replica, options, health } = this.#deps;
    machine.auth.checkLogin(caller);
    const errors = machine.memberAlarms.map(formatAlarm);
    if (health.problem) errors.push(health.problem.reason);
    if (!replica.hasLeader) errors.unshift(new StoreError('no-leader').message);
    return {
      dbSizeBytes: machine.fileBytes,
      dbSizeInUseBytes: machine.bytesInUse(),
      quotaBytes: quotaOf(options).quotaBytes,
      leader: replica.leader,
      raftIndex: replica.commitIndex,
      raftTerm: replica.term,
      raftAppliedIndex: replica.appliedIndex,
      isLearner: replica.isLearner,
      errors,
    };
  }

  /** A linearizable read, so it includes alarms that any member has acknowledged. */
  async alarms(caller?: Caller): Promise<readonly NodeAlarm[]> {
    const { machine, replica } = this.#deps;
    rejectIfLearner(this.#deps);
    await replica.confirmRead();
    machine.auth.checkLogin(caller);
    return machine.memberAlarms.map(toMemberAlarm);
  }

  activateAlarm(alarm: NodeAlarm, caller?: Caller): Promise<readonly NodeAlarm[]> {
    return this.#setAlarm('activate', alarm, caller);
  }

  async deactivateAlarm(alarm: NodeAlarm, caller?: Caller): Promise<readonly NodeAlarm[]> {
    const cleared = await this.#setAlarm('deactivate', alarm, caller);
    this.#deps.options.trace?.mark?.('maintained', { task: 'disarm' });
    return cleared;
  }

  async flush(): Promise<void> {
    const { machine } = this.#deps;
    await machine.compactionDone();
    await machine.flush();
  }

  /** @param erases See `Backend.defragment`. */
  async defragment(caller?: Caller, erases = false): Promise<void> {
    const { machine, replica, options } = this.#deps;
    rejectIfLearner(this.#deps);
    machine.auth.checkAdmin(caller);
    const { formatVersion } = replica;
    try {
      await machine.defragment(erases);
      this.#deps.options.trace?.mark?.('maintained', { task: 'defragment' });
    } catch (error) {
      if (!(error instanceof StoreError))
        options.onNotice?.('failed to defragment', { error: errorMessage(error) });
      throw error;
    } finally {
      if (replica.formatVersion !== formatVersion)
        options.onNotice?.(
          'converted the data directory to a format that earlier releases refuse',
          { format: String(replica.formatVersion) },
        );
    }
  }

  async hash(caller?: Caller): Promise<number> {
    const { machine } = this.#deps;
    rejectIfLearner(this.#deps);
    machine.auth.checkAdmin(caller);
    return machine.hash();
  }

  /** As in etcd, this hashes the locally applied state without contacting a quorum. */
  async hashKv(revision: number, caller?: Caller): Promise<HashKvResult> {
    const { machine } = this.#deps;
    rejectIfLearner(this.#deps);
    machine.auth.checkAdmin(caller);
    return machine.reader.hashKv(revision);
  }

  /** This is also allowed on a learner. */
  async snapshot(caller?: Caller): Promise<NodeSnapshot> {
    const { machine, options } = this.#deps;
    machine.auth.checkAdmin(caller);
    await this.prepareSnapshot?.();
    await machine.flush();
    options.trace?.mark?.('snapshotServed', { revision: machine.revision });
    return writeBackup(machine.view(), { sealKeys: this.sealKeys });
  }

  /** Like `snapshot`, but it rejects unless this member has every acknowledged write. */
  async confirmedSnapshot(signal: AbortSignal): Promise<NodeSnapshot> {
    const { machine, replica, health } = this.#deps;
    if (!replica.hasLeader) throw new StoreError('no-leader');
    if (health.problem?.cause === 'corruption') throw new Error(health.problem.reason);
    await unlessAborted(replica.confirmRead(), signal);
    if (this.prepareSnapshot) await unlessAborted(this.prepareSnapshot(), signal);
    await machine.flush();
    return writeBackup(machine.view(), { sealKeys: this.sealKeys, signal });
  }

  async #setAlarm(
    action: 'activate' | 'deactivate',
    { memberId, alarm }: NodeAlarm,
    caller: Caller | undefined,
  ): Promise<readonly NodeAlarm[]> {
    rejectIfLearner(this.#deps);
    const callerField = caller ? { caller } : {};
    const command = { type: 'alarm', action, alarm, member: memberId, ...callerField } as const;
    return (await this.#deps.proposer.write(command, 'alarm')).alarms.map(toMemberAlarm);
  }
}

/** A read without a quorum takes seconds to fail, for which a shutdown must not wait. */
function unlessAborted(read: Promise<void>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => {
      reject(new StoreError('stopped'));
    };
    signal.addEventListener('abort', onAbort);
    void read.then(resolve, reject).finally(() => {
      signal.removeEventListener('abort', onAbort);
    });
  });
}

const toMemberAlarm = ({ member, alarm }: AlarmMember): NodeAlarm => ({ memberId: member, alarm });

/** Formats an AlarmMember in protobuf text format, including the trailing space. */
const formatAlarm = ({ member, alarm }: AlarmMember): string =>
  `memberID:${member.toString()} alarm:${alarm.toUpperCase()} `;
