import {
  alwaysAllow,
  alwaysDeny,
} from '../../../../apiserver/auth/authorization/always-allow-deny.ts';
import { NodeAuthorizer } from '../../../../apiserver/auth/authorization/node/node-authorizer.ts';
import { UnionAuthorizer } from '../../../../apiserver/auth/authorization/union-authorizer.ts';
import { Release } from '../../../../apiserver/releases/release.ts';
import { anonymousUser, attributesOf, userOf } from '../attributes.ts';

const chainOf = (...modes) =>
  modes.map((mode, index) => ({ type: 'Test', name: `mode-${index}`, mode }));
const unionOf = (...modes) => new UnionAuthorizer(chainOf(...modes));
const answering = (decision) => ({
  authorize: () => ({ allowed: false, reason: '', ...decision }),
});
const request = attributesOf('list pods');

describe('UnionAuthorizer', () => {
  it.each([
    [[{}], '', undefined],
    [[{ reason: 'a' }, {}, { reason: 'b' }], 'a\nb', undefined],
    [[{ error: 'x' }, { reason: 'a' }], 'a', 'x'],
    [[{ error: 'x' }, { error: 'y' }], '', '[x, y]'],
  ])('denies after %j, with all reasons and errors', (decisions, reason, error) => {
    expect(unionOf(...decisions.map(answering)).authorize(request)).toEqual({
      allowed: false,
      reason,
      error,
    });
  });

  it.each([
    [[{ reason: 'a' }, {}, { reason: 'b' }], 'mode-0: a\nmode-2: b'],
    [[{ reason: 'a' }, { reason: 'b', isFinal: true }], 'b'],
  ])('as 1.37, names the authorizers without an opinion in %j', (decisions, reason) => {
    const chain = chainOf(...decisions.map(answering));
    const union = new UnionAuthorizer(chain, new Release({ minor: 37 }));
    expect(union.authorize(request).reason).toBe(reason);
  });

  it('stops at the first allow or deny, and counts it across a reload', () => {
    const union = unionOf(alwaysDeny, alwaysAllow, answering({ isFinal: true }));
    expect(union.authorize(request).allowed).toBe(true);
    union.replace(chainOf(answering({ isFinal: true }), alwaysAllow));
    expect(union.authorize(request).allowed).toBe(false);
    expect(union.families()).toMatchObject([
      {
        name: 'apiserver_authorization_decisions_total',
        type: 'counter',
        lines: [
          { value: 1, labels: { type: 'Test', name: 'mode-0', decision: 'denied' } },
          { value: 1, labels: { type: 'Test', name: 'mode-1', decision: 'allowed' } },
        ],
      },
    ]);
  });

  it('joins the rules of its authorizers, and says which cannot list theirs', async () => {
    const union = unionOf(alwaysDeny, alwaysAllow, new NodeAuthorizer([]), new NodeAuthorizer([]));
    expect(await union.rulesOf(anonymousUser, '')).toEqual({
      rules: [],
      missing: '',
      hasMore: false,
    });
    expect(await union.rulesOf(userOf('system:node:a', ['system:nodes']), '')).toMatchObject({
      rules: [
        { verbs: ['*'], apiGroups: ['*'], resources: ['*'] },
        { verbs: ['*'], nonResourceURLs: ['*'] },
      ],
      missing: 'node authorizer does not support user rule resolution',
      hasMore: true,
    });
  });

  it('with AlwaysDeny allows only system:masters', () => {
    const union = unionOf(alwaysDeny);
    expect(union.authorize(request)).toEqual({
      allowed: false,
      reason: 'Everything is forbidden.',
    });
    expect(union.authorize({ ...request, user: userOf('a', ['system:masters']) }).allowed).toBe(
      true,
    );
  });

  it('with AlwaysAllow gives an anonymous user only the health checks and the version', () => {
    const checks = ['/healthz', '/livez', '/readyz'].flatMap((path) => [path, `${path}/ping`]);
    const allowed = [...checks, '/version', '/version/'];
    const isAllowed = (target) =>
      unionOf(alwaysAllow).authorize(attributesOf(`get ${target}`, anonymousUser)).allowed;
    expect([...allowed, '/', '/healthzz', '/api/livez/', 'pods'].filter(isAllowed)).toEqual(
      allowed,
    );
  });
});

it('UnionAuthorizer joins the different errors of rule resolution', async () => {
  const modes = ['a', 'b'].map((missing) => ({ rulesOf: () => ({ rules: [], missing }) }));
  expect((await unionOf(...modes).rulesOf(anonymousUser, '')).missing).toBe('a, b');
});

it('AlwaysAllow gives an anonymous user no resource, whatever the path', () => {
  expect(
    alwaysAllow.authorize({ ...attributesOf('list pods', anonymousUser), path: '/livez' }),
  ).toEqual({ allowed: false, reason: '' });
});
