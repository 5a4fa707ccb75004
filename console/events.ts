// The console's events and control commands, shared by the server, the member processes and the UI.
// The UI renders each frame as a pure function of the events and a point in time.
import type { MessageFields, RaftState, TermRun, Verdict } from '../store/consensus/raft/report.ts';

export type { MessageFields, TermRun };
export type MemberRaftState = RaftState<string>;

/** Fractional Unix milliseconds, comparable between processes on one machine. */
export type Time = number;

/**
 * The stages of a request before it reaches the Raft log, in order. Later stages are derived from
 * log and watch events.
 */
export const requestStages = ['client', 'auth', 'admission', 'validation', 'transaction'] as const;
export type RequestStage = (typeof requestStages)[number];

/**
 * The breakpoints at which a write can be paused. Each is named after the step that it precedes.
 */
export const breakpoints = ['admission', 'transaction', 'disk', 'followers'] as const;
export type Breakpoint = (typeof breakpoints)[number];

/** Completes the phrase "held before". */
export const breakpointNames: Readonly<Record<Breakpoint, string>> = {
  admission: 'admission',
  transaction: 'the transaction',
  disk: 'the leader’s log write',
  followers: 'the followers reply',
};

export const faults = ['kill', 'pause', 'cut off', 'slow disk'] as const;
export type Fault = (typeof faults)[number];

/** The fields common to all events. `member` is a member name such as 'member-1'. */
interface EventBase {
  readonly at: Time;
  readonly member: string;
}

/** The fields of an object's metadata that decide when it is deleted. */
export const deletionFields = ['finalizers', 'ownerReferences', 'deletionTimestamp'] as const;
export type DeletionField = (typeof deletionFields)[number];

export interface KeyChange {
  /** The full key, such as `/registry/pods/default/web`. */
  readonly key: string;
  readonly type: 'put' | 'delete';
  readonly bytes: number;
  /** 1 for a new key. */
  readonly version: number;
  /** A short description of the value, such as `3 × nginx:1.29`. It never contains Secret data. */
  readonly summary: string;
  /** Those that the object has. Absent if it has none. */
  readonly deletionFields?: readonly DeletionField[] | undefined;
}

/** A changed field. At least one of `old` and `new` is present. */
export interface FieldChange {
  readonly path: string;
  readonly old?: string;
  readonly new?: string;
}

/** The change that a watch reported. For a deletion, `revision` is the object's last write. */
export interface WatchCause {
  readonly revision: number;
  readonly name: string;
  readonly isDeletion: boolean;
}

/** The step that set a field of a new object. `server` stands for metadata and the status. */
export type FieldSource = 'client' | 'default' | 'admission' | 'server';

export interface SourcedLine {
  readonly text: string;
  readonly source: FieldSource;
}

/** The fate of a received message. An injected fault can drop or hold it before Raft sees it. */
export type MessageOutcome = Verdict | 'dropped' | 'held';

/** A member's part in Raft. RaftObserver in the store says which heartbeats are reported. */
export type RaftEvent =
  | {
      readonly type: 'message';
      readonly to: string;
      readonly message: MessageFields;
      /** True if an injected fault kept the message from leaving. */
      readonly isDropped: boolean;
    }
  /**
   * A message arrived. This orders the member's later events after those of the sender. A held
   * message is reported again when it is released.
   */
  | {
      readonly type: 'received';
      readonly from: string;
      readonly message: MessageFields;
      readonly outcome: MessageOutcome;
    }
  | { readonly type: 'raft'; readonly state: MemberRaftState }
  /** The member has too many messages, and reports no more of them in this second. */
  | { readonly type: 'messages-omitted' };

/** The commands of the lessons on a full store and on encryption. None takes an argument. */
export const storageActions = [
  'space',
  'limit-space',
  'defrag',
  'disarm',
  'start-encryption',
  'stop-encryption',
] as const;
export type StorageAction = (typeof storageActions)[number];

/** The sizes of one member's database, and the other values that an operator monitors. */
export interface MemberSpace {
  readonly member: string;
  readonly fileBytes: number;
  readonly inUseBytes: number;
  readonly quotaBytes: number;
  /** True while the NOSPACE alarm is active. */
  readonly hasAlarm: boolean;
  readonly hasLeader: boolean;
  /** The mean duration of its latest WAL syncs. */
  readonly syncSeconds: number;
}

