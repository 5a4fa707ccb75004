// The dependencies of the verb handlers, built once at startup, and the per-write context.
import type { AdmissionChain } from '../admission/chain.js';
import type { TokenReview } from '../auth/authentication/authenticator.js';
import { ledgerOf, quotaLine } from '../admission/plugins/resource-quota/usage-tracker.js';
import type { Authorizer, RuleResolver } from '../auth/authorization/authorizer.js';
import type { AccountTokens } from '../auth/authentication/service-account/token-authenticator.js';
import { formatTime } from '../apimachinery/time.js';
import { askerOf, type UserInfo } from '../apimachinery/user-info.js';
import type { Catalog } from '../kinds/resource-registry.js';
import { apiVersionOf, type KubeObject } from '../apimachinery/kube-object.js';
import type { AllocationContext, Converter, Resource, StrategyContext } from '../kinds/resource.js';
import { portPrefix } from '../kinds/core/service/allocation.js';
import { portsInBitmap, updateBitmap } from '../storage/node-port-bitmap.js';
import type { TypeRegistry } from '../schema/type-registry.js';
import { encodeObject } from '../schema/protobuf/encode.js';
import type { Validator } from '../schema/validator.js';
import type { KeyLayout } from '../storage/keys.js';
import type { Conversion } from '../storage/conversion.js';
import type { Guard } from '../storage/preconditions.js';
import type { ObjectPlace, ObjectStore } from '../storage/object-store.js';
import { guarded } from '../storage/store-errors.js';
import type { WatchCache, WatchCaches } from '../storage/cache/watch-cache-manager.js';
import { prefixEnd, type Clock, type KeyValueStore } from '../../store/index.js';
import type { ConvertByWebhook } from '../webhook-client/conversion-review.js';
import type { WriteParameters } from './query-options.js';
import { sizeOf, type RestCall, type RestReply } from './rest-request.js';
import { Turns } from './write-yielder.js';

export interface RestDeps {
  readonly store: KeyValueStore;
  readonly objects: ObjectStore;
  readonly caches: WatchCaches;
  readonly layout: KeyLayout;
  readonly catalog: Catalog;
  readonly types: TypeRegistry;
  readonly validator: Validator;
  /** For custom resources whose versions a webhook converts. */
  readonly convertByWebhook: ConvertByWebhook;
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
    whom: string,
  ) => Promise<TokenReview>;
  /** Issues ServiceAccount tokens. */
  readonly accountTokens: AccountTokens;
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** A fresh UUID. */
  readonly newUid: () => string;
  /** Audits writes by in-process clients. Undefined if auditing is disabled. */
  readonly witness?: Witness | undefined;
}

/** Runs `work` with the request, or with a copy that collects audit data. */
export type Witness = (
  call: RestCall,
  work: (call: RestCall) => Promise<RestReply>,
) => Promise<RestReply>;

/** The state of one write, shared by the stages of create, update and patch. */
export interface WriteCall {
  readonly rest: RestDeps;
  readonly call: RestCall;
  readonly resource: Resource;
  readonly parameters: WriteParameters;
  /** The field manager: the `fieldManager` parameter, or else derived from the user agent. */
  readonly manager: string;
  readonly now: string;
  readonly context: StrategyContext;
  readonly turns: Turns;
}

const managerMax = 128;

export function writeCall(
  rest: RestDeps,
  call: RestCall,
  parameters: WriteParameters,
  resource: Resource = call.resource,
): WriteCall {
  const now = formatTime(rest.clock.now());
  const manager =
    parameters.fieldManager === '' ? call.userAgent.slice(0, managerMax) : parameters.fieldManager;
  const context: StrategyContext = {
    now,
    random: rest.random,
    user: call.user.name,
    requester: call.user,
    warn: call.warn,
    claimed: (keyPrefix) => allocated(rest, keyPrefix),
  };
  const turns = new Turns(sizeOf(call), call);
  return { rest, call, resource, parameters, manager, now, context, turns };
}

/**
 * The context for allocating cluster IPs and node ports. `guards` are the write's preconditions.
 */
