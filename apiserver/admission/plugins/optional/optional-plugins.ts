// The plugins that are off unless --enable-admission-plugins names them, as in kube-apiserver. This
// module is loaded only when one is enabled. Each factory receives the plugin's section of the
// admission configuration and throws if it is invalid.
import type { ResourceRegistry } from '../../../kinds/resource-registry.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import type { LocalClient } from '../../../apimachinery/local-client-types.ts';
import type { WebhookClient, WebhookEndpoint } from '../../../webhook-client/webhook-client.ts';
import type { Clock } from '../../../../runtime/time/clock.ts';
import type { AdmissionPlugin } from '../../chain.ts';
import type { PluginDeps } from '../default-plugins.ts';
import { admissionForbidden } from '../../plugin-helpers.ts';
import { alwaysPullImages } from './always-pull-images.ts';
import { denyServiceExternalIps } from './deny-service-external-ips.ts';
import { eventRateLimit } from './event-rate-limit.ts';
import { extendedResourceToleration } from './extended-resource-toleration.ts';
import { imagePolicyWebhook } from './image-policy-webhook.ts';
import { limitPodAntiAffinity } from './limit-pod-anti-affinity.ts';
import { namespaceExists } from './namespace-exists.ts';
import { namespaceAutoProvision } from './namespace-provision.ts';
import { nodeRestriction } from './node-restriction/node-restriction.ts';
import { ownerReferences } from './owner-references.ts';
import { podNodeSelector } from './pod-node-selector.ts';
import { podTolerationRestriction } from './pod-toleration-restriction.ts';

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
