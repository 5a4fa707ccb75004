// The dependencies of the verb handlers, built once at startup.
import type { Clock } from '../../runtime/time/clock.ts';
import type { AdmissionChain } from '../admission/chain.ts';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import type { TokenReviewResult } from '../auth/authentication/authenticator.ts';
import type { ServiceAccountTokens } from '../auth/authentication/service-account/token-authenticator.ts';
import type { Authorizer, RuleResolver } from '../auth/authorization/authorizer.ts';
import type { ResourceRegistry } from '../kinds/resource-registry.ts';
import type { Resource } from '../kinds/resource.ts';
import type { Release } from '../releases/release.ts';
import type { TypeRegistry } from '../schema/type-registry.ts';
import type { Validator } from '../schema/validator.ts';
import type { StorageProvider } from '../storage/index.ts';
import type { ServiceLookup } from '../webhook-client/service-resolver.ts';
import type { RestReply, RestRequest } from './rest-request.ts';

export interface RestDeps {
  readonly release: Release;
  readonly storage: StorageProvider<Resource>;
  readonly resources: ResourceRegistry;
  readonly types: TypeRegistry;
  readonly validator: Validator;
  /** With simulated nodes, returns the warning for a clientConfig whose webhook is skipped. */
  readonly findConversionWarning?:
    | ((client: JsonObject) => Promise<string | undefined>)
    | undefined;
  readonly admission: AdmissionChain;
  /** Evaluates SubjectAccessReviews. */
  readonly authorizer: Authorizer;
  /** Evaluates SelfSubjectRulesReviews. */
  readonly ruleResolver: RuleResolver;
  /** Evaluates TokenReviews. `client` is the fairness key of the requester. */
  readonly reviewToken: (
    token: string,
    audiences: readonly string[] | undefined,
    client: string,
  ) => Promise<TokenReviewResult>;
  readonly accountTokens: ServiceAccountTokens;
  /** A watch without timeoutSeconds lasts one to two times this long. */
  readonly minWatchTimeoutMs: number;
  /** Whether a deletion leaves the finalizers unchanged, because no garbage collector runs. */
  readonly ignoresPropagationPolicy?: boolean;
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** A fresh UUID. */
  readonly newUid: () => string;
  /** Audits writes by in-process clients. Undefined if auditing is disabled. */
  readonly auditHook?: AuditHook | undefined;
  /** Undefined unless the cluster has simulated nodes. */
  readonly simulation?: SimulationHooks | undefined;
  /** Undefined if this API must not connect to kubelets, Pods or Services. */
  readonly proxy?: ProxyDeps | undefined;
  readonly writeObservers?: Set<WriteObserver>;
  /** They are called in the same way for each get, list and watch. */
  readonly readObservers?: Set<WriteObserver>;
}

export interface ProxyDeps {
  /** In order of preference. */
  readonly kubeletAddressTypes: readonly string[];
  readonly services: ServiceLookup;
}

/** Is called at the start of each write request. It must handle a rejection of `reply`. */
export type WriteObserver = (request: RestRequest, reply: Promise<RestReply>) => void;

/** The operations that the API server calls on simulated nodes. */
export interface SimulationHooks {
  /** The simulated time, which a test can advance. */
  readonly clock: Clock;
  /**
   * Answers a request for a Pod's log, exec, attach, portforward or proxy subresource. Resolves to
   * undefined if the Pod's Node is not simulated.
   */
  connectToPod(request: RestRequest, pod: KubeObject): Promise<RestReply | undefined>;
  /** Answers a get or a list in the group metrics.k8s.io. */
  readMetrics(request: RestRequest): Promise<RestReply>;
}

/** Returns the time for the timestamps of objects. Credentials always use the server's clock. */
export const objectTimeMs = ({ simulation, clock }: RestDeps): number =>
  (simulation?.clock ?? clock).now();

/** Runs `work` with the request, or with a copy that collects audit data. */
export type AuditHook = (
  request: RestRequest,
  work: (request: RestRequest) => Promise<RestReply>,
) => Promise<RestReply>;