export const allocationContext = (
  { rest, context }: WriteCall,
  guards: Guard[],
): AllocationContext => ({
  ...context,
  guards,
  stored: async (group, plural) => {
    const resource = rest.catalog.find(group, 'v1', plural);
    if (resource === undefined) return [];
    const cache = cacheOf(rest, resource);
    await cache.ready({ type: 'fresh' });
    return cache.all();
  },
});

export const cacheOf = (rest: RestDeps, resource: Resource): WatchCache =>
  rest.caches.for(resource);

/** Returns the object's watch cache key: `namespace/name` or `name`. */
export const pathOf = (resource: Resource, namespace: string | undefined, name: string): string =>
  resource.scope === 'Namespaced' ? `${namespace ?? ''}/${name}` : name;

export function placeOf(
  rest: RestDeps,
  resource: Resource,
  namespace: string | undefined,
  name: string,
  user?: UserInfo,
): ObjectPlace {
  const { claims } = resource.strategy;
  const { converter } = resource;
  const { root } = rest.layout;
  const key = rest.layout.key(resource, namespace, name);
  return {
    key,
    codec: cacheOf(rest, resource).kind.codec,
    group: resource.group,
    plural: resource.plural,
    kind: resource.kind,
    name,
    ...(converter && { conversion: conversionOf(rest, resource, converter, user) }),
    claims:
      claims && ((object) => claims(object).map((claim) => ({ ...claim, key: root + claim.key }))),
    protobufBytes: resource.isCustom === true ? undefined : protobufBytes,
    ...(claims &&
      rest.layout.layout === 'kubernetes' && { mirrorClaims: bitmapMirror(rest, claims) }),
    ledger: ledgerOf(rest, resource, namespace, key),
    line: quotaLine(rest, resource, namespace),
  };
}

const protobufBytes = (object: KubeObject): number =>
  encodeObject(object)?.message.length ?? Infinity;

/** Returns the claimed names below a prefix, and the node ports that kube-apiserver allocated. */
async function allocated(
  { store, layout }: RestDeps,
  prefix: string,
): Promise<ReadonlySet<string>> {
  const claimed = await claimedBelow(store, layout.root + prefix);
  if (prefix !== portPrefix || layout.layout !== 'kubernetes') return claimed;
  const ports = (await portsInBitmap(store, layout.root)) ?? [];
  return new Set([...claimed, ...ports.map(String)]);
}

function bitmapMirror(
  { store, layout }: RestDeps,
  claims: NonNullable<Resource['strategy']['claims']>,
): NonNullable<ObjectPlace['mirrorClaims']> {
  const portsOf = (object: KubeObject | undefined): number[] =>
    (object === undefined ? [] : claims(object))
      .filter(({ key }) => key.startsWith(portPrefix))
      .map(({ key }) => Number(key.slice(portPrefix.length)));
  return (before, after) => updateBitmap(store, layout.root, portsOf(before), portsOf(after));
}

function conversionOf(
  rest: RestDeps,
  { group, version }: Resource,
  { stored, convert }: Converter,
  user: UserInfo | undefined,
): Conversion {
  const asked = user && { whom: askerOf(user) };
  const to = (apiVersion: string) => async (object: KubeObject) => {
    const [converted = object] = await convert([object], apiVersion, asked);
    return converted;
  };
  return {
    codec: cacheOf(rest, stored).kind.codec,
    toStored: to(apiVersionOf(stored.group, stored.version)),
    fromStored: to(apiVersionOf(group, version)),
  };
}

/** Returns the suffixes of all keys under a prefix. */
export async function claimedBelow(
  store: KeyValueStore,
  prefix: string,
): Promise<ReadonlySet<string>> {
  const key = new TextEncoder().encode(prefix);
  const { kvs } = await guarded(store.range({ key, end: prefixEnd(key), keysOnly: true }));
  const decoder = new TextDecoder();
  return new Set(kvs.map((kv) => decoder.decode(kv.key).slice(prefix.length)));
}
