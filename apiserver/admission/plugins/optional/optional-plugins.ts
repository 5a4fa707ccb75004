// The plugins that are off unless --enable-admission-plugins names them, as in kube-apiserver. This
// module is loaded only when one is enabled. Each factory receives the plugin's section of the
// admission configuration and throws if it is invalid.
import type { ResourceRegistry } from '../../../kinds/resource-registry.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import type { LocalClient } from '../../../apimachinery/local-client-types.js';
import type { WebhookClient, WebhookEndpoint } from '../../../webhook-client/webhook-client.js';
import type { Clock } from '../../../../runtime/time/clock.js';
import type { AdmissionPlugin } from '../../chain.js';
import type { PluginDeps } from '../default-plugins.js';
import { admissionForbidden } from '../../plugin-helpers.js';
import { alwaysPullImages } from './always-pull-images.js';
import { denyServiceExternalIps } from './deny-service-external-ips.js';
import { eventRateLimit } from './event-rate-limit.js';
import { extendedResourceToleration } from './extended-resource-toleration.js';
import { imagePolicyWebhook } from './image-policy-webhook.js';
import { limitPodAntiAffinity } from './limit-pod-anti-affinity.js';
import { namespaceExists } from './namespace-exists.js';
import { namespaceAutoProvision } from './namespace-provision.js';
import { nodeRestriction } from './node-restriction/node-restriction.js';
import { ownerReferences } from './owner-references.js';
import { podNodeSelector } from './pod-node-selector.js';
import { podTolerationRestriction } from './pod-toleration-restriction.js';

export interface OptionalPluginDeps extends PluginDeps {
  readonly resources: ResourceRegistry;
  readonly clock: Clock;
  /** The loopback client. */
  readonly client: () => LocalClient;
  readonly webhooks: WebhookClient;
  /** The backend of ImagePolicyWebhook, or undefined if none is configured. */
  readonly imagePolicy: (() => WebhookEndpoint) | undefined;
}

type PluginFactory = (
  deps: OptionalPluginDeps,
  configuration: JsonObject | undefined,
) => AdmissionPlugin;

export const optionalPlugins: Readonly<Record<string, PluginFactory>> = {
  AlwaysAdmit: () => ({ name: 'AlwaysAdmit' }),
  AlwaysDeny: () => ({
    name: 'AlwaysDeny',
    mutate: (request) => {
      throw admissionForbidden(request, 'admission control is denying all modifications');
    },
  }),
  AlwaysPullImages: alwaysPullImages,
  DenyServiceExternalIPs: denyServiceExternalIps,
  EventRateLimit: ({ clock }, configuration) => eventRateLimit(clock, configuration),
  ExtendedResourceToleration: extendedResourceToleration,
  ImagePolicyWebhook: ({ webhooks: client, clock, imagePolicy: endpoint }, configuration) => {
    if (endpoint === undefined) throw new Error('no config specified');
    return imagePolicyWebhook({ client, clock, endpoint }, configuration);
  },
  LimitPodHardAntiAffinityTopology: limitPodAntiAffinity,
  NamespaceAutoProvision: ({ getEntry, client }) => namespaceAutoProvision(getEntry, client),
  NamespaceExists: ({ getEntry }) => namespaceExists(getEntry),
  NodeRestriction: nodeRestriction,
  OwnerReferencesPermissionEnforcement: ({ authorizer, resources }) =>
    ownerReferences(authorizer, resources),
  PodNodeSelector: ({ getEntry }, configuration) => podNodeSelector(getEntry, configuration),
  PodTolerationRestriction: ({ getEntry }, configuration) =>
    podTolerationRestriction(getEntry, configuration),
};
