// The ImagePolicyWebhook plugin. Sends an ImageReview to a backend that decides whether a Pod's
// images are allowed, and caches the decision.
import { child, children, flag, integer, text, textMap } from '../../../kinds/validation/field-accessors.js';
import { stringifyJson } from '../../../apimachinery/json/json.js';
import type { Json, JsonObject } from '../../../apimachinery/kube-object.js';
import { askerOf } from '../../../apimachinery/user-info.js';
import { Remembered } from '../../../../runtime/ttl-cache.js';
import { answerOfKind } from '../../../webhook-client/response-kind.js';
import { isTooMuch } from '../../../webhook-client/response-limits.js';
import { isTurnedAway } from '../../../webhook-client/concurrency-limiter.js';
import { callPatiently } from '../../../webhook-client/retry.js';
import type { WebhookClient, WebhookPlace } from '../../../webhook-client/webhook-client.js';
import type { Clock } from '../../../../store/index.js';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.js';
import { refusal } from '../../refusal.js';

export interface ImagePolicyParts {
  readonly client: WebhookClient;
  readonly clock: Clock;
  readonly place: WebhookPlace;
}

interface Verdict {
  readonly isAllowed: boolean;
  readonly reason: string;
  readonly annotations: Readonly<Record<string, string>>;
}

const asked = { group: 'imagepolicy.k8s.io', version: 'v1alpha1', kind: 'ImageReview' };
const kind = { kind: asked.kind, apiVersion: `${asked.group}/${asked.version}` };
const auditPrefix = 'imagepolicywebhook.image-policy.k8s.io/';
const timeoutMs = 30_000;

/**
 * Creates the plugin from the `imagePolicy` field of `configuration`. Throws if that is invalid.
 */
export function imagePolicyWebhook(
  { client, clock, place }: ImagePolicyParts,
  configuration: JsonObject | undefined,
): AdmissionPlugin {
  const policy = child(configuration, 'imagePolicy');
  const allowedMs = msOf(policy, 'allowTTL', 300, 1000);
  const deniedMs = msOf(policy, 'denyTTL', 30, 1000);
  const pauseMs = msOf(policy, 'retryBackoff', 500, 1);
  const known = new Remembered<Verdict>(clock);
  const ask = async (question: string, { signal, user }: AdmissionRequest): Promise<Verdict> => {
    const patience = { clock, signal, whom: askerOf(user), timeoutMs, pauseMs };
    const verdict = verdictOf(await callPatiently(client, place, question, patience));
    const bytes = verdict.reason.length + JSON.stringify(verdict.annotations).length;
    known.add(question, verdict, verdict.isAllowed ? allowedMs : deniedMs, bytes);
    return verdict;
  };
  return {
    name: 'ImagePolicyWebhook',
    isElsewhere: true,
    validate: async (request) => {
      const spec = questionOf(request);
      if (spec === undefined) return;
      const question = stringifyJson({ ...kind, metadata: {}, spec, status: { allowed: false } });
      const { isAllowed, reason, annotations } =
        known.get(question) ??
        (await ask(question, request).catch((error: unknown) =>
          withoutVerdict(request, error, flag(policy, 'defaultAllow')),
        ));
      for (const [key, value] of Object.entries(annotations))
        request.annotate?.(auditPrefix + key, value);
      if (isAllowed) return;
      throw refusal(
        request,
        reason === ''
          ? 'one or more images rejected by webhook backend'
          : `image policy webhook backend denied one or more images: ${reason}`,
      );
    },
  };
}

/** Handles a failed webhook call, applying `defaultAllow` where it is safe to fail open. */
function withoutVerdict(request: AdmissionRequest, error: unknown, isAllowed: boolean): Verdict {
  if (isTurnedAway(error)) throw error;
  if (isAllowed && !isTooMuch(error))
    return { isAllowed, reason: '', annotations: { 'failed-open': 'true' } };
  throw refusal(request, error instanceof Error ? error.message : String(error));
}

/** Builds the ImageReview spec, or returns undefined if the request does not set Pod images. */
function questionOf({
  resource,
  subresource,
  operation,
  namespace = '',
  object,
}: AdmissionRequest): JsonObject | undefined {
  const isPod = resource.group === '' && resource.plural === 'pods' && object !== undefined;
  if (!isPod || (operation !== 'CREATE' && operation !== 'UPDATE')) return undefined;
  if (subresource !== undefined && subresource !== 'ephemeralcontainers') return undefined;
  const lists =
    subresource === undefined ? ['containers', 'initContainers'] : ['ephemeralContainers'];
  const containers = lists
    .flatMap((list) => children(object, 'spec', list))
    .map((container) => ({ image: text(container, 'image') }));
  const annotations = Object.entries(object.metadata.annotations ?? {}).filter(([key]) =>
    key.includes('.image-policy.k8s.io/'),
  );
  return {
    ...(containers.length > 0 && { containers }),
    ...(annotations.length > 0 && { annotations: Object.fromEntries(annotations) }),
    ...(namespace !== '' && { namespace }),
  };
}

function verdictOf(given: Json): Verdict {
  const answer = answerOfKind(given, asked);
  return {
    isAllowed: flag(answer, 'status', 'allowed'),
    reason: text(answer, 'status', 'reason'),
    annotations: textMap(answer, 'status', 'auditAnnotations'),
  };
}

const longestMs = 30 * 60 * 1000;

/**
 * Reads a duration in milliseconds. A value of 0 selects the default, and -1 disables the setting.
 */
function msOf(
  policy: JsonObject | undefined,
  field: string,
  usual: number,
  unitMs: number,
): number {
  const given = integer(policy, field);
  if (given === -1) return 0;
  const ms = (given === 0 ? usual : given) * unitMs;
  if (ms < 0 || ms > longestMs) throw new Error(`imagePolicy.${field}: ${given} is out of range`);
  return ms;
}
