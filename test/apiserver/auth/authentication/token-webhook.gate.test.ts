// The exchange is from "Webhook Token Authentication" in the Kubernetes documentation.
import { WebhookTokenAuthenticator } from '../../../../apiserver/auth/authentication/token-webhook.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

function open(respond, onError) {
  const reviews = [];
  async function call(_endpoint, body) {
    const review = JSON.parse(body);
    reviews.push(review);
    return { ...review, ...respond(review.spec.token) };
  }
  const webhook = new WebhookTokenAuthenticator({
    client: { call },
    endpoint: () => ({}),
    version: 'v1beta1',
    audiences: ['api'],
    cacheTtlMs: 1000,
    clock: new SteppedClock(),
    signal: new AbortController().signal,
    onError,
  });
  return { reviews, authenticate: (token, sender) => webhook.authenticate(token, ['api'], sender) };
}
const identity = { uid: '7', groups: ['system:authenticated', 'dev'], extra: { scope: ['a'] } };
const accepted = { status: { authenticated: true, user: { username: 'jane', ...identity } } };
const refusal = (text) => ({ type: 'refused', message: expect.stringContaining(text) });

describe('WebhookTokenAuthenticator', () => {
  it('reports the cause of a failed call, without the token', async () => {
    const reasons = [];
    const fail = (token) => {
      throw new Error(`cannot review ${token}`);
    };
    await open(fail, (reason) => reasons.push(reason)).authenticate('made-up-token');
    expect(reasons).toEqual([expect.stringContaining('cannot review <token>')]);
  });

  it.each([
    [accepted, { type: 'user', user: { name: 'jane', ...identity }, audiences: ['api'] }, 1],
    [{}, undefined, 1],
    [{ status: { ...accepted.status, audiences: ['other'] } }, undefined, 1],
    [{ status: { error: 'revoked' } }, refusal('revoked'), 1],
    [{ ...accepted, kind: 'Other' }, refusal('Other'), 2],
    ...['authenticated', 'error', 'audiences'].map((field) => [
      { status: { [field]: 1 } },
      refusal('cannot unmarshal number'),
      2,
    ]),
  ])(
    'reads the response %j, and caches it unless it is malformed',
    async (response, result, callCount) => {
      const { reviews, authenticate } = open(() => response);
      expect([await authenticate('a'), await authenticate('a')]).toEqual([result, result]);
      expect(reviews).toEqual(
        Array(callCount).fill({
          apiVersion: 'authentication.k8s.io/v1beta1',
          kind: 'TokenReview',
          metadata: {},
          spec: { token: 'a', audiences: ['api'] },
          status: { user: {} },
        }),
      );
    },
  );

  it.each(['', 'revoked'])(
    'keeps a valid token cached during a flood of tokens with the error %j',
    async (error) => {
      const { reviews, authenticate } = open((token) =>
        token === 'valid' ? accepted : { status: { error } },
      );
      await authenticate('valid');
      for (let index = 0; index < 70; index++) await authenticate(String(index).padEnd(65_536));
      await authenticate('valid');
      expect(reviews).toHaveLength(71);
    },
  );

  it('does not queue the token of one client behind all those of another', async () => {
    const { reviews, authenticate } = open(() => ({}));
    const flood = Array.from({ length: 100 }, (_, index) =>
      authenticate(`${index}`, { address: 'a', connection: 'a 1' }),
    );
    await Promise.all([...flood, authenticate('late', { address: 'b', connection: 'b 1' })]);
    expect(reviews.findIndex(({ spec }) => spec.token === 'late')).toBeLessThan(70);
  });
});
