import { ApiClient } from '../../support/clients/api-client.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { start } from '../../support/servers/cluster-in-process.ts';
import { configMaps, controlledCluster } from '../../support/servers/controlled-cluster.ts';
import { configMap, pod } from '../../support/objects/objects.ts';

const t = controlledCluster({ enableTestControls: true, simulatedNodes: 1 });
const root = '/test-controls/v1';
const post = (path: string, body?: unknown) => t.api.post(`${root}/${path}`, body);
const get = async (path: string) => (await t.api.get(`${root}/${path}`)).json;

function clientFor(url: string, kubeconfig: string) {
  const api = new ApiClient(url, kubeconfig);
  onTestFinished(() => api.close());
  return api;
}

describe('the routes of the test controls', () => {
  it('do not exist without the flag', async () => {
    const { url, kubeconfig } = await start();
    expect((await clientFor(url, kubeconfig).post(`${root}/reset`, {})).code).toBe(404);
  });

  it('refuse a user who may reach the path but is not an administrator', async () => {
    const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'paths' } };
    const rules = [{ nonResourceURLs: ['*'], verbs: ['*'] }];
    await t.cluster.client().create({ ...rbac, kind: 'ClusterRole', rules });
    await t.cluster.client().create({
      ...rbac,
      kind: 'ClusterRoleBinding',
      roleRef: { kind: 'ClusterRole', name: 'paths' },
      subjects: [{ kind: 'User', name: 'alice' }],
    });
    const alice = clientFor(t.cluster.url, await t.cluster.addUser({ name: 'alice' }));
    expect((await alice.post(`${root}/reset`, {})).json).toMatchObject({
      code: 403,
      message: expect.stringContaining('only administrators'),
    });
  });

  it('inject, await, release and remove a fault', async () => {
    const rule = { match: { verb: 'create' }, action: { type: 'hold', at: 'before-commit' } };
    const { id } = (await post('faults', rule)).json;
    const response = t.api.post(configMaps, configMap('a'));
    expect((await post(`faults/${id}/applied`)).json).toEqual({ id, rule, count: 1 });
    expect((await get('diagnosis'))['lines']).toEqual([
      `1 x create ConfigMap by kubernetes-admin: hold (injected by rule ${id})`,
    ]);
    await post(`faults/${id}/release`);
    expect((await response).code).toBe(201);
    expect(await get('faults')).toEqual({ items: [{ id, rule, count: 1 }] });
    await t.api.delete(`${root}/faults/${id}`);
    expect(await get(`faults/${id}`)).toMatchObject({ code: 404 });
    const { items } = await get('requests?verb=create&verb=update&code=201&rejected=false');
    expect(items).toMatchObject([{ name: 'a', fault: { id, type: 'hold' } }]);
  });

  it('reset the cluster and return the rules that never matched', async () => {
    await t.api.post(configMaps, configMap('a'));
    const rule = { action: { type: 'watch-close' } };
    await post('faults', rule);
    await post('faults', { ...rule, optional: true });
    expect((await post('reset')).json).toMatchObject({ unmatchedRules: [{ rule }] });
    expect((await t.api.get(`${configMaps}/a`)).code).toBe(404);
    expect(await get('faults')).toEqual({ items: [] });
  });

  it('control time, Pods and Nodes', async () => {
    await t.cluster.client().create(pod('web'));
    expect((await post('settled', { quietMs: 10 })).json).toEqual({});
    await post('set-pod-behavior', { name: 'web', behavior: 'crash-loop' });
    await post('advance-time', { ms: 15_000 });
    expect((await get('diagnosis'))['lines']).toEqual([
      expect.stringMatching(/^Pod default\/web is not ready: container \S+: CrashLoopBackOff/),
    ]);
    await post('fail-pod', { name: 'web', reason: 'Evicted' });
    expect(await t.cluster.client().get(pod('web'))).toMatchObject({ status: { phase: 'Failed' } });
    const readiness = async () =>
      (await t.api.get('/api/v1/nodes/node-1')).json['status'].conditions.find(
        ({ type }) => type === 'Ready',
      ).status;
    await post('stop-node', { name: 'node-1' });
    expect(await readiness()).toBe('Unknown');
    await post('start-node', { name: 'node-1' });
    expect(await readiness()).toBe('True');
  });

  it.each([
    ['settled', { quiet: 1 }, 400, 'unknown field "quiet"'],
    ['settled', '{', 400, 'the body is not JSON'],
    ['advance-time', {}, 400, 'ms is required'],
    ['faults', { action: { type: 'delay', ms: '1s' } }, 400, 'invalid action.ms "1s"'],
    ['stop-node', { name: 'nope' }, 404, 'not found'],
    ['rest', {}, 404, 'POST reset'],
    ['requests', {}, 405, 'does not allow this method'],
  ])('answer POST %s %j with %i', async (path, body, code, message) => {
    expect((await post(path, body)).json).toMatchObject({
      kind: 'Status',
      code,
      message: expect.stringContaining(message),
    });
  });
});
