// The calls between the page, the supervisor and the members. Every call passes through
// the supervisor, which is the members' network and holds their disks.
import type { ConsoleEvent, ControlCommand } from '../../console/events.ts';
import type { MemberControlCommand } from '../../console/member-link.ts';
import type { PeerReply, PeerRequest } from '../../store/consensus/peer-request.ts';
import type { MemberId, Message } from '../../store/consensus/raft/message.ts';
import type { ForwardOutcome, SnapshotMessage } from '../../store/consensus/transport.ts';
import type {
  RangeQuery,
  RangeResult,
  StoreStatus,
  WatchBatch,
  WatchQuery,
} from '../../store/kv.ts';
import type { Sink } from './channel.ts';
import type { DiskChange, DiskImage } from './disk-image.ts';
import type { EtcdCall, EtcdResponse, RestoreOptions } from './etcd-protocol.ts';

/** The name of the supervisor's worker. Any other worker is a member. */
export const supervisorName = 'supervisor';

/** The files that the build puts into the page for the workers. */
export interface Assets {
  readonly workerScript: Blob;
  /** The package's data files, by path. */
  readonly packageFiles: ReadonlyMap<string, string>;
}

export const memberCounts = [3, 5] as const;
export type MemberCount = (typeof memberCounts)[number];

export interface PlainRequest {
  readonly method: string;
  /** Includes the query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array | undefined;
}

export interface ResponseHead {
  readonly code: number;
  readonly warnings: readonly string[];
}

/** A response is its head, followed by the chunks of its body. */
export type ResponsePart = ResponseHead | Uint8Array;

/** The page calls these in the supervisor. */
export interface ClusterApi {
  /** Resolves when all members serve requests. */
  readonly start: (assets: Assets, memberCount: MemberCount) => Promise<void>;
  readonly apiRequest: (sink: Sink<ResponsePart>, request: PlainRequest) => Promise<void>;
  readonly consoleRequest: (sink: Sink<ResponsePart>, request: PlainRequest) => Promise<void>;
  readonly control: (command: ControlCommand) => Promise<string>;
  readonly callEtcd: (sink: Sink<EtcdResponse>, call: EtcdCall) => Promise<void>;
  readonly areControllersRunning: () => Promise<boolean>;
  /** Stops or restarts the clocks of the supervisor and the members. */
  readonly setSuspended: (isSuspended: boolean) => Promise<void>;
  readonly restoreSnapshot: (
    snapshot: Uint8Array,
    fileName: string,
    options?: RestoreOptions,
  ) => Promise<string>;
}

export type PeerCall =
  | {
      readonly type: 'forward';
      readonly payload: Uint8Array;
      readonly term: number;
      readonly from: MemberId;
    }
  | { readonly type: 'snapshot'; readonly message: SnapshotMessage; readonly chunks: Uint8Array[] }
  | {
      readonly type: 'request';
      readonly request: PeerRequest;
      readonly from: MemberId | undefined;
    };

export type PeerResult = ForwardOutcome | PeerReply | undefined;

/** A member calls these in the supervisor. */
export interface SupervisorApi {
  readonly writeDisk: (change: DiskChange) => void;
  /** Calls arrive in order, so the earlier changes are on the disk when this one returns. */
  readonly syncDisk: () => void;
  /** Announces that the member accepts peer messages. */
  readonly listen: () => void;
  readonly sendToPeer: (url: string, messages: readonly Message[]) => void;
  readonly callPeer: (url: string, call: PeerCall) => Promise<PeerResult>;
  readonly record: (events: readonly ConsoleEvent[]) => void;
  /** Reports a failure after which a process would exit. */
  readonly exit: (reason: string) => void;
}

export interface MemberStart extends Pick<Assets, 'packageFiles'> {
  readonly flags: readonly string[];
  readonly disk: DiskImage;
}

/** The supervisor calls these in a member. */
export interface MemberApi {
  /** Resolves when the member serves requests, which needs a quorum. */
  readonly start: (start: MemberStart) => Promise<void>;
  readonly setReachablePeers: (urls: readonly string[]) => void;
  readonly receiveFromPeer: (messages: readonly Message[]) => void;
  readonly answerPeer: (call: PeerCall) => Promise<PeerResult>;
  readonly command: (command: MemberControlCommand) => void;
  readonly apiRequest: ClusterApi['apiRequest'];
  readonly range: (query: RangeQuery) => Promise<RangeResult>;
  readonly watch: (sink: Sink<WatchBatch>, query: WatchQuery) => Promise<void>;
  readonly status: () => Promise<StoreStatus>;
  readonly compact: (revision: number) => Promise<number>;
  readonly callEtcd: ClusterApi['callEtcd'];
}

/** These bypass the channel, which a paused member does not read. */
export type MemberSignal = 'pause' | 'resume' | 'stop-clock' | 'start-clock';
