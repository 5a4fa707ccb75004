// Tests that invalid patches and deletes store nothing and get kube-apiserver's status, reason and
// message. Errors that kube-apiserver leaves unclassified (a bare 500) are a 400 here.
import type { ApiClient } from '../../support/clients/api-client.ts';
import { expectFailure, type Failure } from '../../support/clients/failure.ts';
import { ownMapsOnly } from '../../support/servers/flags.ts';
import { pod as podManifest } from '../../support/objects/objects.ts';
import { TestServer } from '../../support/servers/running-server.ts';

let server: TestServer;
let api: ApiClient;
let before: string;

const path = '/api/v1/namespaces/default/pods/target';
const pod = podManifest('target', {}, { labels: { a: '1' } });

beforeAll(async () => {
  server = await TestServer.start([ownMapsOnly]);
  ({ api } = server);
  expect((await api.post('/api/v1/namespaces/default/pods', pod)).code).toBe(201);
  before = (await api.get(path)).text;
});

afterAll(async () => {
  expect((await api.get(path)).text).toBe(before);
  expect((await api.get('/readyz')).text).toBe('ok');
  await server.stop();
});

type Case = [what: string, failure: Failure, message: string, patch: unknown];

const rejected = 'the server rejected our request due to an error in our request';
const missingConfigMap = '/api/v1/namespaces/default/configmaps/nope';

describe('a JSON patch', () => {
  const decoding = 'error decoding patch: json: cannot unmarshal';
  it.each<Case>([
    ['that is not JSON', '400 BadRequest', "invalid character 'x'", 'x{{'],
    ['that is empty', '400 BadRequest', 'unexpected end of JSON input', ''],
    ['that is an object', '400 BadRequest', `${decoding} object into Go value of type []`, '{}'],
    ['that is a number', '400 BadRequest', `${decoding} number into Go value of type []`, '1'],
    ['with an unknown op', '422 Invalid', rejected, [{ op: 'foo', path: '/a' }]],
    ['without a path', '422 Invalid', rejected, [{ op: 'add', value: 1 }]],
    ['of a path that is not there', '422 Invalid', rejected, [{ op: 'remove', path: '/spec/x' }]],
    ['whose test fails', '422 Invalid', rejected, [{ op: 'test', path: '/kind', value: 'x' }]],
    [
      'beyond a list',
      '422 Invalid',
      rejected,
      [{ op: 'add', path: '/spec/containers/9', value: {} }],
    ],
    ['into a prototype', '422 Invalid', rejected, [{ op: 'add', path: '/__proto__/x', value: 1 }]],
    [
      'of the wrong type',
      '422 Invalid',
      'cannot unmarshal number into Go',
      [{ op: 'add', path: '/spec/nodeName', value: 5 }],
    ],
    [
      'with too many operations',
      '413 RequestEntityTooLarge',
      'maximum operations in a JSON patch is 10000, got 10001',
      Array.from({ length: 10_001 }, () => ({ op: 'test', path: '/kind', value: 'Pod' })),
    ],
    [
      'that replaces the object with a number',
      '422 Invalid',
      rejected,
      [{ op: 'replace', path: '', value: 5 }],
    ],
  ])('%s is rejected', async (_what, failure, message, patch) => {
    expectFailure(await api.patch(path, 'json', patch), failure, message);
  });
});

