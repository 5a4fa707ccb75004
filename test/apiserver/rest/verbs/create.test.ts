import { retry } from '../../../../apiserver/storage/preconditions.ts';
import { configMap } from '../../../support/objects/objects.ts';
import { openRest } from '../open-rest.ts';

const generated = { metadata: { generateName: 'x'.repeat(70) } };

it('a generated name has 63 characters, and only validating admission sees it', async () => {
  const rest = await openRest();
  const names = [];
  rest.hooks.mutate = rest.hooks.validate = ({ name }) => void names.push(name);
  const { name } = (await rest.send('create configmaps', generated)).metadata;
  expect([name, names]).toEqual([expect.stringMatching(/^x{58}\w{5}$/), ['', name]]);
});

it.each([
  ['a generated name', generated, 8],
  ['a given name', configMap('a', {}, { generateName: 'a' }), 1],
])('a create with %s that is in use is tried the right number of times', async (_, body, count) => {
  const rest = await openRest({ random: () => 0 });
  await rest.send('create configmaps', body);
  rest.hooks.mutate = jest.fn();
  expect(await rest.outcome('create configmaps', body)).toMatch(/^409 .*already exists/);
  expect(rest.hooks.mutate.mock.calls.length).toBe(count);
});

it.each([
  [false, /^ok/],
  [true, /^409 .*another name each time/],
])(
  'a create is repeated after a failed precondition, unless it is renamed (%s)',
  async (renames, outcome) => {
    const rest = await openRest();
    const failing = [
      { conditions: [{ key: '/missing', revision: 1 }], extraOps: [], onFailure: retry },
    ];
    let count = 0;
    rest.hooks.mutate = ({ object }) => {
      count++;
      if (renames) object.metadata.name = `name-${count}`;
    };
    expect(
      await rest.outcome('create configmaps', generated, {
        preconditions: () => failing.splice(0),
      }),
    ).toMatch(outcome);
    expect(count).toBe(2);
  },
);

it.each([
  [undefined, /^ok/],
  ['0', /^ok/],
  ['1', /^400 resourceVersion should not be set/],
])('admission sees the resourceVersion %j of a create', async (resourceVersion, outcome) => {
  const rest = await openRest();
  const seen = [];
  rest.hooks.mutate = ({ object: { metadata } }) =>
    void seen.push(metadata.resourceVersion, metadata.uid);
  expect(
    await rest.outcome('create configmaps', configMap('a', {}, { resourceVersion, uid: 'u' })),
  ).toMatch(outcome);
  expect(seen).toEqual([resourceVersion, undefined]);
});

it.each([
  [
    'update leases/a',
    { metadata: { name: 'a' } },
    { group: 'coordination.k8s.io', plural: 'leases', namespace: 'default' },
  ],
  [
    'apply nodes/a?fieldManager=m',
    { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a' } },
    { group: '', plural: 'nodes', namespace: '' },
  ],
])('%s of a missing object needs the permission to create', async (line, body, resource) => {
  const authorize = jest.fn(() => ({ allowed: false, reason: '' }));
  const rest = await openRest({ authorizer: { authorize } });
  expect(await rest.outcome(line, body)).toMatch(/^403/);
  expect(authorize.mock.calls).toMatchObject([
    [
      {
        verb: 'create',
        path: '',
        resource: { ...resource, version: 'v1', subresource: '', name: 'a' },
      },
    ],
  ]);
  expect(
    await rest.outcome(line, { ...body, metadata: { name: 'a', resourceVersion: 'x' } }),
  ).toMatch(/^400/);
});
