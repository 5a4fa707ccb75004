// The console server's connection to one member. This file implements it for a member in the same
// process, and cli/learn for other processes.
import { errorMessage } from '../runtime/text/error-message.ts';
import type { FaultInjector, MemberApi, RangeQuery, RangeResult } from '../store/index.ts';
import { Recorder, type RecorderSource } from './recorder.ts';
import type { Breakpoint, ConsoleEvent, ListedMember, MemberSpace, Time } from './events.ts';

/** A command that the member confirms with a `task-done` event. */
export type StorageTask =
  /** Unlike `measure`, a probe needs no quorum. */
  | { readonly type: 'probe' | 'measure' | 'defragment' | 'disarm-alarm' }
  | { readonly type: 'encryption'; readonly config: string };

export type MembershipChange =
  | { readonly type: 'add-learner'; readonly peerUrl: string }
  | { readonly type: 'promote' | 'remove'; readonly id: string };

/** A fault injection command for one member. It may be sent to another process. */
export type MemberControlCommand =
  | { readonly type: 'arm'; readonly breakpoint: Breakpoint; readonly client: string }
  | { readonly type: 'disarm'; readonly breakpoint: Breakpoint }
  | { readonly type: 'release'; readonly id: string }
  /** While parked, a leader does not process its followers' acknowledgments. */
  | { readonly type: 'park'; readonly isParked: boolean }
  /** Suspends request deadlines while a write is paused on any member. */
  | { readonly type: 'wait'; readonly suspendsDeadlines: boolean }
  | { readonly type: 'cut'; readonly isPartitioned: boolean }
  /** Names all peers to which the member's link is cut. */
  | { readonly type: 'cut-links'; readonly peers: readonly string[] }
  | { readonly type: 'time-out'; readonly voteDelayMs: number }
  | { readonly type: 'slow'; readonly syncDelayMs: number }
  | { readonly type: 'controllers'; readonly isRunning: boolean }
  | { readonly type: 'lag'; readonly ms: number }
  /** Sets a quota that works as in etcd. 0 restores the member's own. */
  | { readonly type: 'quota'; readonly quotaBytes: number }
  | { readonly type: 'membership'; readonly change: MembershipChange }
  | (StorageTask & { readonly taskId: number })
  | { readonly type: 'compacted'; readonly revision: number };

/** The supervisor sends the last command of each of these types again to a restarted member. */
export const lastingCommands: readonly MemberControlCommand['type'][] = [
  'cut',
  'cut-links',
  'slow',
  'controllers',
  'lag',
  'quota',
  'encryption',
];

/** The operations of a member's API server that the console can use. */
export interface MemberControls {
  /** Starts or stops the simulated controllers, if there are any. */
  readonly setControllersEnabled: (isEnabled: boolean) => void;
  /** Replaces the EncryptionConfiguration. It is undefined if the server has none. */
  readonly reconfigureEncryption: ((config: string) => Promise<void>) | undefined;
  /** Evicts the events up to this revision from the watch cache. */
  readonly dropWatchHistory: (revision: number) => void;
  /** Delays the events of all watches, if the server has test controls. 0 ends the delay. */
  readonly setWatchLag: (ms: number) => void;
}

export interface MemberLink {
  readonly name: string;
  /**
   * Subscribes to the member's events, which arrive in order and in batches. Only one subscriber is
   * supported at a time.
   */
  subscribe(onEvents: (events: readonly ConsoleEvent[]) => void): () => void;
  sendCommand(command: MemberControlCommand): void;
}

/** A link to a member in this process. */
export class LocalMemberLink implements MemberLink {
  readonly name: string;
  readonly #source: RecorderSource;
  readonly #controls: MemberControls | undefined;
  #recorder: Recorder | undefined;
  #syncs = { count: 0, totalSeconds: 0, meanSeconds: 0 };

  constructor(source: RecorderSource, controls?: MemberControls) {
    this.#controls = controls;
    this.name = source.name;
    this.#source = source;
  }

  subscribe(onEvents: (events: readonly ConsoleEvent[]) => void): () => void {
    const recorder = new Recorder(this.#source, onEvents);
    this.#recorder = recorder;
    return () => {
      this.#recorder = undefined;
      recorder.stop();
    };
  }

  sendCommand(command: MemberControlCommand): void {
    const { faultInjector, nameOf } = this.#source;
    if (command.type === 'controllers') this.#controls?.setControllersEnabled(command.isRunning);
    else if (command.type === 'compacted') this.#controls?.dropWatchHistory(command.revision);
    else if (command.type === 'lag') this.#controls?.setWatchLag(command.ms);
    // The sender repeats a change until the member list shows it.
    else if (command.type === 'membership')
      this.#changeMembership(command.change).catch(() => undefined);
    else if ('taskId' in command)
      void this.#runTask(command)
        .catch((error: unknown) => ({ error: errorMessage(error) }))
        .then((result) => this.#recorder?.recordTask(command.taskId, result));
    else if (faultInjector) applyFaultCommand(faultInjector, command, nameOf);
  }

  async #changeMembership(change: MembershipChange): Promise<void> {
    const cluster = this.#source.node?.cluster;
    if (change.type === 'add-learner') await cluster?.addMember([change.peerUrl], true);
    else if (change.type === 'promote') await cluster?.promoteMember(BigInt(`0x${change.id}`));
    else await cluster?.removeMember(BigInt(`0x${change.id}`));
  }

  async #runTask(task: StorageTask): Promise<MemberSpace> {
    if (task.type === 'encryption') {
      const reconfigure = this.#controls?.reconfigureEncryption;
      if (reconfigure === undefined) throw new Error('--encryption-provider-config is not set');
      await reconfigure(task.config);
    }
    const { node } = this.#source;
    if (node === undefined) throw new Error('the store is not embedded');
    const { maintenance } = node;
    if (task.type === 'probe') {
      await maintenance.flush();
      return this.#measure(node);
    }
    // This read is linearizable, so a follower has then applied the latest compaction too.
    const alarms = (await maintenance.alarms()).filter(({ alarm }) => alarm === 'nospace');
    await maintenance.flush();
    if (task.type === 'defragment') await maintenance.defragment();
    if (task.type === 'disarm-alarm')
      for (const alarm of alarms) await maintenance.deactivateAlarm(alarm);
    return this.#measure(node);
  }

