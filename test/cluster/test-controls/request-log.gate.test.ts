import { bodyOf, encodeObject } from '../../../apiserver/schema/protobuf/encode.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { configMaps, controlledCluster } from '../../support/servers/controlled-cluster.ts';
import { configMap } from '../../support/objects/objects.ts';
import { until } from '../../support/until.ts';

const t = controlledCluster();

describe('cluster.requests()', () => {
  it('records a write with its name, revision and result', async () => {
    const { json } = await t.api.post(configMaps, configMap('a'), {
      headers: { 'User-Agent': 'operator/1' },
    });
    expect(t.cluster.requests()).toEqual([
      {
        id: expect.any(Number),
        time: expect.stringMatching(/Z$/),
        durationMs: expect.any(Number),
        user: 'kubernetes-admin',
        userAgent: 'operator/1',
        verb: 'create',
        group: '',
        resource: 'configmaps',
        kind: 'ConfigMap',
        subresource: '',
        namespace: 'default',
        name: 'a',
        path: configMaps,
        open: false,
        code: 201,
        revision: Number(json['metadata'].resourceVersion),
        changed: true,
        hasPrecondition: false,
      },
    ]);
  });

  it('records the prefix and the generated name of a protobuf create', async () => {
    const body = bodyOf(encodeObject({ ...configMap(''), metadata: { generateName: 'web-' } })!);
    const headers = { 'Content-Type': 'application/vnd.kubernetes.protobuf' };
    const { json } = await t.api.post(configMaps, body, { headers });
    expect(t.cluster.requests({ name: 'web-*' })).toMatchObject([
      { generateName: 'web-', name: json['metadata'].name },
    ]);
  });

  it('tells which writes had a precondition and which changed something', async () => {
    const { json } = await t.api.post(configMaps, configMap('a'));
    const path = `${configMaps}/a`;
    await t.api.put(path, json);
    await t.api.patch(path, 'merge', { data: { k: 'v' } });
    await t.api.patch(`${path}?dryRun=All`, 'merge', { data: { k: 'w' } });
    await t.api.delete(path, { dryRun: ['All'] });
    await t.api.delete(path, { preconditions: { uid: json['metadata'].uid } });
    const records = t.cluster.requests().slice(1);
    expect(records.map((r) => [r.verb, r.hasPrecondition, r.changed])).toEqual([
      ['update', true, false],
      ['patch', false, true],
      ['patch', false, false],
      ['delete', false, false],
      ['delete', true, true],
    ]);
  });

  it('records rejections and filters by code, user and ID', async () => {
    const alice = new ApiClient(t.cluster.url, await t.cluster.addUser({ name: 'alice' }));
    onTestFinished(() => alice.close());
    await t.api.get('/version');
    await alice.post(configMaps, configMap('a'));
    await t.api.get(`${configMaps}/missing`);
    const [denied] = t.cluster.requests({ user: 'al*', code: 403 });
    expect(denied).toMatchObject({ reason: 'Forbidden', message: expect.stringMatching(/alice/) });
    expect(t.cluster.requests({ rejected: false })).toMatchObject([{ path: '/version' }]);
    expect(t.cluster.requests({ afterId: denied!.id })).toMatchObject([{ code: 404 }]);
  });

  it.each(['POST', 'put', 'creat'])('rejects a query for the verb %s', (verb) => {
    expect(() => t.cluster.requests({ verb: ['get', verb] })).toThrow(
      `invalid verb "${verb}": expected one of get, list, watch, create`,
    );
  });

  it.each([
    ['configmap', 'use the plural name "configmaps"'],
    ['cm', 'use the plural name "configmaps"'],
    ['gadgets', 'it is not served, and no logged request names it'],
  ])('rejects a query for the resource %s', (resource, reason) => {
    expect(() => t.cluster.requests({ resource: ['pods', resource] })).toThrow(
      `invalid resource "${resource}": ${reason}`,
    );
  });

  it('finds the requests for a resource that is not served', async () => {
    await t.api.get('/apis/example.com/v1/gadgets');
    expect(t.cluster.requests({ resource: 'gadgets' })).toMatchObject([{ code: 404 }]);
    expect(t.cluster.requests({ resource: 'gizmo*' })).toEqual([]);
  });

  it('rejects a fault rule for a singular name, but not for a resource that may be served later', () => {
    const inject = (resource) =>
      t.cluster.inject({ match: { resource }, optional: true, action: { type: 'delay', ms: 1 } });
    expect(() => inject('pod')).toThrow('invalid match.resource "pod": use the plural name "pods"');
    expect(inject('gadgets').count).toBe(0);
  });

  it('shows a watch as open until it ends, also across a reset', async () => {
    const watch = await t.api.watch(`${configMaps}?watch=1&resourceVersion=0`);
    await t.cluster.reset();
    expect(t.cluster.requests()).toMatchObject([{ open: true, resourceVersion: '0' }]);
    watch.close();
    await until(() => t.cluster.requests({ verb: 'watch', code: 200 }).length === 1);
  });

  it('rejects a query with an unknown field', () => {
    expect(() => t.cluster.requests({ kind: 'Pod' } as never)).toThrow('unknown field "kind"');
  });
});
