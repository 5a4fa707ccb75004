// Dependencies shared by all startup steps: store, clock, logger, credentials and shutdown hooks.
import type { Clock } from '../../runtime/time/clock.ts';
import type { ClusterEvent, FaultInjector, Member, Trace } from '../../store/index.ts';
import type { PodBehaviorFunction, PodBehaviorRule } from '../../simulation/behaviors/types.ts';
import type { Simulation } from '../../simulation/simulation.ts';
import type { ManagedEncryption } from '../../apiserver/encryption/managed-encryption.ts';
import type { KeyOperations } from '../../apiserver/http/endpoints/key-types.ts';
import type { ApiDeps } from '../../apiserver/api-deps.ts';
import type { Release } from '../../apiserver/releases/release.ts';
import type { Timeline } from '../../apiserver/storage/revision-timeline.ts';
import type { Rules } from '../test-controls/rules-file.ts';
import type { InitialObjects } from './initial-objects/initial-objects.ts';
import type { AdmissionSetup } from './admission/enabled-plugins.ts';
import type { KeyUsers } from './keys/key-users.ts';
import type { ServerHost } from './server-host.ts';
import type { ShutdownStack } from './shutdown-stack.ts';
import type { Log } from './logger.ts';
import type { Encryption } from './storage-backend/encryption.ts';
import type { MemberSharedSettings } from './storage-backend/shared-settings.ts';
import type { OpenStore } from './storage-backend/types.ts';
import type { MutableCredentials } from './certs/credential-files.ts';
import type { CertificateSource } from './certs/certificate-source.ts';
import type { ServerJoinTarget } from './certs/join-credentials.ts';
import type { Memory } from '../../runtime/memory/memory.ts';

/** The dependencies that the caller injects into a server. */
export interface ServerDeps {
  readonly memory: Memory;
  readonly host: ServerHost;
  readonly clock: Clock;
  /** Returns a uniform number in [0, 1). */
  readonly random: () => number;
  readonly log: Log;
  /** Receives the Raft and membership events of a multi-member cluster. */
  readonly onClusterEvent: (event: ClusterEvent) => void;
  /** Receives every API warning that is returned to a client, including duplicates. */
  readonly onWarning: (text: string) => void;
  /** Collects the sources of the metric of certificate expiry. */
  readonly certificateSources?: CertificateSource[] | undefined;
  /** The console's fault injector, if fault injection is enabled. */
  readonly faultInjector?: FaultInjector | undefined;
  /** The cluster that --join names. */
  readonly join?: ServerJoinTarget | undefined;
  /** The content of --encryption-provider-config, for a host that has no files. */
  readonly encryptionConfig?: string | undefined;
  readonly podBehavior?: PodBehaviorFunction | undefined;
  /** Rules that take precedence over those of --pod-behavior-file. */
  readonly podBehaviorRules?: readonly PodBehaviorRule[] | undefined;
  /** Objects to create before the server is ready. A reset restores them. */
  readonly initialObjects?: InitialObjects | undefined;
  /** The revision at which a store in memory starts. */
  readonly initialRevision?: number | undefined;
  /** Runs at shutdown if the store is in memory, when no request can write to it any more. */
  readonly beforeMemoryStoreCloses?: ((member: Member) => Promise<void>) | undefined;
  /** Starts the test controls, without their routes, even if no flag asks for them. */
  readonly alwaysHasTestControls?: boolean | undefined;
  /** Never connects to the Nodes, Pods and Services that objects name, except for webhooks. */
  readonly neverProxies?: boolean | undefined;
  /** Calls no webhook, not even one that has a URL. */
  readonly skipsWebhooks?: boolean | undefined;
  /** Replaces the release of the flags. */
  readonly reportedRelease?: Release | undefined;
}

export interface ClusterKeys {
  readonly operations: KeyOperations;
  /** Takes part in the `keys` commands until the server stops. Call it once the server is ready. */
  readonly start: (deps: Pick<ApiDeps, 'store' | 'caches'>) => void;
}

export interface ServerContext extends OpenStore, ServerDeps {
  /** The store is a backup: writes are rejected and no webhook is called. */
  readonly isBackup?: true;
  readonly trace: Trace;
  /** Undefined without --encryption-provider-config. */
  readonly encryption: Encryption | undefined;
  /** These are undefined unless the server has a data directory. */
  readonly managedEncryption?: ManagedEncryption | undefined;
  readonly keyUsers?: KeyUsers | undefined;
  readonly keys?: ClusterKeys | undefined;
  /** Undefined unless the server can have peers. */
  readonly sharedSettings?: MemberSharedSettings | undefined;
  readonly lifetime: ShutdownStack;
  /** Aborts when startup is canceled. */
  readonly starting: AbortSignal;
  readonly credentials: MutableCredentials;
  readonly admissionSetup: AdmissionSetup;
  /** Records the time and author of each revision. */
  readonly timeline: Timeline;
  /** Undefined unless the cluster has simulated nodes. */
  readonly simulation?: Simulation | undefined;
  /** Undefined unless a flag asks for test controls. */
  readonly testRules?: Rules | undefined;
}