/** The tables that a lesson can show below the diagram. The first two describe one key. */
export const monitorTypes = ['managers', 'bytes', 'space', 'health', 'members'] as const;

export interface MonitorQuery {
  readonly type: (typeof monitorTypes)[number];
  readonly key?: string;
}

/** An entry of the cluster's member list. */
export interface ListedMember {
  /** In hexadecimal, as etcdctl prints it. */
  readonly id: string;
  readonly name: string;
  readonly peerUrl: string;
  readonly isLearner: boolean;
  readonly hasStarted: boolean;
}

/** A key in one member's own copy of the data. */
export interface KeyCopy {
  readonly member: string;
  /** The key's mod revision, or 0 if the member has no such key. */
  readonly revision: number;
  readonly summary: string;
}

/** The names of two members. */
export type Link = readonly [string, string];

/** Returns the members that these links join to the member. */
export const peersIn = (links: readonly Link[], member: string): string[] =>
  links
    .filter((link) => link.includes(member))
    .flatMap((link) => link.filter((it) => it !== member));

export type ConsoleEvent = EventBase &
  (
    | {
        readonly type: 'request';
        readonly id: string;
        readonly method: string;
        /** The path, including its query string. */
        readonly path: string;
        /** The User-Agent header. */
        readonly agent: string;
        /** The Kubernetes verb, such as get, list, watch or create. */
        readonly verb: string;
        /** The resource, such as `deployments`. Empty for a non-resource request. */
        readonly plural: string;
        readonly namespace: string;
        readonly name: string;
        /** Set for a call to the etcd API. Its `plural` is `keys`, and its `name` is the key. */
        readonly etcdCall?: { readonly isRange: boolean; readonly isSerializable: boolean };
      }
    | {
        readonly type: 'user';
        readonly id: string;
        readonly user: string;
        /**
         * The client's W3C Trace Context. If `isParent` is true, the request continues that trace;
         * otherwise it only links to it.
         */
        readonly trace?: {
          readonly traceId: string;
          readonly spanId: string;
          readonly isSampled: boolean;
          readonly state: string;
          readonly isParent: boolean;
        };
      }
    /** The request has passed this stage. */
    | { readonly type: 'passed'; readonly id: string; readonly stage: RequestStage }
    /** The fields that defaulting and admission changed, up to 200, and a new object's YAML. */
    | {
        readonly type: 'defaulted';
        readonly id: string;
        readonly changes: readonly FieldChange[];
        readonly lines: readonly SourcedLine[];
      }
    | RaftEvent
    /** The links that are cut from now on. */
    | { readonly type: 'links'; readonly cut: readonly Link[] }
    /**
     * The request submits its store transaction. `expected` is the required mod revision, or 0 if
     * the key must not exist.
     */
    | {
        readonly type: 'txn';
        readonly id: string;
        readonly key: string;
        readonly expected: number;
        readonly deletes: boolean;
        readonly bytes: number;
        /** The number of further operations, such as a quota update. */
        readonly others: number;
      }
    /** The request is paused at a breakpoint until a `released` event follows. */
    | { readonly type: 'held'; readonly id: string; readonly breakpoint: Breakpoint }
    | { readonly type: 'released'; readonly id: string; readonly breakpoint: Breakpoint }
    /** The breakpoints that will pause this client's next write. All viewers share them. */
    | {
        readonly type: 'armed';
        readonly breakpoints: readonly Breakpoint[];
        readonly client: string;
      }
    /**
     * An entry was appended to this member's log but is not persisted yet. `ids` lists this
     * member's requests in it.
     */
    | {
        readonly type: 'entry';
        readonly index: number;
        readonly term: number;
        readonly bytes: number;
        readonly ids: readonly string[];
      }
    /**
     * Member `by` has persisted all entries up to `index`. A leader also reports this for its
     * followers.
     */
    | { readonly type: 'saved'; readonly index: number; readonly by: string }
    | { readonly type: 'committed'; readonly index: number }
    /**
     * This member applied the entry. `revision` is the resulting revision, and is absent if the
     * entry wrote nothing.
     */
    | { readonly type: 'applied'; readonly index: number; readonly revision?: number }
    /** Keys changed at this revision. `user` is the writer, if known. */
    | {
        readonly type: 'changed';
        readonly revision: number;
        readonly changes: readonly KeyChange[];
        /** The number of further changes, which are not listed. */
        readonly more: number;
        readonly user?: string;
      }
    /** A user wrote this key. `request` is absent for a built-in controller. */
    | {
        readonly type: 'written';
        readonly revision: number;
        readonly key: string;
        readonly user: string;
        readonly request?: string;
      }
    /** A built-in controller made its last write to the object `name` because of a watch event. */
    | {
        readonly type: 'reconciled';
        readonly user: string;
        readonly name: string;
        readonly cause: WatchCause;
      }
    /** The change was delivered to these watches, which are identified by their request IDs. */
    | {
        readonly type: 'delivered';
        readonly revision: number;
        readonly ids: readonly string[];
        /** The number of further watches, which are not listed. */
        readonly more: number;
      }
    /** A watch has sent the event of this revision, after an injected delay. */
    | { readonly type: 'late'; readonly id: string; readonly revision: number }
    /**
     * The response status. `message` is the error message, and `expected` is the revision of the
     * client's copy in a conflict.
     */
    | {
        readonly type: 'response';
        readonly id: string;
        readonly code: number;
        readonly message?: string | undefined;
        readonly expected?: number | undefined;
      }
    | { readonly type: 'ended'; readonly id: string }
    /**
     * A member's Raft status, polled ten times per second and emitted when it changes.
     * `sinceHeartbeatMs` and `electionTimeoutMs` are 0 unless the leader's heartbeats are late.
     */
    | {
        readonly type: 'status';
        readonly role: 'leader' | 'follower' | 'candidate';
        readonly leader?: string;
        readonly term: number;
        /** The last entry in the log, which may not be on disk yet. */
        readonly lastIndex: number;
        readonly committed: number;
        readonly applied: number;
        readonly sinceHeartbeatMs: number;
        readonly electionTimeoutMs: number;
        readonly revision: number;
        /** The compaction revision. Absent if the store has never been compacted. */
        readonly compacted?: number;
      }
    /** The member list after the log entry `applied`. A member reports it at first, and when it changes. */
    | {
        readonly type: 'membership';
        readonly applied: number;
        readonly members: readonly ListedMember[];
      }
    /** A `read` command has read a key from each member's own copy. */
    | { readonly type: 'copies-read'; readonly copies: readonly KeyCopy[] }
    /** A control command has been sent to the members. */
    | {
        readonly type: 'executed';
        readonly command: ControlCommand['type'];
        readonly details: ControlCommand;
      }
    /** A member has defragmented its database or disarmed an alarm, for any client. */
    | { readonly type: 'maintained'; readonly task: 'defragment' | 'disarm' }
    /** A member has finished a storage task. */
    | {
        readonly type: 'task-done';
        readonly taskId: number;
        readonly result: MemberSpace | { readonly error: string };
      }
    /** All running members have carried out this action. */
    | {
        readonly type: 'storage';
        readonly action: StorageAction;
        readonly spaces: readonly MemberSpace[];
      }
    | { readonly type: 'challenge-set-up' }
    /** A snapshot is being taken at this revision. */
    | { readonly type: 'snapshot'; readonly revision: number }
    /** The members were restarted from a snapshot, and continue at `revision`. */
    | {
        readonly type: 'restored';
        readonly fileName: string;
        readonly snapshotRevision: number;
        /** The first few recorded changes that came after the snapshot. */
        readonly discarded: readonly (Pick<KeyChange, 'key' | 'type'> & { revision: number })[];
        readonly revision: number;
      }
    /** A member's process or fault injection state changed. */
    | {
        readonly type: 'state';
        readonly state: 'running' | 'down' | 'paused' | 'cut off' | 'slow disk' | 'starting';
      }
    /** Request counts for an interval in which more requests arrived than were sampled. */
    | {
        readonly type: 'rate';
        readonly requests: number;
        readonly writes: number;
        readonly sampled: number;
        readonly overMs: number;
      }
  );

