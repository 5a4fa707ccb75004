import { certificateRequest } from '../../support/certificates/certificate-request.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';

let fixture: RestFixture;
beforeEach(async () => {
  fixture = await new RestFixture().open();
});
afterEach(() => fixture.close());

describe('a kind served at two versions', () => {
  const hpas = { resource: 'horizontalpodautoscalers', group: 'autoscaling' };
  const body = {
    metadata: { name: 'x' },
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' },
      maxReplicas: 3,
      targetCPUUtilizationPercentage: 70,
    },
  };

  it('is a single object that can be read and watched at either version', async () => {
    const v2 = await fixture.watch({ ...hpas, version: 'v2' });
    await fixture.create({ ...hpas, body });
    const read = await fixture.get({ ...hpas, version: 'v2', name: 'x' });
    expect(read).toMatchObject({
      apiVersion: 'autoscaling/v2',
      spec: { metrics: [{ resource: { name: 'cpu', target: { averageUtilization: 70 } } }] },
    });
    expect(await fixture.get({ ...hpas, name: 'x' })).toMatchObject({
      apiVersion: 'autoscaling/v1',
      spec: { targetCPUUtilizationPercentage: 70 },
    });
    await fixture.settle();
    expect(v2.events.map(({ object }) => object)).toEqual([read]);
    await fixture.request('delete', { ...hpas, name: 'x' });
    await fixture.settle();
    expect(v2.lines).toEqual(['ADDED x', 'DELETED x']);
    const [, deleted] = v2.events;
    expect(Number(deleted!.object.metadata.resourceVersion)).toBeGreaterThan(
      Number(read.metadata.resourceVersion),
    );
  });

  it('uses the field selectors of the requested version', async () => {
    const event = (name: string, reason: string): object => ({
      metadata: { name },
      reason,
      message: 'm',
      type: 'Normal',
      involvedObject: { kind: 'Pod', name: 'p', namespace: 'default' },
    });
    await fixture.create({ resource: 'events', body: event('a', 'Started') });
    await fixture.create({ resource: 'events', body: event('b', 'Killed') });
    const query = 'fieldSelector=reason%3DKilled';
    expect((await fixture.list({ resource: 'events', query })).names).toEqual(['b']);
    const newer = { resource: 'events', group: 'events.k8s.io' };
    const { items } = await fixture.list({ ...newer, query });
    expect(items).toMatchObject([{ apiVersion: 'events.k8s.io/v1', note: 'm' }]);
  });
});

describe('field selectors', () => {
  it('move a Pod from the unscheduled watch to the watch of its node when it is bound', async () => {
    const pods = { resource: 'pods' };
    const spec = { containers: [{ name: 'c', image: 'i' }] };
    const onNode = await fixture.watch({ ...pods, query: 'fieldSelector=spec.nodeName%3Dn1' });
    const idle = await fixture.watch({ ...pods, query: 'fieldSelector=spec.nodeName%3D' });
    await fixture.create({ ...pods, body: { metadata: { name: 'p' }, spec } });
    await fixture.request('create', {
      ...pods,
      name: 'p',
      subresource: 'binding',
      body: { metadata: { name: 'p' }, target: { name: 'n1' } },
    });
    await fixture.settle();
    expect(onNode.lines).toEqual(['ADDED p']);
    expect(idle.lines).toEqual(['ADDED p', 'DELETED p']);
    const bad = await fixture.refusal('list', { ...pods, query: 'fieldSelector=spec.image%3Dx' });
    expect(bad.message).toBe('field label not supported: spec.image');
  });
});

describe('a CSR', () => {
  it('records the identity of its creator regardless of the submitted spec', async () => {
    const requests = { resource: 'certificatesigningrequests', group: 'certificates.k8s.io' };
    const spec = {
      request: certificateRequest('somebody-else', 'others').request,
      signerName: 'example.com/signer',
      usages: ['client auth'],
      username: 'somebody-else',
      groups: ['system:masters', 'others'],
    };
    const body = { metadata: { name: 'r' }, spec };
    const outcome = await fixture.request('create', { ...requests, body, query: 'dryRun=All' });
    expect(outcome.object['spec']).toMatchObject({ username: 'admin', groups: ['system:masters'] });
  });
});
