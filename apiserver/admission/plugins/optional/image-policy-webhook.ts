// The ImagePolicyWebhook plugin. Sends an ImageReview to a backend that decides whether a Pod's
// images are allowed, and caches the decision.
import { errorMessage } from '../../../../runtime/text/error-message.ts';
import {
  getObject,
  getObjects,
  getBool,
  getInt,
  getString,
  getStringMap,
} from '../../../apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apimachinery/json/json.ts';
import type { Json, JsonObject } from '../../../apimachinery/kube-object.ts';
import { fairnessKey } from '../../../apimachinery/user-info.ts';
import { TtlCache } from '../../../../runtime/collections/ttl-cache.ts';
import { checkResponseKind } from '../../../webhook-client/response-kind.ts';
import { isResponseTooLarge } from '../../../webhook-client/response-limits.ts';
import { isQueueFull } from '../../../webhook-client/queue-full.ts';
import { callWithRetry } from '../../../webhook-client/retry.ts';
import type { WebhookClient, WebhookEndpoint } from '../../../webhook-client/webhook-client.ts';
import type { Clock } from '../../../../runtime/time/clock.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.ts';
import { admissionForbidden } from '../../plugin-helpers.ts';

export interface ImagePolicyDeps {
  readonly client: WebhookClient;
  readonly clock: Clock;
  readonly endpoint: () => WebhookEndpoint;
}

interface ImageReviewResult {
  readonly isAllowed: boolean;
  readonly reason: string;
  readonly annotations: Readonly<Record<string, string>>;
}

const reviewKind = { group: 'imagepolicy.k8s.io', version: 'v1alpha1', kind: 'ImageReview' };
const typeMeta = { kind: reviewKind.kind, apiVersion: `${reviewKind.group}/${reviewKind.version}` };
const auditPrefix = 'imagepolicywebhook.image-policy.k8s.io/';
const timeoutMs = 30_000;

/**
 * Creates the plugin from the `imagePolicy` field of `configuration`. Throws if that is invalid.
 */
export function imagePolicyWebhook(
  { client, clock, endpoint }: ImagePolicyDeps,
  configuration: JsonObject | undefined,
): AdmissionPlugin {
  const policy = getObject(configuration, 'imagePolicy');
  const allowTtlMs = readDurationMs(policy, 'allowTTL', 300, 1000);
  const denyTtlMs = readDurationMs(policy, 'denyTTL', 30, 1000);
  const retryBackoffMs = readDurationMs(policy, 'retryBackoff', 500, 1);
  const cache = new TtlCache<ImageReviewResult>(clock);
  const review = async (
    body: string,
    { signal, user }: AdmissionRequest,
  ): Promise<ImageReviewResult> => {
    const retryOptions = {
      clock,
      signal,
      fairnessKey: fairnessKey(user),
      timeoutMs,
      initialDelayMs: retryBackoffMs,
    };
    const result = parseReviewResult(await callWithRetry(client, endpoint(), body, retryOptions));
    const bytes = result.reason.length + JSON.stringify(result.annotations).length;
    cache.add(body, result, result.isAllowed ? allowTtlMs : denyTtlMs, bytes);
    return result;
  };
  return {
    name: 'ImagePolicyWebhook',
    callsExternalService: true,
    validate: async (request) => {
      const spec = buildReviewSpec(request);
      if (spec === undefined) return;
      const body = stringifyJson({ ...typeMeta, metadata: {}, spec, status: { allowed: false } });
      request.hasCalledWebhook = true;
      const { isAllowed, reason, annotations } =
        cache.get(body) ??
        (await review(body, request).catch((error: unknown) =>
          handleWebhookError(request, error, getBool(policy, 'defaultAllow')),
        ));
      for (const [key, value] of Object.entries(annotations))
        request.annotate?.(auditPrefix + key, value);
      if (isAllowed) return;
      throw admissionForbidden(
        request,
        reason === ''
          ? 'one or more images rejected by webhook backend'
          : `image policy webhook backend denied one or more images: ${reason}`,
      );
    },
  };
}

/** Handles a failed webhook call, applying `defaultAllow` where it is safe to fail open. */
function handleWebhookError(
  request: AdmissionRequest,
  error: unknown,
  isAllowed: boolean,
): ImageReviewResult {
  if (isQueueFull(error)) throw error;
  if (isAllowed && !isResponseTooLarge(error))
    return { isAllowed, reason: '', annotations: { 'failed-open': 'true' } };
  throw admissionForbidden(request, errorMessage(error));
}

/** Builds the ImageReview spec, or returns undefined if the request does not set Pod images. */
function buildReviewSpec(request: AdmissionRequest): JsonObject | undefined {
  const { resource, subresource, operation, namespace = '', object } = request;
  const isPod = resource.group === '' && resource.plural === 'pods' && object !== undefined;
  if (!isPod || (operation !== 'CREATE' && operation !== 'UPDATE')) return undefined;
  if (subresource !== undefined && subresource !== 'ephemeralcontainers') return undefined;
  const lists =
    subresource === undefined ? ['containers', 'initContainers'] : ['ephemeralContainers'];
  const containers = lists
    .flatMap((list) => getObjects(object, 'spec', list))
    .map((container) => ({ image: getString(container, 'image') }));
  const annotations = Object.entries(object.metadata.annotations ?? {}).filter(([key]) =>
    key.includes('.image-policy.k8s.io/'),
  );
  return {
    ...(containers.length > 0 && { containers }),
    ...(annotations.length > 0 && { annotations: Object.fromEntries(annotations) }),
    ...(namespace !== '' && { namespace }),
  };
}

function parseReviewResult(json: Json): ImageReviewResult {
  const response = checkResponseKind(json, reviewKind);
  return {
    isAllowed: getBool(response, 'status', 'allowed'),
    reason: getString(response, 'status', 'reason'),
    annotations: getStringMap(response, 'status', 'auditAnnotations'),
  };
}

const maxDurationMs = 30 * 60 * 1000;

/**
 * Reads a duration in milliseconds. A value of 0 selects the default, and -1 disables the setting.
 */
function readDurationMs(
  policy: JsonObject | undefined,
  field: string,
  defaultValue: number,
  unitMs: number,
): number {
  const value = getInt(policy, field);
  if (value === -1) return 0;
  const ms = (value === 0 ? defaultValue : value) * unitMs;
  if (ms < 0 || ms > maxDurationMs)
    throw new Error(`imagePolicy.${field}: ${value} is out of range`);
  return ms;
}
