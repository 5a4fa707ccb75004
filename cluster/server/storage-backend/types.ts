// Types shared by the embedded and external storage backends.
import type { Leadership } from '../../../controllers/framework/leader-election.ts';
import type { ReloadDeps } from '../file-watcher.ts';
import type { ServerJoinTarget } from '../certs/join-credentials.ts';
import type { Log } from '../logger.ts';
import type { ServerHost } from '../server-host.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type {
  ClusterEvent,
  KeyValueStore,
  Member,
  FaultInjector,
  MemberApi,
  SharedSettings,
  Tracer,
} from '../../../store/index.ts';
import type { NoLeaderTimeout } from './no-leader-timeout.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

/** A condition in which the store's changes do not reach this server. */
export interface Outage {
  readonly reason: string;
}

/** Resolves to the current outage, if there is one. It never rejects. */
export type FindOutage = () => Promise<Outage | undefined>;

export interface PeerTlsControls {
  /** Makes new connections use the CA files in pki/ as they are now. */
  readonly reload: () => Promise<void>;
  readonly reconnect: () => void;
}

export interface OpenStore {
  readonly store: KeyValueStore;
  /** True for an external etcd, where each read is a gRPC call. */
  readonly isExternal?: true;
  /** Undefined if the store is an external etcd. */
  readonly node: MemberApi | undefined;
  /** Undefined if the store is an external etcd. */
  readonly snapshots?: Pick<
    Member,
    'snapshotSchedule' | 'sealSnapshots' | 'prepareSnapshots' | 'eraseCompacted'
  >;
  /** Set only if the peers' certificates are from the cluster's CA. */
  readonly peerTls?: PeerTlsControls | undefined;
  /** Set only for an embedded member that can have peers. */
  readonly noLeaderTimeout?: Pick<NoLeaderTimeout, 'hasExpired'> | undefined;
  /** Undefined if no other server can write to the store, so that no change can be missed. */
  readonly findOutage?: FindOutage | undefined;
  /** Set only for an in-memory store, because persistent data must never be reset. */
  readonly inMemory: Member | undefined;
  /** This server's leadership among the servers that share the store. */
  readonly leadership: Leadership;
  /** Whether other servers may be using the store now. Undefined if none ever can. */
  readonly isShared?: (() => Promise<boolean>) | undefined;
  /** Hands the controllers to another server for good. Only an external etcd needs this step. */
  readonly resign?: () => Promise<void>;
  /** Called if the server fails to start, while the store is still open. */
  readonly onStartFailed?: () => Promise<void>;
  /** Rejects when the store has failed and the process must exit. */
  readonly failed: Promise<never>;
  /** Resolves when this member was removed from its cluster. */
  readonly removed: Promise<void>;
}

/**
 * Fails the startup of a member that was removed while it was down, which would otherwise wait
 * forever.
 */
export class MemberRemovedError extends Error {
  constructor() {
    super('this member was removed from its cluster');
    this.name = 'MemberRemoved';
  }
}

export interface OpenStoreDeps extends Pick<ReloadDeps, 'certificateSources'> {
  readonly host: Pick<ServerHost, 'openTransport' | 'storage'>;
  readonly clock: Clock;
  readonly random: () => number;
  /** Cancels the wait for a quorum. */
  readonly signal: AbortSignal | undefined;
  /** Its signal aborts when the server stops. */
  readonly lifetime: { readonly signal: AbortSignal };
  readonly log: Log;
  readonly trace: Tracer;
  readonly faultInjector?: FaultInjector | undefined;
  readonly memory?: Memory;
  readonly join?: ServerJoinTarget | undefined;
  readonly sharedSettings?: SharedSettings | undefined;
  readonly initialRevision?: number | undefined;
  /** Receives Raft and membership events. */
  readonly onClusterEvent: (event: ClusterEvent) => void;
}
