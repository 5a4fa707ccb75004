// Builds the admission chain. Webhook configurations and policies are read from the watch caches.
import { randomUUID } from 'node:crypto';
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import { askingSenders } from '../../auth/authorization/impersonation.js';
import type { Rbac } from '../../auth/authorization/rbac/rbac-authorizer.js';
import { AdmissionChain, type AdmissionPlugin } from '../../admission/chain.js';
import { certificateOfAnother } from '../../admission/plugins/csr-impersonation-check.js';
import { equivalentsIn } from '../../admission/conversion.js';
import { claimStatusRights } from '../../admission/plugins/resource-claim-status-authorization.js';
import { deviceAdminAccess } from '../../admission/plugins/dra-admin-access.js';
import { lookupAllIn, lookupIn, lookupInNamespace, type Lookup } from '../../admission/listers.js';
import { paramRights } from '../../admission/plugins/policy-param-authorization.js';
import { admissionPlugins } from '../../admission/plugins/default-plugins.js';
import {
  readBinding,
  readMutatingPolicy,
  readValidatingPolicy,
} from '../../admission/policies/policy.js';
import { Registrations } from '../../admission/configuration-cache.js';
import { roleEscalation } from '../../admission/plugins/rbac-escalation.js';
import { readWebhooks } from '../../admission/webhooks/configurations.js';
import type { WebhookParts } from '../../admission/webhooks/dispatcher.js';
import type { Config } from '../../flags/config.js';
import { ApiError } from '../../apimachinery/api-error.js';
import type { GroupVersionKind, Json, KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import type { Steps } from '../../apimachinery/incremental.js';
import type { Catalog } from '../../kinds/resource-registry.js';
import type { Resource } from '../../kinds/resource.js';
import type { WatchCaches } from '../../storage/cache/watch-cache-manager.js';
import { typeOf } from '../../schema/compile-type.js';
import type { TypeRegistry } from '../../schema/type-registry.js';
import { readObject } from '../../schema/read-object.js';
import type { Validator } from '../../schema/validator.js';
import { chosenPlugins, settingsOf } from './enabled-plugins.js';
import type { CallingWebhooks } from '../webhook-client-setup.js';
import { chosenControllers } from '../enabled-controllers.js';
import type { Ground } from '../server-context.js';

export interface AdmissionGround {
  readonly catalog: Catalog;
  readonly caches: WatchCaches;
  readonly types: TypeRegistry;
  readonly validator: Validator;
  readonly authorizer: Authorizer;
  readonly rbac: Rbac;
  readonly calling: CallingWebhooks;
  /** Returns the server's loopback client. */
  readonly client: () => LocalClient;
}

const namespaces = { group: '', version: 'v1', plural: 'namespaces' };

export function createAdmission(
  config: Config,
  {
    log,
    trace,
    admissionChoice: choice,
    clock,
    random,
  }: Pick<Ground, 'log' | 'trace' | 'clock' | 'random' | 'admissionChoice'>,
  ground: AdmissionGround,
): AdmissionChain {
  const { catalog, caches, calling } = ground;
  const authorizer = askingSenders(ground.authorizer);
  const look = lookupIn(catalog, caches);
  const registered = <T>(
    plural: string,
    read: (object: KubeObject) => Steps<T>,
  ): Registrations<T> => new Registrations(catalog, caches, plural, read);
  const namespace = async (name: string) => (await look(namespaces, name))?.read();
  const shared = { authorizer, equivalents: equivalentsIn(catalog) };
  const webhooks: WebhookParts = {
    ...shared,
    mutating: registered('mutatingwebhookconfigurations', readWebhooks),
    validating: registered('validatingwebhookconfigurations', readWebhooks),
    client: calling.client,
    services: { ...calling.services, shownTo: choice.programs.shownTo },
    namespaceLabels: async (name) => (await look(namespaces, name))?.labels,
    refit: refitIn(ground),
    newUid: randomUUID,
  };
  const policyGround = { ...shared, params: { catalog, caches }, namespace };
  const validatingPolicies = {
    policies: registered('validatingadmissionpolicies', readValidatingPolicy),
    bindings: registered('validatingadmissionpolicybindings', readBinding),
    ground: policyGround,
  };
  const mutatingPolicies = {
    policies: registered('mutatingadmissionpolicies', readMutatingPolicy),
    bindings: registered('mutatingadmissionpolicybindings', readBinding),
    ground: policyGround,
    typeOf: (resource: Resource, kind: string) =>
      typeOf(shapeOf(resource, kind).schema ?? resource.schema, ground.types),
    refit: webhooks.refit,
  };
  const looking = { look, ...lookupsOf(ground), authorizer };
  const accounts = { clock, random, hasAccountController: hasAccountController(config) };
  const asking = { accounts, webhooks, mutatingPolicies, validatingPolicies };
  const { plugins, missing } = chosenPlugins(
    admissionPlugins(looking, asking, settingsOf(config, choice)),
    {
      ...{ ...looking, catalog, clock, client: ground.client },
      ...{ webhooks: calling.client, imagePolicy: choice.programs.imagePolicy },
    },
    config,
    choice,
  );
  for (const plugin of missing) log('admission plugin is not implemented', { plugin });
  return new AdmissionChain([...plugins, ...partsOfTheApi({ ...ground, authorizer }, look)], trace);
}

const hasAccountController = ({ controllers }: Config): boolean =>
  chosenControllers(controllers).some(({ name }) => name === 'serviceaccount-controller');

/** Checks that are part of the API itself and cannot be disabled by a flag. */
const partsOfTheApi = (
  { authorizer, catalog, rbac }: AdmissionGround,
  look: Lookup,
): readonly AdmissionPlugin[] => [
  roleEscalation(authorizer, rbac),
  paramRights({ authorizer, catalog, look }),
  certificateOfAnother(authorizer),
  deviceAdminAccess(look),
  claimStatusRights(authorizer),
];

const lookupsOf = ({ catalog, caches }: AdmissionGround) => ({
  lookAll: lookupAllIn(catalog, caches),
  lookIn: lookupInNamespace(catalog, caches),
});

/** Decodes, validates and defaults a mutated object as if a client had sent it. */
const refitIn =
  ({ types, validator }: AdmissionGround): WebhookParts['refit'] =>
  (resource, value) => {
    const { gvk, schema } = shapeOf(resource, value['kind']);
    // Safe because these are connect options, which have no schema.
    if (schema === undefined) return value as KubeObject;
    const options = {
      gvk,
      schemaName: schema,
      fieldValidation: 'Ignore',
      warn: () => undefined,
    } as const;
    const object = asChanged(() => readObject(value, [], { ...options, types, validator }));
    if (schema === resource.schema) resource.strategy.applyDefaults?.(object);
    return object;
  };

/** Strips the prefix of a decoding error that blames the client, which did not send this object. */
function asChanged(read: () => KubeObject): KubeObject {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const why = error.message.replace(/^\S+ in version "[^"]*" cannot be handled as an? \S+: /, '');
    throw new ApiError(error.code, error.reason, why);
  }
}

/** Returns the kind and schema of the resource, or of the subresource that takes the given kind. */
function shapeOf(
  { group, version, kind, schema, subresources }: Resource,
  asked: Json | undefined,
): { readonly gvk: GroupVersionKind; readonly schema: string | undefined } {
  const view = Object.values(subresources).find((each) => each.kind.kind === asked);
  return view === undefined || asked === kind
    ? { gvk: { group, version, kind }, schema }
    : { gvk: view.kind, schema: view.schema };
}