  async #measure(node: MemberApi): Promise<MemberSpace> {
    const { dbSizeBytes, dbSizeInUseBytes, quotaBytes } = await node.maintenance.status();
    const metrics = new Map(node.metrics().map(({ name, lines }) => [name, lines]));
    const syncLines = metrics.get('etcd_disk_wal_fsync_duration_seconds');
    const [count = 0, totalSeconds = 0] = ['_count', '_sum'].map(
      (name) => syncLines?.find(({ suffix }) => suffix === name)?.value,
    );
    if (count > this.#syncs.count) {
      const meanSeconds = (totalSeconds - this.#syncs.totalSeconds) / (count - this.#syncs.count);
      this.#syncs = { count, totalSeconds, meanSeconds };
    }
    const alarm = metrics
      .get('frontdesk_store_alarm')
      ?.find(({ labels }) => labels['alarm'] === 'NOSPACE');
    return {
      member: this.name,
      fileBytes: dbSizeBytes,
      inUseBytes: dbSizeInUseBytes,
      quotaBytes,
      hasAlarm: alarm?.value === 1,
      hasLeader: node.hasLeader,
      syncSeconds: this.#syncs.meanSeconds,
    };
  }
}

/** frontdesk's own commands count as kubectl's, so that the lessons work with either. */
const isClient = (agent: string, client: string): boolean =>
  agent.startsWith(client) || (client === 'kubectl' && agent.startsWith('frontdesk/'));

function applyFaultCommand(
  faultInjector: FaultInjector,
  command: Exclude<
    MemberControlCommand,
    { type: 'controllers' | 'compacted' | 'lag' | 'membership' } | StorageTask
  >,
  nameOf: RecorderSource['nameOf'],
): void {
  switch (command.type) {
    case 'arm':
      faultInjector.arm(command.breakpoint, (agent) => isClient(agent, command.client));
      return;
    case 'disarm':
      faultInjector.disarm(command.breakpoint);
      return;
    case 'release':
      faultInjector.release(command.id);
      return;
    case 'park':
      faultInjector.holdsReplies = command.isParked;
      return;
    case 'wait':
      faultInjector.suspendsDeadlines = command.suspendsDeadlines;
      return;
    case 'cut':
      faultInjector.isPartitioned = command.isPartitioned;
      return;
    case 'cut-links':
      faultInjector.isLinkCut = (peer) => command.peers.includes(nameOf(peer));
      return;
    case 'time-out':
      faultInjector.timeOut(command.voteDelayMs);
      return;
    case 'quota': {
      const { quotaBytes } = command;
      faultInjector.quota = quotaBytes === 0 ? undefined : { quotaBytes, autoDisarmNoSpace: false };
      return;
    }
    case 'slow':
      faultInjector.syncDelayMs = command.syncDelayMs;
  }
}

/** Only the supervisor (cli/learn) can do these. Their effects are reported as `state` events. */
export interface MemberProcesses {
  kill(member: string): void;
  pause(member: string): void;
  /** Restarts a killed member or resumes a paused one. */
  start(member: string): void;
  /** Ends the member's process, erases its store, and starts it as a new member of this cluster. */
  join(member: string, members: readonly ListedMember[]): void;
  peerUrlOf(member: string): string;
  /** Sends a read to this member, whichever member leads. */
  range(member: string, query: RangeQuery): Promise<RangeResult>;
  /**
   * Stops all members and restarts them from the snapshot file. Resolves when they are serving.
   * @param onReplaced Called before they restart, and never for a file that is rejected.
   */
  restore(file: string, onReplaced: () => void): Promise<RestoreResult>;
}

/** Changes a member's flags so that it joins this cluster, instead of founding one. */
export const withJoinFlags = (
  flags: readonly string[],
  members: readonly ListedMember[],
): string[] => [
  ...flags.filter((flag) => !flag.startsWith('--initial-cluster')),
  `--initial-cluster=${members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join()}`,
  '--initial-cluster-state=existing',
];

export interface RestoreResult {
  readonly snapshotRevision: number;
  /** The revision at which the members resume. */
  readonly revision: number;
  /** The time at which the members were started. */
  readonly at: Time;
}
