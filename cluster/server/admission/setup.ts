// Builds the admission chain. Webhook configurations and policies are read from the watch caches.
import { randomUUID } from 'node:crypto';
import type { Authorizer } from '../../../apiserver/auth/authorization/authorizer.ts';
import { withImpersonatorCheck } from '../../../apiserver/auth/authorization/impersonation.ts';
import type { RbacAuthorizer } from '../../../apiserver/auth/authorization/rbac/rbac-authorizer.ts';
import { AdmissionChain, type AdmissionPlugin } from '../../../apiserver/admission/chain.ts';
import { aggregationHint } from '../../../apiserver/admission/plugins/aggregation-hint.ts';
import { podCertificateSigning } from '../../../apiserver/admission/plugins/certificate-signers.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import { csrImpersonationCheck } from '../../../apiserver/admission/plugins/csr-impersonation-check.ts';
import { equivalentResourceMapper } from '../../../apiserver/admission/conversion.ts';
import { findEmptyMetadata } from '../../../apiserver/admission/empty-metadata.ts';
import { resourceClaimStatusAuthorization } from '../../../apiserver/admission/plugins/resource-claim-status-authorization.ts';
import { draAdminAccess } from '../../../apiserver/admission/plugins/dra-admin-access.ts';
import {
  createEntryLister,
  createEntryGetter,
  createNamespaceIterator,
  type EntryGetter,
} from '../../../apiserver/admission/listers.ts';
import { policyParamAuthorization } from '../../../apiserver/admission/plugins/policy-param-authorization.ts';
import { defaultPlugins } from '../../../apiserver/admission/plugins/default-plugins.ts';
import {
  readBinding,
  readMutatingPolicy,
  readValidatingPolicy,
} from '../../../apiserver/admission/policies/policy.ts';
import { ConfigurationCache } from '../../../apiserver/admission/configuration-cache.ts';
import { rbacEscalationCheck } from '../../../apiserver/admission/plugins/rbac-escalation.ts';
import { readWebhooks } from '../../../apiserver/admission/webhooks/configurations.ts';
import type { WebhookPluginDeps } from '../../../apiserver/admission/webhooks/dispatcher.ts';
import type { Config } from '../../flags/config.ts';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type {
  GroupVersionKind,
  Json,
  JsonObject,
  KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import type { Incremental } from '../../../apiserver/apimachinery/incremental.ts';
import type { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.ts';
import type { Resource } from '../../../apiserver/kinds/resource.ts';
import type { WatchCacheManager } from '../../../apiserver/storage/cache/watch-cache-manager.ts';
import { typeOf } from '../../../apiserver/schema/compile-type.ts';
import type { TypeRegistry } from '../../../apiserver/schema/type-registry.ts';
import { readObject } from '../../../apiserver/schema/read-object.ts';
import type { Validator } from '../../../apiserver/schema/validator.ts';
import { selectPlugins, readPluginSettings } from './enabled-plugins.ts';
import type { WebhookClients } from '../webhook-client-setup.ts';
import { isControllerEnabled } from '../enabled-controllers.ts';
import type { ServerContext } from '../server-context.ts';

export interface AdmissionSetupDeps {
  readonly resources: ResourceRegistry;
  readonly caches: WatchCacheManager;
  readonly types: TypeRegistry;
  readonly validator: Validator;
  readonly authorizer: Authorizer;
  readonly rbac: RbacAuthorizer;
  readonly webhookClients: WebhookClients;
  /** Returns the server's loopback client. */
  readonly client: () => LocalClient;
}

const namespacesResource = { group: '', version: 'v1', plural: 'namespaces' };

export function createAdmission(
  config: Config,
  context: Pick<
    ServerContext,
    'log' | 'trace' | 'clock' | 'random' | 'admissionSetup' | 'simulation' | 'neverProxies'
  >,
  deps: AdmissionSetupDeps,
): AdmissionChain {
  const { log, trace, admissionSetup: setup, clock, random } = context;
  const { resources, caches, client, webhookClients } = deps;
  const { credentialsFor, imagePolicy } = setup.webhookConfig;
  const authorizer = withImpersonatorCheck(deps.authorizer);
  const getEntry = createEntryGetter(resources, caches);
  // Stored webhooks and validating policies stay in force if --runtime-config switches their API off.
  const configurationCache = <T>(
    plural: string,
    read: (object: KubeObject) => Incremental<T>,
  ): ConfigurationCache<T> => new ConfigurationCache(resources, caches, plural, read);
  const namespace = async (name: string) => (await getEntry(namespacesResource, name))?.read();
  const shared = { authorizer, equivalents: equivalentResourceMapper(resources) };
  const webhooks: WebhookPluginDeps = {
    ...shared,
    mutating: configurationCache('mutatingwebhookconfigurations', readWebhooks),
    validating: configurationCache('validatingwebhookconfigurations', readWebhooks),
    client: webhookClients.client,
    services: { ...webhookClients.services, credentialsFor },
    namespaceLabels: async (name) => (await getEntry(namespacesResource, name))?.labels,
    pruneAndDefault: createMutationDecoder(deps),
    newUid: randomUUID,
  };
  const policyDeps = { ...shared, params: { resources, caches }, namespace };
  const validatingPolicies = {
    policies: configurationCache('validatingadmissionpolicies', readValidatingPolicy),
    bindings: configurationCache('validatingadmissionpolicybindings', readBinding),
    policyDeps,
  };
  const mutatingPolicies = {
    ...mutatingPolicyCaches(deps),
    policyDeps,
    typeOf: (resource: Resource, kind: string) =>
      typeOf(kindAndSchemaOf(resource, kind).schema ?? resource.schema, deps.types),
    pruneAndDefault: webhooks.pruneAndDefault,
  };
  const lookups = { getEntry, ...lookupsOf(deps), authorizer };
  const accounts = { clock, random, hasAccountController: hasServiceAccountController(config) };
  const pluginDeps = { serviceAccounts: accounts, webhooks, mutatingPolicies, validatingPolicies };

  const { plugins, missing } = selectPlugins(
    defaultPlugins(lookups, pluginDeps, {
      ...readPluginSettings(config, setup),
      release: config.release,
    }),
    { ...lookups, resources, clock, imagePolicy, client, webhooks: webhookClients.client },
    config,
    setup,
  );
  for (const plugin of missing) log('admission plugin is not implemented', { plugin });
  const mandatory = mandatoryPlugins({ ...deps, authorizer }, getEntry, clock);
  const simulated = context.simulation?.admissionPlugins ?? [];
  // The hint names --enable-aggregation, which is of no use to a server that never proxies.
  const hints = config.aggregation || context.neverProxies === true ? [] : [aggregationHint];
  return new AdmissionChain([...plugins, ...mandatory, ...simulated, ...hints], trace);
}

/** Not every release has mutating policies, so they apply only while they are served. */
const mutatingPolicyCaches = ({ resources: { served }, caches }: AdmissionSetupDeps) => ({
  policies: new ConfigurationCache(served, caches, 'mutatingadmissionpolicies', readMutatingPolicy),
  bindings: new ConfigurationCache(served, caches, 'mutatingadmissionpolicybindings', readBinding),
});

const hasServiceAccountController = ({ controllers }: Config): boolean =>
  isControllerEnabled(controllers, 'serviceaccount-controller');

/** Checks that are part of the API itself and cannot be disabled by a flag. */
const mandatoryPlugins = (
  { authorizer, resources, rbac }: AdmissionSetupDeps,
  getEntry: EntryGetter,
  clock: Clock,
): readonly AdmissionPlugin[] => [
  rbacEscalationCheck(authorizer, rbac),
  policyParamAuthorization({ authorizer, resources, getEntry }),
  csrImpersonationCheck(authorizer),
  podCertificateSigning(authorizer, clock),
  draAdminAccess(getEntry),
  resourceClaimStatusAuthorization(authorizer),
];

const lookupsOf = ({ resources, caches }: AdmissionSetupDeps) => ({
  listObjects: createEntryLister(resources, caches),
  iterateNamespace: createNamespaceIterator(resources, caches),
});

/** Decodes, validates and defaults a mutated object as if a client had sent it. */
const createMutationDecoder =
  ({ types, validator }: AdmissionSetupDeps): WebhookPluginDeps['pruneAndDefault'] =>
  (resource, value) => {
    const { gvk, schema } = kindAndSchemaOf(resource, value['kind']);
    if (schema === undefined) return pruneConnectOptions(gvk.kind, value);
    const options = {
      gvk,
      schemaName: schema,
      fieldValidation: 'Ignore',
      warn: () => undefined,
    } as const;
    const empty =
      resource.isCustom === true && schema === resource.schema ? findEmptyMetadata(value) : {};
    const object = withMutationErrors(() =>
      readObject(value, [], { ...options, types, validator }),
    );
    Object.assign(object.metadata, empty);
    if (schema === resource.schema) resource.strategy.applyDefaults?.(object);
    return object;
  };

const connectFields = ['stdin', 'stdout', 'stderr', 'tty', 'container', 'command', 'ports', 'path'];

/** The options of a connection, such as PodExecOptions, have no schema. */
function pruneConnectOptions(kind: string, value: JsonObject): KubeObject {
  const fields = Object.entries(value).filter(([name]) => connectFields.includes(name));
  return { kind, apiVersion: 'v1', metadata: {}, ...Object.fromEntries(fields) };
}

/** Strips the prefix of a decoding error that blames the client, which did not send this object. */
function withMutationErrors(read: () => KubeObject): KubeObject {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const reason = error.message.replace(
      /^\S+ in version "[^"]*" cannot be handled as an? \S+: /,
      '',
    );
    throw new ApiError(error.code, error.reason, reason);
  }
}

/** Returns the kind and schema of the resource, or of the subresource that takes the given kind. */
function kindAndSchemaOf(
  { group, version, kind, schema, subresources }: Resource,
  requestedKind: Json | undefined,
): { readonly gvk: GroupVersionKind; readonly schema: string | undefined } {
  const subresource = Object.values(subresources).find(
    (candidate) => candidate.kind.kind === requestedKind,
  );
  return subresource === undefined || requestedKind === kind
    ? { gvk: { group, version, kind }, schema }
    : { gvk: subresource.kind, schema: subresource.schema };
}