describe.each(['merge', 'strategic'] as const)('a %s patch', (type) => {
  it.each<Case>([
    ['that is not JSON', '400 BadRequest', "invalid character 'x'", 'x{{'],
    ['that is empty', '400 BadRequest', 'unexpected end of JSON input', ''],
    [
      'that is a list',
      '400 BadRequest',
      'json: cannot unmarshal array into Go value of type map[string]interface {}',
      '[]',
    ],
    [
      'to another name',
      '400 BadRequest',
      'the name of the object (b) does not match the name on the URL (target)',
      { metadata: { name: 'b' } },
    ],
    [
      'to another namespace',
      '400 BadRequest',
      'does not match the namespace sent on the request',
      { metadata: { namespace: 'b' } },
    ],
    [
      'with a stale resourceVersion',
      '409 Conflict',
      'the object has been modified; please apply your changes',
      { metadata: { resourceVersion: '1' } },
    ],
    [
      'with a different UID',
      '422 Invalid',
      'metadata.uid: Invalid value: "x": field is immutable',
      { metadata: { uid: 'x' } },
    ],
    [
      'that deletes it',
      '422 Invalid',
      'metadata.deletionTimestamp: Invalid value: "2026-01-01T00:00:00Z": field is immutable',
      { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } },
    ],
    ['that takes the metadata away', '400 BadRequest', 'name must be provided', { metadata: null }],
    [
      'with an invalid result',
      '422 Invalid',
      'spec.restartPolicy: Unsupported value: "Sometimes"',
      { spec: { restartPolicy: 'Sometimes' } },
    ],
    [
      'of an immutable field',
      '422 Invalid',
      'pod updates may not change fields other than',
      { spec: { hostname: 'other' } },
    ],
  ])('%s is rejected', async (_what, failure, message, patch) => {
    expectFailure(await api.patch(path, type, patch), failure, message);
  });

  it('to another kind is rejected (merge) or accepted (strategic)', async () => {
    for (const other of [{ kind: 'Service' }, { apiVersion: 'v2' }]) {
      const response = await api.patch(`${path}?dryRun=All`, type, other);
      if (type === 'strategic') expect(response.code).toBe(200);
      else expectFailure(response, '422 Invalid', 'patch: Invalid value');
    }
  });

  it('with an unknown field is rejected under strict validation', async () => {
    const response = await api.patch(`${path}?fieldValidation=Strict`, type, { spec: { foo: 1 } });
    expectFailure(response, '422 Invalid', 'strict decoding error: unknown field "spec.foo"');
  });

  it('of a missing object is rejected', async () => {
    const response = await api.patch(missingConfigMap, type, {});
    expectFailure(response, '404 NotFound', 'configmaps "nope" not found');
  });

  it('with force=true is rejected', async () => {
    const response = await api.patch(`${path}?force=true`, type, {});
    expectFailure(
      response,
      '422 Invalid',
      'force: Forbidden: may not be specified for non-apply patch',
    );
  });
});

describe('a strategic merge patch', () => {
  it.each<Case>([
    [
      'that replaces a map with a string',
      '422 Invalid',
      'cannot restore map from string',
      { metadata: { labels: 'x' } },
    ],
    [
      'that replaces a list with a map',
      '422 Invalid',
      'cannot restore slice from map',
      { spec: { containers: {} } },
    ],
    [
      'with a string in a list of objects',
      '400 BadRequest',
      'list element types are not identical',
      { spec: { containers: ['x'] } },
    ],
    [
      'without the merge key',
      '400 BadRequest',
      'map: map[image:x] does not contain declared merge key: name',
      { spec: { containers: [{ image: 'x' }] } },
    ],
    [
      'with an unknown directive',
      '400 BadRequest',
      'unknown patch type: spam in map',
      { $patch: 'spam' },
    ],
    [
      'with an invalid $setElementOrder',
      '400 BadRequest',
      'but received a string',
      { spec: { '$setElementOrder/containers': 'x' } },
    ],
    [
      'with an invalid $retainKeys',
      '400 BadRequest',
      'invalid patch format of retainKeys',
      { spec: { $retainKeys: 'x' } },
    ],
  ])('%s is rejected', async (_what, failure, message, patch) => {
    expectFailure(await api.patch(path, 'strategic', patch), failure, message);
  });
});

