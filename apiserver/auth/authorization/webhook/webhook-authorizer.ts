// The Webhook authorizer. It sends a SubjectAccessReview to a remote service, which allows the
// request, denies it or has no opinion.
import type { Clock } from '../../../../store/index.js';
import { flag, text } from '../../../kinds/validation/field-accessors.js';
import { checkTypes, type Shape } from '../../../apimachinery/config-file.js';
import { stringifyJson } from '../../../apimachinery/json/json.js';
import type { Json, JsonObject } from '../../../apimachinery/kube-object.js';
import { askerOf } from '../../../apimachinery/user-info.js';
import { Remembered } from '../../../../runtime/ttl-cache.js';
import { answerOfKind } from '../../../webhook-client/response-kind.js';
import { isTurnedAway } from '../../../webhook-client/concurrency-limiter.js';
import { callPatiently } from '../../../webhook-client/retry.js';
import type { WebhookClient, WebhookPlace } from '../../../webhook-client/webhook-client.js';
import { withEnds } from '../../../webhook-client/any-signal.js';
import type { Attributes, Decision, HeldRules } from '../authorizer.js';
import { nothing, type Mode } from '../always-allow-deny.js';
import { hold } from './match-conditions.js';
import { specOf } from './subject-access-review.js';
import type { WebhookSettings } from './settings.js';
import type { WebhookMetrics } from './webhook-metrics.js';

export interface WebhookGround {
  readonly client: WebhookClient;
  readonly clock: Clock;
  readonly metrics: WebhookMetrics;
  /** Aborts when the server shuts down. */
  readonly signal: AbortSignal;
}

export class WebhookAuthorizer implements Mode {
  readonly #settings: WebhookSettings;
  readonly #ground: WebhookGround;
  readonly #allowed: Remembered<Decision>;
  /**
   * Unauthorized results have their own cache, so that a flood of denied requests cannot evict
   * authorized ones.
   */
  readonly #refused: Remembered<Decision>;

  constructor(settings: WebhookSettings, ground: WebhookGround) {
    this.#settings = { ...settings, place: withTimeout(settings) };
    this.#ground = ground;
    this.#allowed = new Remembered(ground.clock);
    this.#refused = new Remembered(ground.clock);
  }

  async authorize(attributes: Attributes): Promise<Decision> {
    const { conditions, allowedMs, refusedMs } = this.#settings;
    const spec = specOf(attributes);
    if (conditions.length > 0) {
      const matches = await this.#isMeant(spec);
      if (typeof matches === 'string') return this.#failed(matches);
      if (!matches) return { allowed: false, reason: '' };
    }
    const question = stringifyJson(spec);
    const known = this.#allowed.get(question) ?? this.#refused.get(question);
    if (known !== undefined) return known;
    try {
      const { user, asker = askerOf(user) } = attributes;
      const answer = await this.#ask(spec, asker, attributes.waiter);
      const decision = decisionOf(answer, this.#settings.version);
      const { length } = decision.reason;
      if (decision.allowed) this.#allowed.add(question, decision, allowedMs, length);
      else this.#refused.add(question, decision, refusedMs, length);
      return decision;
    } catch (error) {
      attributes.waiter?.signal.throwIfAborted();
      if (isTurnedAway(error)) throw error;
      return this.#failed(error instanceof Error ? error.message : String(error));
    }
  }

  async #isMeant(spec: JsonObject): Promise<boolean | string> {
    const { clock, metrics } = this.#ground;
    const { name, conditions } = this.#settings;
    const startMs = clock.monotonic();
    const matches = await hold(conditions, spec);
    metrics.matched(name, matches, (clock.monotonic() - startMs) / 1000);
    return matches;
  }

  async #ask(spec: JsonObject, whom: string, waiter: Attributes['waiter']): Promise<Json> {
    const { client, clock, metrics, signal } = this.#ground;
    const { name, place, version, timeoutMs, failsClosed } = this.#settings;
    const apiVersion = `authorization.k8s.io/${version}`;
    const review = {
      kind: 'SubjectAccessReview',
      apiVersion,
      metadata: {},
      spec: asIn(version, spec),
    };
    const body = stringifyJson({ ...review, status: { allowed: false } });
    const ends = waiter === undefined ? [signal] : [signal, waiter.signal];
    return withEnds(ends, (ended) =>
      callPatiently(client, place, body, {
        ...{ clock, signal: ended, whom, timeoutMs },
        called: (result, seconds) => {
          metrics.called(name, result, seconds);
        },
        gaveUp: (result) => {
          if (!failsClosed && result !== 'canceled') metrics.failedOpen(name, result);
        },
      }),
    );
  }

  #failed(error: string): Decision {
    return { allowed: false, reason: '', isFinal: this.#settings.failsClosed, error };
  }

  rulesOf(): HeldRules {
    const missing = 'webhook authorizer does not support user rule resolution';
    return { ...nothing, missing, hasMore: true };
  }
}

/** Adds the `timeout` query parameter to the webhook's URL. */
function withTimeout({ place, timeoutMs }: WebhookSettings): WebhookPlace {
  const url = new URL(place.url);
  url.searchParams.set('timeout', `${timeoutMs / 1000}s`);
  return { ...place, url: url.href };
}

/** Converts the spec to the API version. In v1beta1, `groups` is called `group`. */
function asIn(version: WebhookSettings['version'], spec: JsonObject): JsonObject {
  const { groups, ...others } = spec;
  return version === 'v1' || groups === undefined ? spec : { ...others, group: groups };
}

/**
 * The response is type-checked, so that a malformed denial is an error and is not read as no
 * opinion.
 */
const answerShape: Shape = {
  struct: 'SubjectAccessReview',
  fields: {
    status: {
      struct: 'SubjectAccessReviewStatus',
      fields: { allowed: 'bool', denied: 'bool', reason: 'string', evaluationError: 'string' },
    },
  },
};

function decisionOf(given: Json, version: string): Decision {
  const kind = 'SubjectAccessReview';
  const answer = answerOfKind(given, { group: 'authorization.k8s.io', version, kind });
  checkTypes(answer, answerShape);
  const [allowed, denied] = ['allowed', 'denied'].map((field) => flag(answer, 'status', field));
  const reason = text(answer, 'status', 'reason');
  if (denied !== true) return { allowed: allowed === true, reason };
  const error =
    allowed === true
      ? 'webhook subject access review returned both allow and deny response'
      : undefined;
  return { allowed: false, reason, isFinal: true, error };
}
