// The expected results are those of kube-apiserver 1.34.3.
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { RestFixture } from '../../support/servers/rest-fixture.js';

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
      '80.0 into Go struct field TCPSocketAction.spec.containers.livenessProbe.tcpSocket.port of type int32',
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
