// Builds the dependencies that REST handlers, controllers and discovery share. It opens no
// listener.
import { randomUUID } from 'node:crypto';
import type { Authenticator } from '../../apiserver/auth/authentication/authenticator.ts';
import type { Authorizer, RuleResolver } from '../../apiserver/auth/authorization/authorizer.ts';
import type { ServiceAccountTokens } from '../../apiserver/auth/authentication/service-account/token-authenticator.ts';
import type { RbacAuthorizer } from '../../apiserver/auth/authorization/rbac/rbac-authorizer.ts';
import type { Config } from '../flags/config.ts';
import type { AuditLog } from '../../apiserver/http/audit/audit-log.ts';
import { auditLoopbackWrites } from '../../apiserver/http/audit/loopback-writes.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { apiServer } from '../../apiserver/apimachinery/user-info.ts';
import { localClient } from '../../apiserver/rest/local-client.ts';
import type { ApiDeps } from '../../apiserver/api-deps.ts';
import type { WatchCacheManager } from '../../apiserver/storage/cache/watch-cache-manager.ts';
import { KeyLayout } from '../../apiserver/storage/keys.ts';
import { loadBuiltInTypes } from '../../apiserver/schema/type-registry.ts';
import { Validator } from '../../apiserver/schema/validator.ts';
import {
  createWebhookConverter,
  findConversionWarning,
} from '../../apiserver/webhook-client/conversion-review.ts';
import type { MetricSource } from '../../runtime/metrics/prometheus.ts';
import { createAdmission } from './admission/setup.ts';
import { createWebhookClients, type WebhookClients } from './webhook-client-setup.ts';
import type { ServerContext } from './server-context.ts';
import { createStorage } from './storage-backend/create-storage.ts';
import { suspendWatchesInOutages } from './storage-backend/suspend-watches.ts';
import type { Authenticators } from './auth/authenticators.ts';
import { createSimulationHooks } from './create-controller-api.ts';
import { createResourceRegistry } from './create-resource-registry.ts';

export interface AccessControl {
  readonly authenticator: Authenticator;
  readonly accountTokens: ServiceAccountTokens;
  readonly authorizer: Authorizer & RuleResolver;
  readonly rbac: RbacAuthorizer;
  readonly authenticators: Authenticators;
  readonly auditLog: AuditLog | undefined;
  readonly authorizationMetrics: () => readonly MetricSource[];
}

export function createApi(
  config: Config,
  context: ServerContext,
  { authenticator, accountTokens, authorizer, rbac, auditLog }: AccessControl,
): ApiDeps {
  const { clock, random } = context;
  const layout = new KeyLayout(config.storageLayout, config.keyRoot);
  const release = context.reportedRelease ?? config.release;
  const resources = createResourceRegistry({ ...config, release });
  const types = loadBuiltInTypes();
  context.simulation?.registerMetricsApi({ release: config.release, resources, types });
  const { storage, caches, store } = createStorage(context, resources, layout);
  if (store.isHistorical !== true) followLiveStore(caches, context);
  const validator = new Validator(types, release);
  const webhookClients = createWebhookClients(config, context, resources, caches);
  // Admission is a part of `deps` but also needs a client over `deps`, so the client is lazy.
  const client = (): LocalClient => localClient(deps, apiServer);
  const admissionDeps = {
    resources,
    caches,
    types,
    validator,
    authorizer,
    rbac,
    webhookClients,
    client,
  };
  const deps: ApiDeps = {
    release,
    store,
    storage,
    caches,
    layout,
    resources,
    types,
    validator,
    admission: createAdmission(config, context, admissionDeps),
    ...conversionDeps(context, webhookClients),
    authorizer,
    ruleResolver: authorizer,
    // A TokenReview has no connection of its own, so the requesting user stands in for one.
    reviewToken: (token, audiences, fairnessKey) =>
      authenticator.review(token, audiences, {
        address: `user ${fairnessKey}`,
        connection: `user ${fairnessKey}`,
      }),
    accountTokens,
    ignoresPropagationPolicy: config.ignoresPropagationPolicy ?? false,
    minWatchTimeoutMs: config.watchTimeoutMinMs,
    clock,
    random,
    newUid: randomUUID,
    simulation: context.simulation && createSimulationHooks(context.simulation, () => deps),
    proxy: mayProxy(context)
      ? { kubeletAddressTypes: config.kubelet.addressTypes, services: webhookClients.services }
      : undefined,
    writeObservers: new Set(),
    readObservers: new Set(),
    auditHook: auditLog && auditLoopbackWrites(auditLog, clock),
  };
  return deps;
}

/** The addresses in a backup or an earlier revision may now belong to other hosts. */
const mayProxy = ({ store, neverProxies }: ServerContext): boolean =>
  store.isHistorical !== true && neverProxies !== true;

const conversionDeps = (
  { lifetime, simulation, isBackup }: ServerContext,
  { client, services }: WebhookClients,
): Pick<ApiDeps, 'convertByWebhook' | 'findConversionWarning' | 'skipsConversionWebhooks'> => ({
  convertByWebhook: createWebhookConverter(client, services, lifetime.signal, randomUUID),
  findConversionWarning: simulation && ((config) => findConversionWarning(config, services)),
  skipsConversionWebhooks: isBackup === true,
});

/** Records each new revision on the timeline, and logs when a restored etcd moves it back. */
function recordRevisions(caches: WatchCacheManager, { timeline, log }: ServerContext): void {
  caches.follow((revision) => {
    if (revision < timeline.revision)
      log('etcd revision went back', { from: String(timeline.revision), to: String(revision) });
    timeline.reached(revision);
  });
}

function followLiveStore(caches: ApiDeps['caches'], context: ServerContext): void {
  const { findOutage, clock, log, lifetime } = context;
  recordRevisions(caches, context);
  if (findOutage) void suspendWatchesInOutages({ findOutage, caches, clock, log }, lifetime.signal);
}
