import { pod } from '../../../support/objects/objects.ts';
import { openRest } from '../open-rest.ts';

const bound = (kind, name = 'a') => ({ boundObjectRef: { apiVersion: 'v1', kind, name } });
const projected = { ...bound('Pod'), expirationSeconds: 3607 };

async function issue(spec, rules) {
  const accountTokens = {
    rules: { audiences: ['api'], extendsExpiration: true, maxExpirationSeconds: 0, ...rules },
    issue: JSON.stringify,
  };
  const rest = await openRest({ accountTokens, newUid: () => 'uid' });
  for (const plural of ['serviceaccounts', 'secrets', 'nodes'])
    await rest.send(`create ${plural}`, { metadata: { name: 'a' } });
  for (const [name, nodeName] of [['a', 'a'], ['lost', 'gone'], ['pending']])
    await rest.send('create pods', pod(name, { serviceAccountName: 'a', nodeName }));
  const annotate = jest.fn();
  const response = await rest.send('create serviceaccounts/a/token', { spec }, { annotate });
  expect(annotate.mock.calls).toEqual([
    ['authentication.kubernetes.io/issued-credential-id', 'JTI=uid'],
  ]);
  return { ...response, claims: JSON.parse(response.status.token), warnings: rest.warnings };
}

const ref = (name, uid = 'uid') => ({ name, uid });
it.each([
  [bound('Secret'), { secret: ref('a') }],
  [bound('Node'), { node: ref('a') }],
  [bound('Pod'), { pod: ref('a'), node: ref('a') }],
  [bound('Pod', 'lost'), { pod: ref('lost'), node: ref('gone', '') }],
  [bound('Pod', 'pending'), { pod: ref('pending') }],
  [{ boundObjectRef: { apiVersion: 'v1', kind: 'Node', ...ref('a') } }, { node: ref('a') }],
])('a token for %j names %j', async (spec, objects) => {
  const now = Date.UTC(2026, 0, 1) / 1000;
  const times = { issuedAt: now, notBefore: now, expiresAt: now + 3600 };
  expect((await issue(spec)).claims).toEqual({
    id: 'uid',
    audiences: ['api'],
    namespace: 'default',
    account: ref('a'),
    ...times,
    ...objects,
  });
});

it.each([
  [projected, {}, 3607, true],
  [projected, { maxExpirationSeconds: 3607 }, 3607, true],
  [projected, { maxExpirationSeconds: 3600 }, 3600, false],
  [projected, { extendsExpiration: false }, 3607, false],
  [{ ...projected, ...bound('Secret') }, {}, 3607, false],
  [{ ...projected, audiences: ['api', 'other'] }, {}, 3607, false],
])(
  'a token for %j under %j lasts %i s, and is extended to a year: %s',
  async (request, rules, seconds, isExtended) => {
    const { claims, spec, status, warnings } = await issue(request, rules);
    const end = claims.issuedAt + seconds;
    expect([spec.expirationSeconds, Date.parse(status.expirationTimestamp)]).toEqual([
      seconds,
      end * 1000,
    ]);
    expect([claims.expiresAt, claims.warnAfter]).toEqual(
      isExtended ? [claims.issuedAt + 31_536_000, end] : [end, undefined],
    );
    expect(warnings).toEqual(
      seconds === 3607 ? [] : ['requested expiration of 3607 seconds shortened to 3600 seconds'],
    );
  },
);

it('a token needs a consistent read of its ServiceAccount, and a bound object of the core group', async () => {
  const rest = await openRest();
  const { name, uid } = (await rest.send('create serviceaccounts', { metadata: { name: 'a' } }))
    .metadata;
  const get = jest.spyOn(rest.storage('serviceaccounts'), 'get');
  const spec = { boundObjectRef: { apiVersion: 'x/v1', kind: 'Secret', name } };
  expect(await rest.outcome('create serviceaccounts/a/token', { metadata: { uid }, spec })).toBe(
    '400 cannot bind token to object of type x/v1, Kind=Secret',
  );
  expect(get.mock.calls).toEqual([['default', 'a', { type: 'fresh' }]]);
  rest.hooks.mutate = ({ object }) => void (object.metadata.namespace = 'other');
  expect(await rest.outcome('create serviceaccounts/a/token', {})).toMatch(
    /^422 .*must match the service account namespace/,
  );
});

it("a Pod's token has each object's own name and UID", async () => {
  const rules = { audiences: ['api'], maxExpirationSeconds: 0 };
  let count = 0;
  const rest = await openRest({
    accountTokens: { rules, issue: JSON.stringify },
    newUid: () => `uid-${count++}`,
  });
  const create = async (plural, object) => {
    const { name, uid } = (await rest.send(`create ${plural}`, object)).metadata;
    return { name, uid };
  };
  const objects = {
    account: await create('serviceaccounts', { metadata: { name: 'robot' } }),
    node: await create('nodes', { metadata: { name: 'worker' } }),
    pod: await create('pods', pod('web', { serviceAccountName: 'robot', nodeName: 'worker' })),
  };
  const spec = bound('Pod', 'web');
  const { status } = await rest.send('create serviceaccounts/robot/token', { spec });
  expect(JSON.parse(status.token)).toMatchObject(objects);
});
