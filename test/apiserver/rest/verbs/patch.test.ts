import { configMap, pod } from '../../../support/objects/objects.ts';
import { entry } from '../../patch/managed-fields/entries.ts';
import { range } from '../../patch/sizes.ts';
import { openRest, countLargeSteps, widget } from '../open-rest.ts';
import { storeAsIs } from '../store-as-is.ts';

it.each(['merge', 'update'])('a %s that has been aborted writes nothing', async (verb) => {
  const rest = await openRest();
  const created = await rest.send('create configmaps', configMap('a'));
  for (const isAborted of [true, undefined])
    await rest.outcome(`${verb} configmaps/a`, configMap('a', { a: 'a' }), {
      isAborted,
      signal: AbortSignal.abort(),
    });
  expect(await rest.send('get configmaps/a')).toEqual(created);
});

it('a merge patch keeps the nulls in the lists of a custom resource and of an in-process caller', async () => {
  const rest = await openRest();
  rest.serveWidgets();
  await rest.send('create widgets', widget());
  await rest.send('create configmaps', configMap('a'));
  const value = { list: [{ a: null }] };
  await rest.send('merge configmaps/a', undefined, { value });
  expect((await rest.send('merge widgets/a', value)).list).toEqual([{ a: null }]);
  expect(rest.warnings).toEqual(['unknown field "list"']);
});

it.each([
  [
    'json pods/a',
    [{ op: 'replace', path: '', value: [] }],
    /^400 the patched object is no JSON object/,
  ],
  ['json pods/a', '[{"op":"test","path":"/spec/priority","value":1.0}]', /^ok/],
  ['json pods/a', '[1.0]', /^400 error decoding patch/],
  [
    'json pods/a',
    '[{"op":"add","path":"/spec/containers/00/ports","value":[{"containerPort":1.0}]}]',
    /^422 .*number 1\.0/,
  ],
  ['json pods/a', [{ op: 'test', path: '/spec/containers', value: [{ x: null }] }], /^422/],
  ['merge pods/a/status', { spec: { priority: 'a' } }, /^422 .*cannot unmarshal string/],
  ['merge pods/a', { metadata: null }, /^400 .*name must be provided/],
  ['merge pods/a', { metadata: { managedFields: 1 } }, /^422 .*cannot unmarshal number/],
  ['strategic pods/a', { kind: 1, apiVersion: 'v2' }, /^422 .*cannot convert int64/],
  ['strategic pods/a', { kind: 'Other', apiVersion: 1 }, /^422 .*cannot convert int64/],
])('%s with %j gets %s', async (line, body, outcome) => {
  const rest = await openRest();
  await rest.send('create pods', pod('a', { priority: 1 }));
  expect(await rest.outcome(line, body)).toMatch(outcome);
});

it.each([
  ['pods/a', false],
  ['pods/a/status', true],
])('a patch of %s shares the stored spec: %s', async (path, sharesSpec) => {
  const rest = await openRest();
  await rest.send('create pods', pod('a'));
  const shared = [];
  rest.hooks.mutate = ({ object, oldObject }) => void shared.push(object.spec === oldObject.spec);
  await rest.send(`merge ${path}`, {});
  expect(shared).toEqual([sharesSpec]);
});

it.each(['widgets/a', 'widgets/a/scale'])(
  'only a JSON patch of %s that can grow large yields',
  async (path) => {
    const rest = await openRest();
    rest.serveWidgets([
      {
        subresources: {
          scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' },
        },
      },
    ]);
    await rest.send('create widgets', widget({ spec: { size: 1 } }));
    const yields = async (count) => {
      const patch = range(count).map(() => ({ op: 'copy', from: '/kind', path: '/kind' }));
      return (await countLargeSteps(() => rest.send(`json ${path}`, patch))) > 0;
    };
    expect([await yields(1), await yields(8)]).toEqual([false, true]);
  },
);

it('a patch does not decode the managedFields and the spec that it leaves alone', async () => {
  const rest = await openRest();
  const managedFields = [{ ...entry('a'), unknown: 1 }];
  await storeAsIs(
    rest.fixture,
    { resource: 'pods' },
    pod('a', { unknown: 1 }, { managedFields }),
    'a',
  );
  expect(await rest.outcome('merge pods/a/status?fieldValidation=Strict', {})).toBe('ok');
});

it('the default field manager is the first 128 characters of the user agent', async () => {
  const rest = await openRest();
  const lease = { metadata: { name: 'a' }, spec: { holderIdentity: 'a' } };
  const { metadata } = await rest.send('update leases/a', lease, { userAgent: 'x'.repeat(129) });
  expect(metadata.managedFields).toMatchObject([{ manager: 'x'.repeat(128) }]);
});