export type EventOfType<Type extends ConsoleEvent['type']> = Extract<ConsoleEvent, { type: Type }>;
export type MemberState = EventOfType<'state'>['state'];

/** A command that a viewer can send if the console runs in control mode. */
export type ControlCommand =
  | { readonly type: 'hold'; readonly breakpoint: Breakpoint; readonly client: string }
  | { readonly type: 'unhold'; readonly breakpoint: Breakpoint }
  /** An empty `id` releases every held write. */
  | { readonly type: 'release'; readonly id: string }
  /** `member` is a member name, `leader`, or `follower` for any running follower. */
  | { readonly type: 'fault'; readonly member: string; readonly fault: Fault }
  /** Cuts a member off at the moment at which kubectl's next write is about to enter the log. */
  | { readonly type: 'cut-off-at-write'; readonly member: string }
  /** Makes these members start an election together. `followers` stands for all of them. */
  | { readonly type: 'time-out'; readonly members: readonly string[] }
  /** Cuts or repairs the link between two members. */
  | { readonly type: 'cut-link' | 'heal-link'; readonly members: readonly string[] }
  /** Cuts each link between these members and the others. */
  | { readonly type: 'partition'; readonly members: readonly string[] }
  /** Like `partition`, at the moment at which kubectl's next write is about to enter the log. */
  | { readonly type: 'partition-at-write'; readonly members: readonly string[] }
  | { readonly type: 'storage'; readonly action: StorageAction }
  /** Reads the last values of the key as they are stored, without decrypting them. */
  | { readonly type: 'bytes'; readonly key: string }
  /** Waits until each running member has all committed entries. */
  | { readonly type: 'await-recovery' }
  /** `member` is a member name or `all`. */
  | { readonly type: 'heal'; readonly member: string }
  /** Revision 0 means the current revision. */
  | { readonly type: 'compact'; readonly revision: number }
  /** Starts or stops the scheduler, the kubelet and the workload controllers. */
  | { readonly type: 'controllers'; readonly isRunning: boolean }
  /** Delays the events of all watches until the next `heal`. It needs test controls. */
  | { readonly type: 'lag' }
  /** Like `lag`, but no event arrives before the next `heal`. */
  | { readonly type: 'stall' }
  /** Restarts all members from this snapshot file on the server's machine. */
  | { readonly type: 'restore'; readonly file: string }
  /** Makes a serializable read of the key on each member. */
  | { readonly type: 'read'; readonly key: string }
  /** Precedes a challenge's setup. It ends the current attempt, and heals all members. */
  | { readonly type: 'prepare-challenge'; readonly number?: number }
  /** Starts an attempt at a challenge, whose setup last wrote at `revision`. */
  | { readonly type: 'challenge'; readonly number: number; readonly revision: number }
  /** Fails unless the challenge that was set up last is solved. */
  | { readonly type: 'check' }
  /** Creates a single-use login link for another browser. */
  | { readonly type: 'link' };

