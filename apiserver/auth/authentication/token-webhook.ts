// Webhook token authentication. Tokens that no other authenticator accepts are sent to a webhook in
// a TokenReview. Positive and negative responses are cached, but failed calls are not.
import { child, flag, text, texts } from '../../kinds/validation/field-accessors.js';
import { checkTypes, struct, texts as fieldsOfText, type Shape } from '../../apimachinery/config-file.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import { Remembered } from '../../../runtime/ttl-cache.js';
import { answerOfKind } from '../../webhook-client/response-kind.js';
import { callPatiently } from '../../webhook-client/retry.js';
import { FairLane, type Sender } from '../../webhook-client/fair-limiter.js';
import type { WebhookClient, WebhookPlace } from '../../webhook-client/webhook-client.js';
import type { Clock } from '../../../store/index.js';
import { authenticated } from './implied-groups.js';
import type { TokenJudge, TokenVerdict } from './bearer-token.js';

const timeoutMs = 30_000;
const tokenLengthMax = 64 * 1024;
/**
 * Limits on concurrent and queued webhook calls, because a client can invent tokens faster than a
 * webhook can review them.
 */
const askingMax = 64;
const waitingMax = 1_000 - askingMax;
/** The client address for reviews that do not come from a connection. */
const own: Sender = { address: '', connection: '' };

const list: Shape = { list: 'string' };
/**
 * The response is type-checked, because silently dropping a malformed group could bypass a rule
 * that denies that group.
 */
const answerShape = struct('TokenReview', {
  status: struct('TokenReviewStatus', {
    authenticated: 'bool',
    error: 'string',
    audiences: list,
    user: struct('UserInfo', {
      ...fieldsOfText('username', 'uid'),
      groups: list,
      extra: { map: list },
    }),
  }),
});

export interface TokenWebhookOptions {
  readonly place: WebhookPlace;
  readonly client: WebhookClient;
  readonly version: 'v1' | 'v1beta1';
  /** The API server's audiences, which apply if the webhook's response lists none. */
  readonly audiences: readonly string[];
  readonly rememberedMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** A token and the requested audiences. */
type Question = readonly [string, readonly string[]];

export class TokenWebhook implements TokenJudge {
  readonly #options: TokenWebhookOptions;
  readonly #known: Remembered<TokenVerdict>;
  /**
   * Negative results have their own cache, so that a flood of invalid tokens cannot evict valid
   * ones.
   */
  readonly #nobodys: Remembered<TokenVerdict | 'unknown'>;
  /** Reviews in flight. Concurrent requests with the same token share one. */
  readonly #asking = new Map<string, Promise<TokenVerdict | 'unknown'>>();
  readonly #lane = new FairLane(askingMax, waitingMax);

  constructor(options: TokenWebhookOptions) {
    this.#options = options;
    this.#known = new Remembered(options.clock);
    this.#nobodys = new Remembered(options.clock);
  }

  async authenticate(
    token: string,
    audiences: readonly string[],
    sender = own,
  ): Promise<TokenVerdict | undefined> {
    if (token.length > tokenLengthMax) return undefined;
    const id = JSON.stringify([token, audiences]);
    const known = this.#known.get(id) ?? this.#nobodys.get(id);
    const verdict = known ?? (await this.#ask(id, sender, [token, audiences]));
    return verdict === 'unknown' ? undefined : verdict;
  }

  async #ask(id: string, sender: Sender, question: Question): Promise<TokenVerdict | 'unknown'> {
    const asked = this.#asking.get(id) ?? this.#reviewInTurn(sender, question);
    this.#asking.set(id, asked);
    try {
      const verdict = await asked;
      const { rememberedMs } = this.#options;
      if (verdict !== 'unknown' && verdict.type === 'user')
        this.#known.add(id, verdict, rememberedMs);
      else this.#nobodys.add(id, verdict, rememberedMs);
      return verdict;
    } catch (error) {
      return { type: 'refused', why: error instanceof Error ? error.message : String(error) };
    } finally {
      this.#asking.delete(id);
    }
  }

  async #reviewInTurn(sender: Sender, question: Question): Promise<TokenVerdict | 'unknown'> {
    try {
      await this.#lane.enter(sender);
    } catch (error) {
      throw new Error('too many token reviews are queued for the webhook', { cause: error });
    }
    try {
      return await this.#review(question);
    } finally {
      this.#lane.leave();
    }
  }

  async #review([token, audiences]: Question): Promise<TokenVerdict | 'unknown'> {
    const { client, place, version, signal, clock } = this.#options;
    const review = {
      kind: 'TokenReview',
      apiVersion: `authentication.k8s.io/${version}`,
      metadata: {},
      spec: { token, audiences },
      status: { user: {} },
    };
    const patience = { clock, signal, timeoutMs };
    const answer = answerOfKind(
      await callPatiently(client, place, JSON.stringify(review), patience),
      { group: 'authentication.k8s.io', version, kind: 'TokenReview' },
    );
    checkTypes(answer, answerShape);
    const status = child(answer, 'status');
    const named = texts(status, 'audiences');
    const meant = audiences.filter((one) =>
      (named.length > 0 ? named : this.#options.audiences).includes(one),
    );
    if (meant.length === 0) return 'unknown';
    if (flag(status, 'authenticated'))
      return { type: 'user', user: userOf(child(status, 'user')), audiences: meant };
    const why = text(status, 'error');
    return why === '' ? 'unknown' : { type: 'refused', why };
  }
}

function userOf(user: JsonObject | undefined): UserInfo {
  const extra = child(user, 'extra');
  const name = text(user, 'username');
  return {
    name,
    uid: text(user, 'uid'),
    groups: authenticated(name, texts(user, 'groups')),
    extra: Object.fromEntries(Object.keys(extra ?? {}).map((key) => [key, texts(extra, key)])),
  };
}
