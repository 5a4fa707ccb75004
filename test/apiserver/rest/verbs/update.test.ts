// Tests which updates increment metadata.generation, and which fields of an Event are mutable.
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';

describe('an update', () => {
  let fixture: RestFixture;
  beforeEach(async () => {
    fixture = await new RestFixture().open();
  });
  afterEach(() => fixture.close());

  const generations = async (group: string, resource: string, body: object) => {
    await fixture.create({ group, resource, body: { ...body, metadata: { name: 'a' } } });
    const found = [];
    for (const metadata of [{ labels: { a: 'b' } }, { annotations: { a: 'b' } }]) {
      const patch = { body: { metadata }, contentType: 'application/merge-patch+json' };
      const { object } = await fixture.request('patch', { group, resource, name: 'a', ...patch });
      found.push(object.metadata.generation);
    }
    return found;
  };

  it('of Deployment annotations or EndpointSlice labels increments the generation', async () => {
    const labels = { app: 'a' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'a', image: 'a' }] } };
    const spec = { selector: { matchLabels: labels }, template };
    expect(await generations('apps', 'deployments', { spec })).toEqual([1, 2]);
    expect(await generations('apps', 'replicasets', { spec })).toEqual([1, 1]);
    const slice = { addressType: 'IPv4', endpoints: [] };
    expect(await generations('discovery.k8s.io', 'endpointslices', slice)).toEqual([2, 2]);
  });

  it('of metadata through /status does not increment the generation', async () => {
    const deployments = { group: 'apps', resource: 'deployments' };
    const labels = { app: 'a' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'a', image: 'a' }] } };
    const spec = { selector: { matchLabels: labels }, template };
    await fixture.create({ ...deployments, body: { metadata: { name: 'a' }, spec } });
    const { object } = await fixture.request('patch', {
      ...deployments,
      name: 'a',
      subresource: 'status',
      body: { metadata: { annotations: { a: 'b' } } },
      contentType: 'application/merge-patch+json',
    });
    expect(object.metadata).toMatchObject({ generation: 1, annotations: { a: 'b' } });
  });

  it('of a CSIDriver spec increments the generation, which create does not initialize', async () => {
    const drivers = { group: 'storage.k8s.io', resource: 'csidrivers' };
    const created = async (metadata: object) =>
      (await fixture.create({ ...drivers, body: { metadata, spec: {} } })).metadata.generation;
    expect(await created({ name: 'b', generation: 7 })).toBe(7);
    expect(await created({ name: 'a' })).toBeUndefined();
    const generationAfter = async (body: JsonObject) => {
      const patch = { body, contentType: 'application/merge-patch+json' };
      return (await fixture.request('patch', { ...drivers, name: 'a', ...patch })).object.metadata
        .generation;
    };
    expect(await generationAfter({ metadata: { labels: { a: 'b' } } })).toBeUndefined();
    expect(await generationAfter({ spec: { podInfoOnMount: true } })).toBe(1);
  });

  it('of a DaemonSet template increments the deprecated template generation annotation', async () => {
    const sets = { group: 'apps', resource: 'daemonsets', name: 'a' };
    const labels = { app: 'a' };
    const bodyOf = (image: string) => ({
      metadata: { name: 'a' },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [{ name: 'a', image }] } },
      },
    });
    const name = 'deprecated.daemonset.template.generation';
    const created = await fixture.create({ ...sets, body: bodyOf('a:1') });
    expect(created.metadata.annotations).toEqual({ [name]: '1' });
    for (const [image, count] of [
      ['a:1', '1'],
      ['a:2', '2'],
    ] as const) {
      const { object } = await fixture.request('update', { ...sets, body: bodyOf(image) });
      expect(object.metadata.annotations).toEqual({ [name]: count });
    }
    const metadata = { name: 'b', annotations: { [name]: '3546343826724305832' } };
    const large = await fixture.create({
      ...sets,
      name: 'b',
      body: { ...bodyOf('a:1'), metadata },
    });
    expect(large.metadata.annotations).toEqual(metadata.annotations);
    // A status update can carry different annotations.
    const statusUpdate = { ...sets, subresource: 'status', body: { metadata: { name: 'a' } } };
    const { object } = await fixture.request('update', statusUpdate);
    expect(object.metadata.annotations).toEqual({ [name]: '2' });
  });

  it('of an Event can change only its series', async () => {
    const event = {
      metadata: { name: 'a' },
      eventTime: '2026-01-01T00:00:00.000000Z',
      type: 'Normal',
      reason: 'Tried',
      action: 'Try',
      reportingController: 'a.example/b',
      reportingInstance: 'c',
      regarding: { kind: 'Pod', namespace: 'default', name: 'x' },
    };
    const events = { group: 'events.k8s.io', resource: 'events' };
    const created = await fixture.create({ ...events, body: event });
    const series = { count: 2, lastObservedTime: '2026-01-01T00:00:01.000000Z' };
    const next = await fixture.request('update', {
      ...events,
      name: 'a',
      body: { ...event, series },
    });
    expect(next.object['series']).toEqual(series);
    const changed = { ...created, metadata: { name: 'a' }, reason: 'Failed' };
    const error = await fixture.refusal('update', { ...events, name: 'a', body: changed });
    expect(error.message).toContain('reason: Invalid value: "Failed": field is immutable');
  });
});
