// Finds the admission and conversion webhooks in manifests.
import {
  getObject,
  getObjects,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { isCrd } from '../../../client/apply/apply-order.ts';

export const isWebhookConfiguration = ({ apiVersion, kind }: KubeObject): boolean =>
  apiVersion.startsWith('admissionregistration.k8s.io/') && kind.endsWith('WebhookConfiguration');

/**
 * Returns the object's `clientConfig` fields that refer to a Service. They are not copies, so a
 * change to one changes the object.
 */
export function clientConfigsOf(object: KubeObject): JsonObject[] {
  const webhooks = isWebhookConfiguration(object) ? getObjects(object, 'webhooks') : [];
  const conversion = isCrd(object) ? getObject(object, 'spec', 'conversion', 'webhook') : undefined;
  return [...webhooks, conversion]
    .map((webhook) => getObject(webhook, 'clientConfig'))
    .filter((config): config is JsonObject => getObject(config, 'service') !== undefined);
}

/** Returns the Service of a `clientConfig` as `NAMESPACE/NAME`. */
export const serviceOf = (config: JsonObject): string =>
  `${getString(config, 'service', 'namespace')}/${getString(config, 'service', 'name')}`;
