import { crdPreconditions } from '../../../apiserver/rest/crd-precondition.ts';
import { openRest, withProperties, widget } from './open-rest.ts';

async function setUp() {
  const rest = await openRest();
  rest.serveWidgets();
  return rest;
}

async function writeCrd(rest, changes) {
  const success = [{ type: 'put', key: Buffer.from(rest.crdState.key), value: Buffer.from('{}') }];
  await rest.deps.store.txn({ compare: [], success, failure: [] });
  rest.crdState = {
    ...rest.crdState,
    revision: await rest.deps.caches.revisionFetcher.revision(),
    ...changes,
  };
}

it.each([
  ['is labeled', () => undefined, /^ok/],
  [
    'starts to terminate',
    (rest) => (rest.crdState.isTerminating = true),
    /^403 .*create not allowed while custom resource definition is terminating/,
  ],
  ['is deleted', (rest) => (rest.crdState = undefined), /^404/],
  ['is no longer served', (rest) => rest.deps.resources.remove('example.com', 'widgets'), /^404/],
  [
    'gets another schema',
    (rest) => rest.serveWidgets([withProperties({ a: { type: 'string' } })]),
    /^422/,
  ],
])('a create whose CRD %s before the write follows the change', async (_, change, outcome) => {
  const rest = await setUp();
  rest.interrupt(async () => {
    await writeCrd(rest);
    change(rest);
  });
  expect(await rest.outcome('create widgets', widget({ a: 1 }))).toMatch(outcome);
});

it('a conditional update survives a write of the CRD', async () => {
  const rest = await setUp();
  const created = await rest.send('create widgets', widget());
  rest.interrupt(() => writeCrd(rest));
  expect((await rest.send('update widgets/a', { ...created, a: 1 })).a).toBe(1);
});

it.each([
  [[], /^ok/],
  [['a/a'], /^404/],
])(
  'a deletion with the finalizers %j needs the CRD only if it stores the object',
  async (finalizers, outcome) => {
    const rest = await setUp();
    await rest.send('create widgets', widget({ metadata: { finalizers } }));
    rest.interrupt(() => rest.deps.resources.remove('example.com', 'widgets'));
    expect(await rest.outcome('delete widgets/a')).toMatch(outcome);
  },
);

it('the precondition is renewed unless the CRD terminates or is gone', async () => {
  const rest = await setUp();
  const preconditions = () => crdPreconditions(rest.deps, rest.request('get widgets').resource);
  const [{ renew }] = preconditions();
  await writeCrd(rest);
  expect(renew()).toMatchObject({ conditions: [rest.crdState], extraOps: [] });
  await writeCrd(rest, { isTerminating: true });
  expect(renew()).toBe('rebuild');
  rest.crdState = undefined;
  expect([renew(), preconditions()]).toEqual(['rebuild', []]);
});

it('a request whose types have been removed gets a 404', async () => {
  const rest = await setUp();
  const resource = { ...rest.request('get widgets').resource, schema: 'removed' };
  expect(await rest.outcome('create widgets', widget(), { resource })).toMatch(/^404/);
});
