// The dependencies of the verb handlers, built once at startup, and the per-write context.
import { encodeUtf8, decodeUtf8 } from '../../runtime/utf8.js';
import type { AdmissionChain } from '../admission/chain.js';
import type { TokenReviewResult } from '../auth/authentication/authenticator.js';
import {
  createUsageTracker,
  quotaLockKey,
} from '../admission/plugins/resource-quota/usage-tracker.js';
import type { Authorizer, RuleResolver } from '../auth/authorization/authorizer.js';
import type { ServiceAccountTokens } from '../auth/authentication/service-account/token-authenticator.js';
import { formatTime } from '../apimachinery/time.js';
import { fairnessKey, type UserInfo } from '../apimachinery/user-info.js';
import type { ResourceRegistry } from '../kinds/resource-registry.js';
import { apiVersionOf, type JsonObject, type KubeObject } from '../apimachinery/kube-object.js';
import type { AllocationContext, Converter, Resource, StrategyContext } from '../kinds/resource.js';
import { nodePortKeyPrefix } from '../kinds/core/service/allocation.js';
import { portsInBitmap, updateBitmap } from '../storage/node-port-bitmap.js';
import type { TypeRegistry } from '../schema/type-registry.js';
import { encodeObject } from '../schema/protobuf/encode.js';
import type { Validator } from '../schema/validator.js';
import type { KeyLayout } from '../storage/keys.js';
import type { Conversion } from '../storage/codec.js';
import type { WritePrecondition } from '../storage/preconditions.js';
import type { StorageTarget, ObjectStore } from '../storage/object-store.js';
import { mapStoreErrors } from '../storage/store-errors.js';
import type { WatchCache, WatchCacheManager } from '../storage/cache/watch-cache-manager.js';
import { prefixEnd, type KeyValueStore } from '../../store/index.js';
import type { Clock } from '../../runtime/clock.js';
import type { WebhookConverter } from '../webhook-client/conversion-review.js';
import type { ServiceLookup } from '../webhook-client/service-resolver.js';
import type { WriteParameters } from './query-options.js';
import { sizeOf, type RestRequest, type RestReply } from './rest-request.js';
import { WriteYielder } from './write-yielder.js';

export interface RestDeps {
  readonly store: KeyValueStore;
  readonly objects: ObjectStore;
  readonly caches: WatchCacheManager;
  readonly layout: KeyLayout;
  readonly resources: ResourceRegistry;
  readonly types: TypeRegistry;
  readonly validator: Validator;
  /** For custom resources whose versions a webhook converts. */
  readonly convertByWebhook: WebhookConverter;
  /** With simulated nodes, returns the warning for a clientConfig whose webhook is skipped. */
  readonly findConversionWarning?:
    ((client: JsonObject) => Promise<string | undefined>) | undefined;
  /** Serves such resources only as they are stored, so that no webhook is called. */
  readonly skipsConversionWebhooks?: boolean;
  readonly admission: AdmissionChain;
  /** Evaluates SubjectAccessReviews. */
  readonly authorizer: Authorizer;
  /** Evaluates SelfSubjectRulesReviews. */
  readonly ruleResolver: RuleResolver;
  /** Evaluates TokenReviews. */
  /** `client` is the fairness key of the requester. */
  readonly reviewToken: (
    token: string,
    audiences: readonly string[] | undefined,
    client: string,
  ) => Promise<TokenReviewResult>;
  /** Issues ServiceAccount tokens. */
  readonly accountTokens: ServiceAccountTokens;
  /** A watch without timeoutSeconds lasts one to two times this long. */
  readonly minWatchTimeoutMs: number;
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
  connectToPod(
    deps: RestDeps,
    request: RestRequest,
    pod: KubeObject,
  ): Promise<RestReply | undefined>;
  /** Answers a get or a list in the group metrics.k8s.io. */
  readMetrics(deps: RestDeps, request: RestRequest): Promise<RestReply>;
}

/** Returns the time for the timestamps of objects. Credentials always use the server's clock. */
export const objectTimeMs = ({ simulation, clock }: RestDeps): number =>
  (simulation?.clock ?? clock).now();

/** Runs `work` with the request, or with a copy that collects audit data. */
export type AuditHook = (
  request: RestRequest,
  work: (request: RestRequest) => Promise<RestReply>,
) => Promise<RestReply>;

/** The state of one write, shared by the stages of create, update and patch. */
export interface WriteContext {
  readonly deps: RestDeps;
  readonly request: RestRequest;
  readonly resource: Resource;
  readonly parameters: WriteParameters;
  /** The field manager: the `fieldManager` parameter, or else derived from the user agent. */
  readonly manager: string;
  readonly now: string;
  readonly context: StrategyContext;
  readonly yielder: WriteYielder;
}

const maxManagerLength = 128;

