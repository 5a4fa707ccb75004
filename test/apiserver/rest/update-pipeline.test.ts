import { Release } from '../../../apiserver/releases/release.ts';
import {
  isReadyForRemoval,
  prepareUpdate,
  mainRules,
} from '../../../apiserver/rest/update-pipeline.ts';
import { createWriteContext } from '../../../apiserver/rest/write-context.ts';
import { configMap, pod } from '../../support/objects/objects.ts';
import { openRest, withProperties, widget } from './open-rest.ts';
import { storeAsIs } from './store-as-is.ts';

const service = (metadata) => ({
  metadata: { name: 'a', ...metadata },
  spec: { ports: [{ port: 80 }] },
});

it.each([
  [undefined, /^ok/],
  ['0', /^ok/],
  ['current', /^409 .*has been modified/],
])(
  'a PUT with the resourceVersion %s that loses a race gets %s after two attempts',
  async (version, outcome) => {
    const rest = await openRest();
    const { metadata } = await rest.send('create configmaps', configMap('a'));
    const seen = [];
    rest.hooks.mutate = ({ verb, object }) => {
      if (verb === 'update') seen.push((object.data.a += '!'));
    };
    rest.interrupt(() => rest.send('merge configmaps/a', { data: { b: 'b' } }, { skipLock: true }));
    const resourceVersion = version === 'current' ? metadata.resourceVersion : version;
    expect(
      await rest.outcome('update configmaps/a', configMap('a', { a: 'a' }, { resourceVersion })),
    ).toMatch(outcome);
    expect(seen).toEqual(['a!', 'a!']);
  },
);

it('a PUT that creates is rejected if admission renames the object', async () => {
  const rest = await openRest();
  rest.hooks.mutate = ({ object }) => {
    object.metadata.name = 'b';
  };
  expect(await rest.outcome('update services/a', service())).toMatch(
    /^400 .*\(b\) does not match the name on the URL/,
  );
});

it.each([
  [undefined, undefined, { skipLock: undefined, expectedRevision: undefined }],
  ['0', true, { skipLock: true, expectedRevision: undefined }],
  ['5', undefined, { skipLock: true, expectedRevision: 5 }],
])(
  'a PUT with the resourceVersion %j and skipLock %s is stored with %j',
  async (resourceVersion, skipLock, options) => {
    const rest = await openRest();
    const update = jest.spyOn(rest.storage('configmaps'), 'createOrUpdate');
    await rest.outcome('update configmaps/a', configMap('a', {}, { resourceVersion }), {
      skipLock,
    });
    expect(update.mock.calls[0][1]).toMatchObject(options);
  },
);

it('a conditional PUT of a Service is repeated if another takes its node port', async () => {
  const rest = await openRest({ random: () => 0 });
  const created = await rest.send('create services', service());
  const exposed = (object) => ({ ...object, spec: { ...object.spec, type: 'NodePort' } });
  rest.interrupt(() => rest.send('create services', exposed(service({ name: 'b' }))));
  await rest.send('update services/a', exposed(created));
  const [a, b] = (await rest.send('list services')).items.map(({ spec }) => spec.ports[0].nodePort);
  expect(a).not.toBe(b);
});

it.each([
  ['update configmaps/a', /^409 .*UID in precondition: u, UID in object meta: 0.*2$/],
  ['update leases/a', /^409 .* "a": .*UID in precondition: u, UID in object meta: $/],
  ['update services/a/status', /^404/],
])('%s with another UID gets %s', async (line, outcome) => {
  const rest = await openRest();
  await rest.send('create configmaps', configMap('a'));
  expect(await rest.outcome(line, { metadata: { name: 'a', uid: 'u' } })).toMatch(outcome);
});

it.each([
  ['widgets/a/status', 'value', undefined, 'stored'],
  ['widgets/a/status', 'value', 'sent', 'sent'],
  ['widgets/a/status', 'body', undefined, undefined],
  ['widgets/a', 'value', undefined, undefined],
])(
  'a PUT to %s whose %s has the spec %s shows admission the spec %s',
  async (path, form, spec, expected) => {
    const rest = await openRest();
    rest.serveWidgets();
    const object = { ...(await rest.send('create widgets', widget({ spec: 'stored' }))), spec };
    const seen = [];
    rest.hooks.mutate = (request) => void seen.push(request.object.spec);
    await rest.send(`update ${path}`, object, form === 'value' && { value: object });
    expect(seen).toEqual([expected]);
  },
);

it("a controller's update of metadata changes no content, and is judged only by its metadata", async () => {
  const rest = await openRest();
  rest.serveWidgets();
  const { metadata } = await rest.send('create widgets', widget({ a: 1 }));
  rest.serveWidgets([withProperties({ a: { type: 'string' }, b: { type: 'string' } })]);
  const label = (a) =>
    rest.send('update widgets/a', widget({ metadata: { ...metadata, labels: { a } }, b: 'b' }), {
      keepsStoredFields: true,
    });
  await expect(label('!')).rejects.toThrow('metadata.labels');
  const updated = await label('a');
  expect([updated.a, updated.b, updated.metadata.labels]).toEqual([1, undefined, { a: 'a' }]);
});

it('validating admission sees a resourceVersion until it ends, and none is stored', async () => {
  const rest = await openRest();
  const { resourceVersion } = (await rest.send('create configmaps', configMap('a'))).metadata;
  let metadata, seen;
  rest.hooks.validate = async ({ object }) => {
    metadata = await Promise.resolve(object.metadata);
    seen = metadata.resourceVersion;
  };
  await rest.send('update configmaps/a', configMap('a'));
  expect([seen, metadata.resourceVersion]).toEqual([resourceVersion, undefined]);
});

