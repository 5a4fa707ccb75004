import { pod, configMap } from '../../support/objects/objects.ts';
import { openRest, countLargeSteps } from './open-rest.ts';

const options = (kind, fields) => ({ kind, apiVersion: 'meta.k8s.io/v1', ...fields });

it.each([
  [
    'create pods?dryRun=All',
    pod('b'),
    { operation: 'CREATE', verb: undefined, name: 'b', isDryRun: true },
    options('CreateOptions', { dryRun: ['All'] }),
  ],
  [
    'apply pods/b?fieldManager=m',
    pod('b'),
    { operation: 'CREATE', nameInPath: 'b' },
    options('CreateOptions', { fieldManager: 'm' }),
  ],
  [
    'merge pods/a',
    {},
    { operation: 'UPDATE', verb: 'patch', name: 'a', nameInPath: undefined },
    options('UpdateOptions'),
  ],
  [
    'delete pods/a',
    undefined,
    { operation: 'DELETE', name: 'a' },
    options('DeleteOptions', { gracePeriodSeconds: 30 }),
  ],
  ['deletecollection pods', undefined, { operation: 'DELETE', name: '' }, options('DeleteOptions')],
  [
    'delete namespaces/default',
    undefined,
    { operation: 'DELETE' },
    options('DeleteOptions', { preconditions: { uid: expect.any(String) } }),
  ],
  [
    'create pods/a/eviction',
    { metadata: { name: 'a' } },
    { operation: 'CREATE', subresource: 'eviction' },
    options('CreateOptions'),
  ],
  [
    'create pods/a/exec',
    undefined,
    { operation: 'CONNECT', isDryRun: false, preconditions: [] },
    null,
  ],
])('%s is mutated once and validated once', async (line, body, fields, expectedOptions) => {
  const rest = await openRest();
  await rest.send('create pods', pod('a', { nodeName: 'n' }));
  const seen = [];
  rest.hooks.mutate = rest.hooks.validate = (request) => void seen.push(request);
  const passed = {
    id: 'id',
    timeWebhooks() {},
    annotate() {},
    signal: new AbortController().signal,
  };
  await rest.outcome(line, body, passed);
  expect(seen).toHaveLength(2);
  for (const [name, value] of Object.entries({ ...fields, ...passed }))
    expect([name, seen[1][name]]).toEqual([name, value]);
  expect(seen[1].options()).toStrictEqual(expectedOptions);
});

it('a write yields once a plugin announces that the object grows', async () => {
  const rest = await openRest();
  rest.hooks.mutate = (request) => request.expectGrowth(2 ** 20);
  expect(
    await countLargeSteps(() => rest.send('create configmaps', configMap('a'))),
  ).toBeGreaterThan(0);
});
