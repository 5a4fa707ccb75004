// The Webhook authorizer. It sends a SubjectAccessReview to a remote service, which allows the
// request, denies it or has no opinion.
import { errorMessage } from '../../../../runtime/text/error-message.ts';
import type { Clock } from '../../../../runtime/time/clock.ts';
import { getBool, getString } from '../../../apimachinery/field-accessors.ts';
import { checkTypes, type Shape } from '../../../apimachinery/config-file.ts';
import { stringifyJson } from '../../../apimachinery/json/json.ts';
import type { Json, JsonObject } from '../../../apimachinery/kube-object.ts';
import { fairnessKey } from '../../../apimachinery/user-info.ts';
import { TtlCache } from '../../../../runtime/collections/ttl-cache.ts';
import { checkResponseKind } from '../../../webhook-client/response-kind.ts';
import { isQueueFull } from '../../../webhook-client/queue-full.ts';
import { callWithRetry } from '../../../webhook-client/retry.ts';
import type { WebhookClient, WebhookEndpoint } from '../../../webhook-client/webhook-client.ts';
import type { Attributes, Decision, ResolvedRules } from '../authorizer.ts';
import { emptyResolvedRules, type Mode } from '../always-allow-deny.ts';
import { evaluateMatchConditions } from './match-conditions.ts';
import { toSubjectAccessReviewSpec } from './subject-access-review.ts';
import type { WebhookSettings } from './settings.ts';
import type { WebhookMetrics } from './webhook-metrics.ts';

export interface WebhookAuthorizerDeps {
  readonly client: WebhookClient;
  readonly clock: Clock;
  readonly metrics: WebhookMetrics;
  /** Aborts when the server shuts down. */
  readonly signal: AbortSignal;
}

export class WebhookAuthorizer implements Mode {
  readonly #settings: WebhookSettings;
  readonly #deps: WebhookAuthorizerDeps;
  readonly #authorizedCache: TtlCache<Decision>;
  /**
   * Unauthorized results have their own cache, so that a flood of denied requests cannot evict
   * authorized ones.
   */
  readonly #unauthorizedCache: TtlCache<Decision>;

  constructor(settings: WebhookSettings, deps: WebhookAuthorizerDeps) {
    this.#settings = { ...settings, endpoint: withTimeout(settings) };
    this.#deps = deps;
    this.#authorizedCache = new TtlCache(deps.clock);
    this.#unauthorizedCache = new TtlCache(deps.clock);
  }

  async authorize(attributes: Attributes): Promise<Decision> {
    const { conditions, authorizedTtlMs, unauthorizedTtlMs } = this.#settings;
    const spec = toSubjectAccessReviewSpec(attributes);
    if (conditions.length > 0) {
      const matches = await this.#matchesConditions(spec);
      if (typeof matches === 'string') return this.#failureDecision(matches);
      if (!matches) return { allowed: false, reason: '' };
    }
    const cacheKey = stringifyJson(spec);
    const cached = this.#authorizedCache.get(cacheKey) ?? this.#unauthorizedCache.get(cacheKey);
    if (cached !== undefined) return cached;
    try {
      const key = attributes.fairnessKey ?? fairnessKey(attributes.user);
      const response = await this.#callWebhook(spec, key, attributes.waiter);
      const decision = parseDecision(response, this.#settings.version);
      const { length } = decision.reason;
      if (decision.allowed) this.#authorizedCache.add(cacheKey, decision, authorizedTtlMs, length);
      else this.#unauthorizedCache.add(cacheKey, decision, unauthorizedTtlMs, length);
      return decision;
    } catch (error) {
      // A canceled request and a full queue are not webhook failures, so the failure policy does
      // not apply to them.
      attributes.waiter?.signal.throwIfAborted();
      if (isQueueFull(error)) throw error;
      return this.#failureDecision(errorMessage(error));
    }
  }

  async #matchesConditions(spec: JsonObject): Promise<boolean | string> {
    const { clock, metrics } = this.#deps;
    const { name, conditions } = this.#settings;
    const startMs = clock.monotonic();
    const matches = await evaluateMatchConditions(conditions, spec);
    metrics.recordMatch(name, matches, (clock.monotonic() - startMs) / 1000);
    return matches;
  }

  async #callWebhook(
    spec: JsonObject,
    clientKey: string,
    waiter: Attributes['waiter'],
  ): Promise<Json> {
    const { client, clock, metrics, signal } = this.#deps;
    const { name, endpoint, version, timeoutMs, failsClosed } = this.#settings;
    const apiVersion = `authorization.k8s.io/${version}`;
    const review = {
      kind: 'SubjectAccessReview',
      apiVersion,
      metadata: {},
      spec: convertSpec(version, spec),
    };
    const body = stringifyJson({ ...review, status: { allowed: false } });
    return callWithRetry(client, endpoint, body, {
      clock,
      signal: waiter === undefined ? signal : AbortSignal.any([signal, waiter.signal]),
      fairnessKey: clientKey,
      timeoutMs,
      onAttempt: (result, seconds) => {
        metrics.recordCall(name, result, seconds);
      },
      onGiveUp: (result) => {
        if (!failsClosed && result !== 'canceled') metrics.recordFailOpen(name, result);
      },
    });
  }

  #failureDecision(error: string): Decision {
    return { allowed: false, reason: '', isFinal: this.#settings.failsClosed, error };
  }

  rulesOf(): ResolvedRules {
    const missing = 'webhook authorizer does not support user rule resolution';
    return { ...emptyResolvedRules, missing, hasMore: true };
  }
}

/** Adds the `timeout` query parameter to the webhook's URL. */
function withTimeout({ endpoint, timeoutMs }: WebhookSettings): WebhookEndpoint {
  const url = new URL(endpoint.url);
  url.searchParams.set('timeout', `${timeoutMs / 1000}s`);
  return { ...endpoint, url: url.href };
}

/** Converts the spec to the API version. In v1beta1, `groups` is called `group`. */
function convertSpec(version: WebhookSettings['version'], spec: JsonObject): JsonObject {
  const { groups, ...others } = spec;
  return version === 'v1' || groups === undefined ? spec : { ...others, group: groups };
}

/**
 * The response is type-checked, so that a malformed denial is an error and is not read as no
 * opinion.
 */
const responseShape: Shape = {
  struct: 'SubjectAccessReview',
  fields: {
    status: {
      struct: 'SubjectAccessReviewStatus',
      fields: { allowed: 'bool', denied: 'bool', reason: 'string', evaluationError: 'string' },
    },
  },
};

function parseDecision(body: Json, version: string): Decision {
  const kind = 'SubjectAccessReview';
  const response = checkResponseKind(body, { group: 'authorization.k8s.io', version, kind });
  checkTypes(response, responseShape);
  const allowed = getBool(response, 'status', 'allowed');
  const denied = getBool(response, 'status', 'denied');
  const reason = getString(response, 'status', 'reason');
  if (!denied) return { allowed, reason };
  const error = allowed
    ? 'webhook subject access review returned both allow and deny response'
    : undefined;
  return { allowed: false, reason, isFinal: true, error };
}
