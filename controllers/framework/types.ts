// The interface that a controller implements, and the context that it receives.
import type {
  ServerAddress,
  ServerEndpoint,
} from '../../apiserver/bootstrap/kubernetes-service.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { CsrSigner } from '../../apiserver/pki/pki.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import type { AggregatedApis } from './aggregated-apis.ts';
import type { ControllerApi } from './controller-api.ts';
import type { CollectorHandle } from './collector-handle.ts';
import type { ListerReconciler } from './reconcile/reconciler.ts';

export interface Controller {
  /** The name used in --controllers. */
  readonly name: string;
  /**
   * True for a controller that is part of the API server. It cannot be disabled, and the server is
   * not ready until it has started, except as `watchesLargeKind` says.
   */
  readonly isCore?: boolean;
  /**
   * True for a core controller whose kind can take long to load from an external etcd. Readiness
   * does not wait for it there.
   */
  readonly watchesLargeKind?: boolean;
  /** Delays the start in each term. Nothing then waits for the controller. */
  readonly startDelayMs?: number;
  /**
   * They start one after the other. A function is called in each leadership term, and returns
   * undefined if this server does not need its reconciler.
   */
  readonly reconcilers?: readonly (
    | ListerReconciler
    | ((context: ControllerContext) => ListerReconciler | undefined)
  )[];
  /** Starts the work that a reconciler cannot do. Resolves once its informers have synced. */
  readonly start?: (context: ControllerContext) => Promise<void> | void;
  /**
   * The objects that the controller would create in a new cluster. They are written during
   * bootstrap.
   */
  readonly seeds?: (settings: ControllerSettings) => readonly KubeObject[];
}

export interface ControllerContext extends ControllerSettings {
  readonly api: ControllerApi;
  readonly clock: Clock;
  /** Aborts when the server stops or loses leadership. */
  readonly signal: AbortSignal;
  /** Logs a persistent failure. `about` identifies the affected work item. */
  readonly report: (error: unknown, about?: string) => void;
}

/** Settings for individual controllers. */
export interface ControllerSettings {
  /** The compaction interval, which is also how much history is kept. 0 disables compaction. */
  readonly compactEveryMs?: number | undefined;
  /** How long an Event is kept after its last write. 0 keeps Events forever. */
  readonly eventTtlMs?: number | undefined;
  /** Issues certificates for the built-in CSR signers. */
  readonly csrSigner?: CsrSigner | undefined;
  /** This server's endpoint of the `kubernetes` Service. */
  readonly address?: ServerAddress | undefined;
  /** Lists the endpoints of all live servers. Undefined if no other server can share the store. */
  readonly liveServers?: (() => Promise<readonly ServerEndpoint[]>) | undefined;
  /** The CA that verifies the server's certificate. If undefined, it is not published. */
  readonly rootCa?: RootCa | undefined;
  /** Undefined if the garbage collector is disabled. */
  readonly garbageCollector?: CollectorHandle | undefined;
  /** Undefined if aggregation is off. */
  readonly aggregatedApis?: AggregatedApis | undefined;
}

export interface RootCa {
  /** The CA bundle, in PEM format. */
  readonly bundle: string;
  /** The data of the extension-apiserver-authentication ConfigMap. */
  readonly authenticationInfo: Readonly<Record<string, string>>;
  /** Subscribes to changes and returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
}
