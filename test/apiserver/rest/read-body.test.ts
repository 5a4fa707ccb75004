// The expected results are those of kube-apiserver 1.34.3.
import { Release } from '../../../apiserver/releases/release.ts';
import { readBody, ownKind, decodeRequest } from '../../../apiserver/rest/read-body.ts';
import { WriteYielder } from '../../../apiserver/rest/write-yielder.ts';
import { pod } from '../../support/objects/objects.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { openRest, countLargeSteps } from './open-rest.ts';

let fixture: RestFixture;
beforeAll(async () => {
  fixture = await new RestFixture().open();
});
afterAll(() => fixture.close());

describe('a whole number written as a float', () => {
  const pod = (spec: string, container = '') => ({
    resource: 'pods',
    query: 'dryRun=All',
    body: `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"point"},"spec":{${spec}"containers":[{${container}"name":"main","image":"nginx"}]}}`,
  });
  const grace = '"terminationGracePeriodSeconds":45.0,';

  it.each([
    [
      pod(grace),
      '45.0 into Go struct field PodSpec.spec.terminationGracePeriodSeconds of type int64',
    ],
    [
      pod('', '"ports":[{"containerPort":8e1}],'),
      '8e1 into Go struct field ContainerPort.spec.containers.ports.containerPort of type int32',
    ],
    [
      pod('', '"livenessProbe":{"tcpSocket":{"port":80.0}},'),
      '80.0 into Go struct field TCPSocketAction.spec.containers.livenessProbe.ProbeHandler.tcpSocket.port of type int32',
    ],
  ])('is rejected in an integer field (%#)', async (request, message) => {
    expect(await fixture.refusal('create', request)).toMatchObject({
      code: 400,
      message: `Pod in version "v1" cannot be handled as a Pod: json: cannot unmarshal number ${message}`,
    });
  });

  it('is accepted in YAML, in a quantity and in an unknown field', async () => {
    const fromYaml = await fixture.create({ ...pod(grace), contentType: 'application/yaml' });
    expect(fromYaml).toHaveProperty('spec.terminationGracePeriodSeconds', 45);
    const limited = await fixture.create(
      pod('"other":1.0,', '"resources":{"limits":{"cpu":1.0}},'),
    );
    expect(limited).toHaveProperty('spec.containers.0.resources.limits.cpu', '1');
  });
});

describe('a byte field given as an array', () => {
  const secret = (a: unknown) => ({
    resource: 'secrets',
    query: 'dryRun=All',
    body: { metadata: { name: 's' }, data: { a } },
  });

  it.each([
    [[104, 105], 'aGk='],
    [[], ''],
    [[null, 1], 'AAE='],
  ])('%j is stored as %j', async (bytes, base64) => {
    expect((await fixture.create(secret(bytes)))['data']).toEqual({ a: base64 });
  });

  it.each([
    [[256], 'number 256'],
    [[-1], 'number -1'],
    [[1.5], 'number 1.5'],
    [['a'], 'string'],
    [[[1]], 'array'],
  ])('%j is rejected', async (bytes, found) => {
    expect((await fixture.refusal('create', secret(bytes))).message).toContain(
      `cannot unmarshal ${found} into Go struct field Secret.data of type uint8`,
    );
  });
});

describe('a repeated owner reference', () => {
  const owner = { apiVersion: 'v1', kind: 'Node', name: 'node-1', uid: '1' };
  const configMap = (metadata) => ({
    resource: 'configmaps',
    query: 'dryRun=All',
    body: { metadata: { name: 'a', ownerReferences: [owner, owner], ...metadata } },
  });

  it('is removed with a warning', async () => {
    fixture.warnings.length = 0;
    const { metadata } = await fixture.create(configMap({}));
    expect(metadata.ownerReferences).toEqual([owner]);
    expect(fixture.warnings).toEqual([expect.stringContaining('duplicate UID(s) observed: 1')]);
  });

  it.each([
    ['create', 'namespace'],
    ['update', 'namespace'],
    ['update', 'name'],
  ])('gets no warning on %s if the %s differs from the URL', async (verb, field) => {
    fixture.warnings.length = 0;
    const request = { ...configMap({ [field]: 'other' }), name: 'a' };
    expect((await fixture.refusal(verb, request)).message).toContain(
      `does not match the ${field} `,
    );
    expect(fixture.warnings).toEqual([]);
  });
});

it.each([
  [1, 0],
  [70_000, 3],
])('readBody yields around the passes over %i bytes %i times', async (valueBytes, count) => {
  const request = fixture.call('create', { resource: 'configmaps', body: {} });
  const yielder = new WriteYielder(valueBytes, request);
  const next = jest.spyOn(yielder, 'next');
  await readBody(fixture.deps, request, ownKind(request.resource), 'Strict', yielder);
  expect(next.mock.calls.length).toBe(count);
  const steps = await countLargeSteps(() =>
    readBody(fixture.deps, { ...request, valueBytes }, ownKind(request.resource), 'Strict'),
  );
  expect(steps > 0).toBe(count > 0);
});

it.each([
  ['yaml', true],
  ['json', false],
])('a large body of %s is decoded asynchronously: %s', async (type, isAsync) => {
  const decoded = decodeRequest(
    { contentType: `application/${type}`, body: Buffer.from('{"a":1}'.padEnd(70_000)) },
    'Pod',
  );
  expect(decoded instanceof Promise).toBe(isAsync);
  expect(await decoded).toMatchObject({ value: { a: 1 }, duplicates: [] });
});

it('only a PUT with a field of a newer release reads the stored object, and protobuf skips that field silently', async () => {
  const rest = await openRest({ release: new Release({ minor: 33 }) });
  const get = jest.spyOn(rest.storage('pods'), 'get');
  const newer = pod('a', { hostnameOverride: 'a' });
  for (const [line, value, contentType] of [
    ['create pods', newer, 'application/vnd.kubernetes.protobuf'],
    ['update pods/a', pod('a'), ''],
    ['update pods/a', newer, ''],
  ]) {
    const request = rest.request(line, undefined, { value, contentType });
    await readBody(rest.deps, request, ownKind(request.resource), 'Warn');
  }
  expect([get.mock.calls, rest.warnings]).toEqual([
    [['default', 'a', { type: 'fresh' }]],
    ['unknown field "spec.hostnameOverride"'],
  ]);
});
