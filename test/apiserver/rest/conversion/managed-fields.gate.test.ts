// test/differential/crd-versions.full.test.ts compares these rules with kube-apiserver.
import { internalError } from '../../../../apiserver/apimachinery/api-error.ts';
import { lastAppliedAnnotation } from '../../../../apiserver/patch/managed-fields/last-applied.ts';
import { widget, countLargeSteps } from '../open-rest.ts';
import { openRenamedWidgets, failWith } from './renamed-widgets.ts';

async function setUp(metadata) {
  const { rest, webhook } = await openRenamedWidgets();
  await rest.send(
    'apply widgets.v2/a?fieldManager=two',
    widget({ metadata, new: 'a', spec: { size: 1 } }, 'v2'),
  );
  return { rest, webhook };
}
const ownersOf = ({ metadata }) =>
  metadata.managedFields?.map((it) => `${it.manager} ${Object.keys(it.fieldsV1)}`).sort();
const addUnknownField = (object) => ({ ...object, unknown: 1 });

it.each([
  ['apply widgets/a?force&', { old: 'b' }, ['one f:old', 'two f:spec']],
  ['apply widgets/a?', { old: 'a', other: 'b' }, ['one f:old,f:other', 'two f:new,f:spec']],
  ['merge widgets/a?', { old: 'b', other: 'b' }, ['one f:old,f:other', 'two f:spec']],
  ['merge widgets/a?', { old: 'b', spec: null }, ['one f:old']],
])('%s with %j leaves the owners %j', async (line, content, owners) => {
  const { rest, webhook } = await setUp();
  expect(ownersOf(await rest.send(`${line}fieldManager=one`, widget(content)))).toEqual(owners);
  expect(webhook.client).toBe('admin');
});

it.each([
  ['one', 'a', /^409 .*conflict with "two": \.new$/],
  ['kubectl', 'other', /^409/],
  ['kubectl', 'a', /^ok/],
])(
  'an apply of a renamed field by %s, after the last-applied value %j, gets %s',
  async (manager, value, outcome) => {
    const { rest } = await setUp();
    const annotations = { [lastAppliedAnnotation]: JSON.stringify(widget({ new: value }, 'v2')) };
    await rest.send('merge widgets/a', { metadata: { annotations } });
    expect(
      await rest.outcome(`apply widgets/a?fieldManager=${manager}`, widget({ old: 'b' })),
    ).toMatch(outcome);
  },
);

it('a webhook that fails after the merge fails an apply, but not an update', async () => {
  const { rest, webhook } = await setUp();
  const fail = failWith(internalError('down'));
  webhook.calls.length = 0;
  webhook.alter = (object) => (webhook.calls.length > 1 ? fail() : object);
  expect(await rest.outcome('apply widgets/a?fieldManager=one', widget({ old: 'b' }))).toMatch(
    /^500 .*down/,
  );
  expect(ownersOf(await rest.send('merge widgets/a', { old: 'b' }))).toEqual([
    'test f:old',
    'two f:new,f:spec',
  ]);
});

it.each([
  ['merge widgets/a', { other: 'b' }, {}, false],
  ['merge widgets/a', { metadata: { labels: { a: 'b' } } }, {}, false],
  ['merge widgets/a', { metadata: { labels: { a: 'b' } } }, { keepsStoredFields: true }, true],
  ['merge widgets/a/scale', { spec: { replicas: 2 } }, {}, true],
])(
  '%s with %j and %j keeps a manager whose version does not fit: %s',
  async (line, body, changes, isKept) => {
    const { rest, webhook } = await setUp();
    webhook.alter = addUnknownField;
    await rest.send(line, body, changes);
    expect('managedFields' in (await rest.send('get widgets/a')).metadata).toBe(isKept);
  },
);

it.each([
  ['apply widgets/a?fieldManager=one', widget({ metadata: { labels: { a: 'b' } } }), 1],
  ['merge widgets/a', { metadata: { managedFields: [{}] }, old: 'b' }, 0],
  ['merge widgets/a/scale', {}, 0],
  ['merge widgets/a/status', { metadata: { managedFields: [{}] } }, 1],
])('%s with %j calls the webhook %i times', async (line, body, count) => {
  const { rest, webhook } = await setUp();
  webhook.calls.length = 0;
  await rest.send(line, body);
  expect(webhook.calls).toHaveLength(count);
});

it('an update that removes the last manager of another version does not convert to it', async () => {
  const { rest, webhook } = await setUp();
  const [entry] = (await rest.send('get widgets/a')).metadata.managedFields;
  webhook.calls.length = 0;
  await rest.send('merge widgets/a', {
    metadata: { managedFields: [{ ...entry, apiVersion: 'example.com/v1' }] },
  });
  expect(webhook.calls).toEqual([]);
});

it('a small apply in two versions does not yield, and fails if the live object does not fit', async () => {
  const { rest, webhook } = await setUp();
  const apply = () => rest.outcome('apply widgets/a?fieldManager=one', widget({ other: 'a' }));
  expect(await countLargeSteps(apply)).toBe(0);
  webhook.alter = addUnknownField;
  expect(await apply()).toBe('500 .unknown: field not declared in schema');
});