it('owner references that admission or a subresource repeats get a warning', async () => {
  const rest = await openRest();
  rest.serveWidgets();
  const owner = { apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'u' };
  const metadata = { ownerReferences: [owner, owner] };
  rest.hooks.mutate = ({ object }) => void Object.assign(object.metadata, metadata);
  await rest.send('create widgets', widget());
  await rest.send('merge widgets/a', {});
  await rest.send('merge widgets/a/status', { metadata });
  expect(rest.warnings).toEqual(
    Array(3).fill(expect.stringContaining('entries after mutating admission happens;')),
  );
});

it.each([
  ['', /^spec\.nodeSelector\S+: deprecated[^|]*$/],
  ['/status', /^status\.podIPs[^|]*$/],
  ['/resize', /^$/],
])('a write to pods%s has the warnings of that endpoint', async (path, warnings) => {
  const rest = await openRest({ release: new Release({ minor: 34 }) });
  await rest.send('create pods', pod('a', { nodeSelector: { 'beta.kubernetes.io/os': 'linux' } }));
  if (path !== '') {
    await rest.send('merge pods/a/status', { status: { podIP: '10.0.0.01' } });
    rest.warnings.length = 0;
    await rest.send(`merge pods/a${path}`, {});
  }
  expect(rest.warnings.join('|')).toMatch(warnings);
});

it.each([
  ['v1', 'Namespace', false],
  ['v1', 'Pod', true],
  ['example.com/v1', 'Namespace', true],
])('a terminating %s %s with spec.finalizers can be removed: %s', (apiVersion, kind, isReady) => {
  const object = {
    apiVersion,
    kind,
    metadata: { deletionTimestamp: 't' },
    spec: { finalizers: ['a'] },
  };
  expect(isReadyForRemoval(object)).toBe(isReady);
});

it.each([
  [{ a: 1 }, /^ok/],
  [{ a: 2 }, /^422 .*failed rule: self < 2$/],
  [{ a: 2, b: 'long' }, /^422 .*Too long.*<nil>: .*some validation rules were not checked/],
  [{ a: 2, c: 2 }, /^422 .*Unsupported.*rules were not checked/],
  [{ a: 2, d: [1] }, /^422 .*Too many.*rules were not checked/],
  [{ a: 2, e: {} }, /^422 .*Required.*rules were not checked/],
  [{ a: 4, b: 1 }, /^422 .*rules were not checked/],
  [{ a: 4 }, /^422 .*less than or equal to 3.*failed rule/],
])('a create and an update with %j get %s', async (content, outcome) => {
  const rest = await openRest();
  rest.serveWidgets([
    withProperties({
      a: { type: 'integer', maximum: 3, 'x-kubernetes-validations': [{ rule: 'self < 2' }] },
      b: { type: 'string', maxLength: 1 },
      c: { type: 'integer', enum: [1] },
      d: { type: 'array', maxItems: 0, items: { type: 'integer' } },
      e: { type: 'object', required: ['a'] },
    }),
  ]);
  expect(await rest.outcome('create widgets?dryRun=All', widget(content))).toMatch(outcome);
  await rest.send('create widgets', widget());
  expect(await rest.outcome('merge widgets/a', content)).toMatch(outcome);
});

it('a small update without webhooks is prepared synchronously, without reading the signal', async () => {
  const rest = await openRest();
  const object = await rest.send('create configmaps', configMap('a', { a: 'a' }));
  const get = jest.fn();
  const request = Object.defineProperty(
    rest.request('merge configmaps/a', {}, { isAborted: false }),
    'signal',
    { get },
  );
  const write = createWriteContext(rest.deps, request, {});
  expect(prepareUpdate(write, { object, sizeBytes: 1 }, configMap('a'), mainRules).type).toBe(
    'put',
  );
  await rest.fixture.handler.handle(request);
  expect(get).not.toHaveBeenCalled();
});

it('an update of the main endpoint ignores the status, and sets no generation without a change', async () => {
  const rest = await openRest();
  rest.serveWidgets();
  await rest.send('create widgets', widget());
  expect((await rest.send('merge widgets/a', { status: { a: 1 } })).status).toBeUndefined();
  await storeAsIs(
    rest.fixture,
    { group: 'policy', resource: 'poddisruptionbudgets' },
    { spec: {} },
    'a',
  );
  const patch = async (body) =>
    (await rest.send('merge poddisruptionbudgets/a', body)).metadata.generation;
  expect([await patch({}), await patch({ spec: { minAvailable: 1 } })]).toEqual([undefined, 1]);
});

it.each([
  ['widgets/a', { b: 'b' }, /^ok/],
  ['widgets/a', { a: 'longer' }, /^422/],
  ['widgets/a/status', { status: { a: 'b' } }, /^ok/],
  ['widgets/a/status', { status: { a: 'long' } }, /^422/],
])('under a stricter schema, a patch of %s with %j gets %s', async (path, patch, outcome) => {
  const rest = await openRest();
  rest.serveWidgets();
  await rest.send('create widgets', widget({ a: 'long' }));
  const short = { type: 'string', maxLength: 1 };
  rest.serveWidgets([
    withProperties({ a: short, b: short, status: { type: 'object', properties: { a: short } } }),
  ]);
  expect(await rest.outcome(`merge ${path}`, patch)).toMatch(outcome);
});