const isOneOf = <T extends string>(values: readonly T[], value: unknown): value is T =>
  values.some((each) => each === value);

/** Returns undefined if the value is not a valid command. */
export function parseControlCommand(value: unknown): ControlCommand | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const fields = value as Record<string, unknown>; // Safe because it is a non-null object.
  const { type, breakpoint, client, id, member, fault, revision, file, isRunning } = fields;
  const { key, number, members, action } = fields;
  const isShortString = (text: unknown): text is string =>
    typeof text === 'string' && text.length <= 1024;
  switch (type) {
    case 'hold':
      return isOneOf(breakpoints, breakpoint) && isShortString(client)
        ? { type, breakpoint, client }
        : undefined;
    case 'unhold':
      return isOneOf(breakpoints, breakpoint) ? { type, breakpoint } : undefined;
    case 'release':
      return isShortString(id) ? { type, id } : undefined;
    case 'fault':
      return isShortString(member) && isOneOf(faults, fault) ? { type, member, fault } : undefined;
    case 'heal':
    case 'cut-off-at-write':
      return isShortString(member) ? { type, member } : undefined;
    case 'time-out':
    case 'cut-link':
    case 'heal-link':
    case 'partition':
    case 'partition-at-write':
      return Array.isArray(members) && members.every(isShortString) ? { type, members } : undefined;
    case 'compact':
      return Number.isSafeInteger(revision) ? { type, revision: Number(revision) } : undefined;
    case 'controllers':
      return typeof isRunning === 'boolean' ? { type, isRunning } : undefined;
    case 'restore':
      return isShortString(file) ? { type, file } : undefined;
    case 'storage':
      return isOneOf(storageActions, action) ? { type, action } : undefined;
    case 'read':
    case 'bytes':
      return isShortString(key) && key !== '' ? { type, key } : undefined;
    case 'challenge':
      return typeof number === 'number' && Number.isSafeInteger(revision)
        ? { type, number, revision: Number(revision) }
        : undefined;
    case 'prepare-challenge':
      return typeof number === 'number' ? { type, number } : { type };
    case 'await-recovery':
    case 'check':
    case 'lag':
    case 'stall':
    case 'link':
      return { type };
    default:
      return undefined;
  }
}