describe('an apply patch', () => {
  it.each<Case>([
    ['that is not YAML', '400 BadRequest', 'yaml', '{{{'],
    ['that is a list', '400 BadRequest', 'cannot unmarshal array', '[]'],
    [
      'without an apiVersion',
      '400 BadRequest',
      'invalid object type: /, Kind=',
      { metadata: { name: 'target' } },
    ],
    [
      'of another version',
      '400 BadRequest',
      'invalid object type: apps/v1, Kind=Pod',
      { ...pod, apiVersion: 'apps/v1' },
    ],
    [
      'of another kind',
      '400 BadRequest',
      'invalid object type: /v1, Kind=Service',
      { ...pod, kind: 'Service' },
    ],
    [
      'with managed fields',
      '400 BadRequest',
      'metadata.managedFields must be nil',
      { ...pod, metadata: { name: 'target', managedFields: [] } },
    ],
    [
      'with an undeclared field',
      '400 BadRequest',
      '.foo: field not declared in schema',
      { ...pod, foo: 1 },
    ],
    [
      'of the wrong type',
      '400 BadRequest',
      '.metadata.labels: expected map, got &{x}',
      { ...pod, metadata: { name: 'target', labels: 'x' } },
    ],
    [
      'of a field owned by another manager',
      '409 Conflict',
      'Apply failed with 1 conflict: conflict with "unknown" using v1: .metadata.labels.a',
      { ...pod, metadata: { name: 'target', labels: { a: '2' } } },
    ],
  ])('%s is rejected', async (_what, failure, message, patch) => {
    const response = await api.patch(`${path}?fieldManager=tester`, 'apply', patch);
    expectFailure(response, failure, message);
  });

  it('without a field manager is rejected', async () => {
    const response = await api.patch(path, 'apply', pod);
    expectFailure(
      response,
      '422 Invalid',
      'fieldManager: Required value: is required for apply patch',
    );
  });
});

describe('a patch with an unsupported media type', () => {
  it.each(['application/json', 'application/yaml', 'text/plain', ''])(
    '%s is rejected',
    async (type) => {
      const headers: Record<string, string> = type === '' ? {} : { 'Content-Type': type };
      const response = await api.send('PATCH', path, '{}', { headers });
      expectFailure(
        response,
        '415 UnsupportedMediaType',
        'application/json-patch+json, application/merge-patch+json',
      );
    },
  );
});

describe('a delete', () => {
  it.each<[string, Failure, string, string, unknown?]>([
    ['of a missing object', '404 NotFound', 'configmaps "nope" not found', missingConfigMap],
    [
      'with an unknown policy',
      '422 Invalid',
      'propagationPolicy: Unsupported value: "x": supported values: "Foreground", "Background", "Orphan", "nil"',
      `${path}?propagationPolicy=x`,
    ],
    [
      'with two policies',
      '422 Invalid',
      'orphanDependents and deletionPropagation cannot be both set',
      path,
      { orphanDependents: true, propagationPolicy: 'Orphan' },
    ],
    [
      'with a bad grace period',
      '400 BadRequest',
      'strconv.ParseInt: parsing "x": invalid syntax',
      `${path}?gracePeriodSeconds=x`,
    ],
    [
      'with a string as the grace period',
      '400 BadRequest',
      'DeleteOptions.gracePeriodSeconds of type int64',
      path,
      { gracePeriodSeconds: 'x' },
    ],
    [
      'with a boolean as the grace period',
      '400 BadRequest',
      'cannot unmarshal bool into Go struct field',
      path,
      { gracePeriodSeconds: true },
    ],
    [
      'with a bad dryRun',
      '422 Invalid',
      'dryRun: Unsupported value: ["x"]: supported values: "All"',
      `${path}?dryRun=x`,
    ],
    ['with an unreadable body', '400 BadRequest', 'must be of type DeleteOptions', path, 'xx'],
    [
      'with a body of another kind',
      '400 BadRequest',
      'Pod cannot be handled as a DeleteOptions',
      path,
      pod,
    ],
    [
      'with a different UID',
      '409 Conflict',
      'the UID in the precondition (x) does not match the UID in record',
      path,
      { preconditions: { uid: 'x' } },
    ],
    [
      'with a stale resourceVersion',
      '409 Conflict',
      'the ResourceVersion in the precondition (1) does not match the ResourceVersion in',
      path,
      { preconditions: { resourceVersion: '1' } },
    ],
  ])('%s is rejected', async (...[, failure, message, target, body]) => {
    expectFailure(await api.delete(target, body), failure, message);
  });
});
