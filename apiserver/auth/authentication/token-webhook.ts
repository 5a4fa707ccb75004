// Webhook token authentication. Tokens that no other authenticator accepts are sent to a webhook in
// a TokenReview. Positive and negative responses are cached, but failed calls are not.
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { getObject, getBool, getString, getStrings } from '../../apimachinery/field-accessors.ts';
import { checkTypes, struct, stringFields, type Shape } from '../../apimachinery/config-file.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import { ConcurrencyLimiter } from '../../../runtime/concurrency/concurrency-limiter.ts';
import { TtlCache } from '../../../runtime/collections/ttl-cache.ts';
import { checkResponseKind } from '../../webhook-client/response-kind.ts';
import { callWithRetry } from '../../webhook-client/retry.ts';
import type { WebhookClient, WebhookEndpoint } from '../../webhook-client/webhook-client.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { ClientId } from './client-address.ts';
import { withAuthenticatedGroup } from './implied-groups.ts';
import type { AudienceAwareAuthenticator, TokenAuthResult } from './bearer-token.ts';

const timeoutMs = 30_000;
const maxTokenLength = 64 * 1024;
/**
 * Limits on concurrent and queued webhook calls, because a client can invent tokens faster than a
 * webhook can review them.
 */
const maxConcurrentReviews = 64;
const maxQueuedReviews = 1_000 - maxConcurrentReviews;
/** The client address for reviews that do not come from a connection. */
const localClient: ClientId = { address: '', connection: '' };

const stringList: Shape = { list: 'string' };
/**
 * The response is type-checked, because silently dropping a malformed group could bypass a rule
 * that denies that group.
 */
const responseShape = struct('TokenReview', {
  status: struct('TokenReviewStatus', {
    authenticated: 'bool',
    error: 'string',
    audiences: stringList,
    user: struct('UserInfo', {
      ...stringFields('username', 'uid'),
      groups: stringList,
      extra: { map: stringList },
    }),
  }),
});

export interface TokenWebhookOptions {
  readonly endpoint: () => WebhookEndpoint;
  readonly client: WebhookClient;
  readonly version: 'v1' | 'v1beta1';
  /** The API server's audiences, which apply if the webhook's response lists none. */
  readonly audiences: readonly string[];
  readonly cacheTtlMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Called with the cause of a failed review, because the client sees only a 401. */
  readonly onError?: (reason: string) => void;
}

/** A token and the requested audiences. */
type ReviewRequest = readonly [string, readonly string[]];

export class WebhookTokenAuthenticator implements AudienceAwareAuthenticator {
  readonly #options: TokenWebhookOptions;
  readonly #successCache: TtlCache<TokenAuthResult>;
  /**
   * Negative results have their own cache, so that a flood of invalid tokens cannot evict valid
   * ones.
   */
  readonly #failureCache: TtlCache<TokenAuthResult | 'unknown'>;
  /** Reviews in flight. Concurrent requests with the same token share one. */
  readonly #inFlight = new Map<string, Promise<TokenAuthResult | 'unknown'>>();
  readonly #limiter = new ConcurrencyLimiter({
    maxActive: maxConcurrentReviews,
    maxQueued: maxQueuedReviews,
    queueFullError: () => new Error('too many token reviews are queued for the webhook'),
  });

  constructor(options: TokenWebhookOptions) {
    this.#options = options;
    this.#successCache = new TtlCache(options.clock);
    this.#failureCache = new TtlCache(options.clock);
  }

  async authenticate(
    token: string,
    audiences: readonly string[],
    sender = localClient,
  ): Promise<TokenAuthResult | undefined> {
    if (token.length > maxTokenLength) return undefined;
    const id = JSON.stringify([token, audiences]);
    const cached = this.#successCache.get(id) ?? this.#failureCache.get(id);
    const result = cached ?? (await this.#reviewAndCache(id, sender, [token, audiences]));
    return result === 'unknown' ? undefined : result;
  }

  async #reviewAndCache(
    id: string,
    { address, connection }: ClientId,
    request: ReviewRequest,
  ): Promise<TokenAuthResult | 'unknown'> {
    const pending =
      this.#inFlight.get(id) ??
      this.#limiter.run(() => this.#review(request), { key: address, connection });
    this.#inFlight.set(id, pending);
    try {
      const result = await pending;
      const { cacheTtlMs } = this.#options;
      if (result !== 'unknown' && result.type === 'user')
        this.#successCache.add(id, result, cacheTtlMs);
      else this.#failureCache.add(id, result, cacheTtlMs);
      return result;
    } catch (error) {
      const message = errorMessage(error);
      // An error response can quote the request.
      this.#options.onError?.(message.replaceAll(request[0], '<token>'));
      return { type: 'refused', message };
    } finally {
      this.#inFlight.delete(id);
    }
  }

  async #review([token, audiences]: ReviewRequest): Promise<TokenAuthResult | 'unknown'> {
    const { client, endpoint, version, signal, clock } = this.#options;
    const review = {
      kind: 'TokenReview',
      apiVersion: `authentication.k8s.io/${version}`,
      metadata: {},
      spec: { token, audiences },
      status: { user: {} },
    };
    const retryOptions = { clock, signal, timeoutMs };
    const response = checkResponseKind(
      await callWithRetry(client, endpoint(), JSON.stringify(review), retryOptions),
      { group: 'authentication.k8s.io', version, kind: 'TokenReview' },
    );
    checkTypes(response, responseShape);
    const status = getObject(response, 'status');
    const responseAudiences = getStrings(status, 'audiences');
    const accepted = responseAudiences.length > 0 ? responseAudiences : this.#options.audiences;
    const matchedAudiences = audiences.filter((audience) => accepted.includes(audience));
    if (matchedAudiences.length === 0) return 'unknown';
    if (getBool(status, 'authenticated'))
      return {
        type: 'user',
        user: parseUser(getObject(status, 'user')),
        audiences: matchedAudiences,
      };
    const message = getString(status, 'error');
    return message === '' ? 'unknown' : { type: 'refused', message };
  }
}

function parseUser(user: JsonObject | undefined): UserInfo {
  const extra = getObject(user, 'extra');
  const name = getString(user, 'username');
  return {
    name,
    uid: getString(user, 'uid'),
    groups: withAuthenticatedGroup(name, getStrings(user, 'groups')),
    extra: Object.fromEntries(Object.keys(extra ?? {}).map((key) => [key, getStrings(extra, key)])),
  };
}