export function createWriteContext(
  deps: RestDeps,
  request: RestRequest,
  parameters: WriteParameters,
  resource: Resource = request.resource,
): WriteContext {
  const now = formatTime(objectTimeMs(deps));
  const manager =
    parameters.fieldManager === ''
      ? request.userAgent.slice(0, maxManagerLength)
      : parameters.fieldManager;
  const context: StrategyContext = {
    now,
    random: deps.random,
    user: request.user.name,
    requester: request.user,
    warn: request.warn,
    listAllocated: (keyPrefix) => allocated(deps, keyPrefix),
  };
  const yielder = new WriteYielder(sizeOf(request), request);
  return { deps, request, resource, parameters, manager, now, context, yielder };
}

/**
 * The context for allocating cluster IPs and node ports. `preconditions` are the write's preconditions.
 */
export const allocationContext = (
  { deps, context }: WriteContext,
  preconditions: WritePrecondition[],
): AllocationContext => ({
  ...context,
  preconditions,
  stored: async (group, plural) => {
    const resource = deps.resources.find(group, 'v1', plural);
    if (resource === undefined) return [];
    const cache = cacheOf(deps, resource);
    await cache.ready({ type: 'fresh' });
    return cache.all();
  },
});

export const cacheOf = (deps: RestDeps, resource: Resource): WatchCache =>
  deps.caches.for(resource);

/** Returns the object's watch cache key: `namespace/name` or `name`. */
export const pathOf = (resource: Resource, namespace: string | undefined, name: string): string =>
  resource.scope === 'Namespaced' ? `${namespace ?? ''}/${name}` : name;

export function storageTarget(
  deps: RestDeps,
  resource: Resource,
  namespace: string | undefined,
  name: string,
  user?: UserInfo,
): StorageTarget {
  const { allocations: claims } = resource.strategy;
  const { converter } = resource;
  const { root } = deps.layout;
  const key = deps.layout.key(resource, namespace, name);
  const cache = cacheOf(deps, resource);
  return {
    key,
    codec: cache.kind.codec,
    cachedBytes: (revision) => {
      const entry = cache.at(key.slice(cache.kind.prefix.length));
      return entry?.revision === revision ? entry.computedBytes : undefined;
    },
    group: resource.group,
    plural: resource.plural,
    kind: resource.kind,
    name,
    conversion: converter && conversionOf(deps, resource, converter, user),
    claims:
      claims && ((object) => claims(object).map((claim) => ({ ...claim, key: root + claim.key }))),
    protobufBytes: resource.isCustom === true ? undefined : protobufBytes,
    mirrorClaims:
      claims && deps.layout.layout === 'kubernetes' ? bitmapMirror(deps, claims) : undefined,
    trackUsage: createUsageTracker(deps, resource, namespace, key),
    line: quotaLockKey(deps, resource, namespace),
  };
}

const protobufBytes = (object: KubeObject): number =>
  encodeObject(object)?.message.length ?? Infinity;

/** Returns the claimed names below a prefix, and the node ports that kube-apiserver allocated. */
async function allocated(
  { store, layout }: RestDeps,
  prefix: string,
): Promise<ReadonlySet<string>> {
  const claimed = await listKeySuffixes(store, layout.root + prefix);
  if (prefix !== nodePortKeyPrefix || layout.layout !== 'kubernetes') return claimed;
  const ports = (await portsInBitmap(store, layout.root)) ?? [];
  return new Set([...claimed, ...ports.map(String)]);
}

function bitmapMirror(
  { store, layout }: RestDeps,
  claims: NonNullable<Resource['strategy']['allocations']>,
): NonNullable<StorageTarget['mirrorClaims']> {
  const portsOf = (object: KubeObject | undefined): number[] =>
    (object === undefined ? [] : claims(object))
      .filter(({ key }) => key.startsWith(nodePortKeyPrefix))
      .map(({ key }) => Number(key.slice(nodePortKeyPrefix.length)));
  return (before, after) => updateBitmap(store, layout.root, portsOf(before), portsOf(after));
}

function conversionOf(
  deps: RestDeps,
  { group, version }: Resource,
  { stored, convert }: Converter,
  user: UserInfo | undefined,
): Conversion {
  const options = user && { fairnessKey: fairnessKey(user) };
  const to = (apiVersion: string) => async (object: KubeObject) => {
    const [converted = object] = await convert([object], apiVersion, options);
    return converted;
  };
  return {
    codec: cacheOf(deps, stored).kind.codec,
    toStored: to(apiVersionOf(stored.group, stored.version)),
    fromStored: to(apiVersionOf(group, version)),
  };
}

/** Returns the suffixes of all keys under a prefix. */
export async function listKeySuffixes(
  store: KeyValueStore,
  prefix: string,
): Promise<ReadonlySet<string>> {
  const key = encodeUtf8(prefix);
  const { kvs } = await mapStoreErrors(store.range({ key, end: prefixEnd(key), keysOnly: true }));
  return new Set(kvs.map((kv) => decodeUtf8(kv.key).slice(prefix.length)));
}
