// Builds the dependencies that REST handlers, controllers and discovery share. It opens no
// listener.
import { randomUUID } from 'node:crypto';
import type { Authenticator } from '../auth/authentication/authenticator.js';
import type { Authorizer, RuleResolver } from '../auth/authorization/authorizer.js';
import type { AccountTokens } from '../auth/authentication/service-account/token-authenticator.js';
import type { Rbac } from '../auth/authorization/rbac/rbac-authorizer.js';
import { customResourceDefinition } from '../crd/crd-strategy.js';
import type { Config } from '../flags/config.js';
import type { AuditLog } from '../http/audit/audit-log.js';
import { auditLocalWrites } from '../http/audit/loopback-writes.js';
import { builtInResources } from '../kinds/built-in-resources.js';
import { Catalog } from '../kinds/resource-registry.js';
import { builtInKinds } from '../kinds/built-in-kinds.js';
import type { LocalClient } from '../apimachinery/local-client-types.js';
import { apiServer } from '../apimachinery/user-info.js';
import { localClient } from '../rest/local-client.js';
import type { RestDeps } from '../rest/rest-deps.js';
import { WatchCaches } from '../storage/cache/watch-cache-manager.js';
import { followedStore } from '../storage/traced-store.js';
import { KeyLayout } from '../storage/keys.js';
import { ObjectStore } from '../storage/object-store.js';
import { loadBuiltInTypes } from '../schema/type-registry.js';
import { Validator } from '../schema/validator.js';
import { convertBy } from '../webhook-client/conversion-review.js';
import type { MetricFamily } from '../../store/index.js';
import { createAdmission } from './admission/setup.js';
import { callingWebhooks } from './webhook-client-setup.js';
import type { Ground } from './server-context.js';
import { resourcesOfKeys } from './serving/key-to-resource.js';
import type { SignIn } from './auth/authenticators.js';

export interface Access {
  readonly authenticator: Authenticator;
  readonly accountTokens: AccountTokens;
  readonly authorizer: Authorizer & RuleResolver;
  readonly rbac: Rbac;
  readonly signIn: SignIn;
  readonly auditLog: AuditLog | undefined;
  readonly authorizationMetrics: () => readonly MetricFamily[];
}

export function createApi(
  config: Config,
  ground: Ground,
  { authenticator, accountTokens, authorizer, rbac, auditLog }: Access,
): RestDeps {
  const { store: raw, encrypted, clock, random, trace, lifetime, obstacles, timeline } = ground;
  const layout = new KeyLayout(config.storageLayout, config.keyRoot);
  const kinds = builtInKinds({
    serviceIpRanges: config.serviceIpRanges,
    nodePortRange: config.nodePortRange,
    customResourceDefinition,
    storageMigration: config.storageMigration,
    allowPrivileged: config.allowPrivileged,
  });
  const catalog = new Catalog(builtInResources(kinds));
  const types = loadBuiltInTypes();
  const store = encrypted?.(raw, resourcesOfKeys(catalog, layout)) ?? raw;
  const caches = new WatchCaches(store, layout, clock, trace);
  if (store.standsStill !== true)
    caches.follow((revision) => {
      if (revision < timeline.revision) {
        const revisions = { from: String(timeline.revision), to: String(revision) };
        ground.log('etcd revision went back', revisions);
      }
      timeline.reached(revision);
    });
  const validator = new Validator(types);
  const calling = callingWebhooks(config, { lifetime }, catalog, caches);
  const client = (): LocalClient => localClient(rest, apiServer);
  const parts = { catalog, caches, types, validator, authorizer, rbac, calling, client };
  const rest: RestDeps = {
    store,
    objects: new ObjectStore(followedStore(store, trace, obstacles), caches, timeline),
    caches,
    layout,
    catalog,
    types,
    validator,
    admission: createAdmission(config, ground, parts),
    convertByWebhook: convertBy(calling.client, calling.services, lifetime.signal, randomUUID),
    skipsConversionWebhooks: ground.isBackup === true,
    authorizer,
    ruleResolver: authorizer,
    reviewToken: (token, audiences, whom) =>
      authenticator.review(token, audiences, {
        address: `user ${whom}`,
        connection: `user ${whom}`,
      }),
    accountTokens,
    clock,
    random,
    newUid: randomUUID,
    witness: auditLog && auditLocalWrites(auditLog, clock),
  };
  return rest;
}
