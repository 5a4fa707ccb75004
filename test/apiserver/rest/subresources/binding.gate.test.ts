import { Release } from '../../../../apiserver/releases/release.ts';
import { pod } from '../../../support/objects/objects.ts';
import { openRest } from '../open-rest.ts';

async function setUp(minor = 36) {
  const rest = await openRest({ release: new Release({ minor }) });
  await rest.send('create pods', pod('a', {}, { labels: { a: 'a' } }));
  const { metadata } = await rest.send('merge pods/a/status', {
    status: { nominatedNodeName: 'm' },
  });
  const bind = (fields, name = 'n') =>
    rest.outcome('create pods/a/binding', { metadata: { name: 'a', ...fields }, target: { name } });
  return { rest, metadata, bind };
}

it.each([
  [34, { a: 'a' }, 'm'],
  [35, { a: 'a', b: 'b' }, undefined],
])(
  'in 1.%i, a Binding leaves the labels %j and the nominated Node %s',
  async (minor, labels, nominated) => {
    const { rest, metadata, bind } = await setUp(minor);
    rest.hooks.validate = jest.fn();
    await bind({
      labels: { b: 'b' },
      uid: metadata.uid,
      resourceVersion: metadata.resourceVersion,
    });
    const bound = await rest.send('get pods/a');
    expect(bound.metadata).toEqual({
      ...metadata,
      labels,
      resourceVersion: bound.metadata.resourceVersion,
    });
    expect(bound.status).toMatchObject({
      phase: 'Pending',
      conditions: [{ type: 'PodScheduled' }],
    });
    expect([bound.status.nominatedNodeName, rest.hooks.validate.mock.calls.length]).toEqual([
      nominated,
      1,
    ]);
  },
);

it.each([
  [
    { resourceVersion: '1' },
    'n',
    /^409 .*ResourceVersion in precondition: 1, ResourceVersion in object meta: \d+$/,
  ],
  [{}, 'N!', /^422 Binding "a" is invalid: target\.name: Invalid value: "N!"/],
  [{}, '', /^422 Binding "a" is invalid: target\.name: Required value$/],
])('1.37 rejects a Binding with %j to %j', async (metadata, name, outcome) => {
  expect(await (await setUp(37)).bind(metadata, name)).toMatch(outcome);
});

it('a Binding names the kinds that its target can have', async () => {
  const { rest } = await setUp();
  expect(
    await rest.outcome('create bindings', {
      metadata: { name: 'a' },
      target: { kind: 'Pod', name: 'n' },
    }),
  ).toContain('target.kind: Unsupported value: "Pod": supported values: "Node", "<empty>"');
});
