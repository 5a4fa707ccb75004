import { configMap, pod } from '../../support/objects/objects.ts';
import { held } from '../../support/objects/owners.ts';
import { service } from '../../support/objects/workloads.ts';
import { failWith, openApplyFixture } from './apply-fixture.ts';

let fixture;
beforeEach(async () => {
  fixture = await openApplyFixture();
});

const frozen = (value, metadata) => ({ ...configMap('a', { value }, metadata), immutable: true });
const force = (manifest) => fixture.apply(manifest, { force: true });
const liveValue = async () => (await fixture.other.get(frozen())).data.value;
const overQuota = 'exceeded quota: limits';

async function expectReplacement(manifest) {
  const { uid } = (await fixture.other.get(manifest)).metadata;
  expect(await force(manifest)).toBe('configured');
  expect((await fixture.other.get(manifest)).metadata.uid).not.toBe(uid);
}

async function expectNoDeletion(manifest, message) {
  await expect(force(manifest)).rejects.toThrow(message);
  expect(fixture.requests).not.toContain('DELETE');
}

it('apply --force reports an invalid new object', async () => {
  await expectNoDeletion(configMap('a', { '!': '' }), 'is invalid');
});

describe('apply --force of an immutable object', () => {
  beforeEach(() => force(frozen('old')));

  it.each([{}, { resourceVersion: '1' }])('replaces it, with the metadata %j', async (metadata) => {
    await expectReplacement(frozen('new', metadata));
    expect([await liveValue(), fixture.warnings]).toEqual(['new', []]);
  });

  it.each([
    ['PATCH strategic', 409],
    ['PATCH strategic', 500],
    ['POST dry', 409],
    ['POST dry', 403],
  ])('deletes nothing if %s gets %i', async (request, code) => {
    fixture.intercept(request, failWith(code));
    await expectNoDeletion(frozen('new'), 'injected');
  });

  it('deletes nothing if the connection is lost during the dry run', async () => {
    fixture.intercept('POST dry', () => Promise.reject(new Error('lost')));
    await expectNoDeletion(frozen('new'), 'lost');
  });

  it('keeps an object that another client has created in its place', async () => {
    fixture.intercept('DELETE', async () => {
      await fixture.other.delete(frozen());
      await fixture.other.create(frozen('other'));
    });
    await expect(force(frozen('new'))).rejects.toMatchObject({ code: 409 });
    expect(await liveValue()).toBe('other');
  });

  it('reports an object that another client deletes first', async () => {
    fixture.intercept('POST dry', () => fixture.other.delete(frozen()));
    await expect(force(frozen('new'))).rejects.toMatchObject({ code: 404 });
  });

  it('warns that an interruption loses the object, before it waits for a finalizer', async () => {
    const setMetadata = (metadata) =>
      fixture.other.patch(frozen(), { metadata }, { type: 'merge' });
    await setMetadata(held);
    let warnings;
    fixture.onPause = () => {
      warnings = [...fixture.warnings];
      return setMetadata({ finalizers: null });
    };
    await expectReplacement(frozen('new'));
    expect(warnings).toEqual([
      'configmap/a still exists until its finalizer is removed: example.com/hold',
      '--force has deleted configmap/a, and creates it again only if this command keeps running',
    ]);
  });

  it("waits for a quota's usage to fall", async () => {
    fixture.intercept('POST', failWith(403, overQuota), 40);
    await expectReplacement(frozen('new'));
    expect(fixture.pauseCount).toBe(40);
  });

  it.each([
    [403, 'denied', 1],
    [500, overQuota, 1],
    [403, overQuota, 41],
  ])('restores it if the creation gets %i "%s" %i times', async (code, message, times) => {
    fixture.intercept('POST', failWith(code, message), times);
    await expect(force(frozen('new'))).rejects.toThrow(message);
    expect(await liveValue()).toBe('old');
    expect(fixture.warnings).toEqual([expect.stringMatching(/^configmap\/a .*previous content/)]);
  });

  it('says so if it cannot be restored', async () => {
    fixture.intercept('POST', failWith(500), 2);
    await expect(force(frozen('new'))).rejects.toThrow('injected');
    expect(fixture.warnings).toEqual([expect.stringContaining('could not be restored')]);
  });
});

describe('apply --force of a Service with fixed allocations', () => {
  const port = (number, nodePort, protocol = 'TCP') => ({
    name: `${protocol.toLowerCase()}-${number}`,
    port: number,
    nodePort,
    protocol,
  });
  const local = { type: 'LoadBalancer', externalTrafficPolicy: 'Local' };
  const own = {
    ...local,
    clusterIP: '10.0.0.5',
    healthCheckNodePort: 30_002,
    ports: [port(80, 30_001)],
  };
  // The outdated resourceVersion makes the server refuse every update.
  const stale = (spec) => ({
    ...service('web', spec),
    metadata: { name: 'web', resourceVersion: '1' },
  });

  beforeEach(async () => {
    await force(service('web', own));
    await force(
      service('other', { type: 'NodePort', clusterIP: '10.0.0.9', ports: [port(80, 30_009)] }),
    );
  });

  it.each([
    ['the same ones', own],
    ['its address in both fields', { clusterIP: '10.0.0.5', clusterIPs: ['10.0.0.5'] }],
    ['its node port as another type', { type: 'NodePort', ports: [port(80, 30_001), port(81)] }],
    ['swapped ports', { ...own, healthCheckNodePort: 30_001, ports: [port(80, 30_002)] }],
    [
      'one node port for two protocols',
      { ...own, ports: [port(80, 30_001), port(80, 30_001, 'UDP')] },
    ],
  ])('replaces it by one with %s', (_, spec) => expectReplacement(stale(spec)));

  it.each([
    ["another Service's address", { clusterIP: '10.0.0.9' }],
    ["another Service's node port", { ports: [port(80, 30_001), port(80, 30_009, 'UDP')] }],
    ["another Service's port for the health check", { healthCheckNodePort: 30_009 }],
    ['one node port for two ports', { ports: [port(80, 30_001), port(81, 30_001, 'UDP')] }],
    ['one node port for a port and the health check', { healthCheckNodePort: 30_001 }],
  ])('deletes nothing for %s', (_, spec) =>
    expectNoDeletion(stale({ ...own, ...spec }), 'already allocated'),
  );

  it.each([
    ['nodePort', { ports: own.ports }],
    ['healthCheckNodePort', { type: 'NodePort', healthCheckNodePort: 30_002 }],
    ['clusterIPs', { clusterIPs: ['10.0.0.6'] }],
  ])('deletes nothing if an allocation error hides a mistake in %s', async (field, spec) => {
    fixture.intercept('POST dry', failWith(422, 'provided IP is already allocated'));
    await expectNoDeletion(stale({ clusterIP: '10.0.0.5', ...spec }), field);
  });

  it('deletes nothing for a mistake that only its own address reveals', () =>
    expectNoDeletion(stale({ ...own, ipFamilies: ['IPv6'] }), 'expected an IPv6 value'));
});

describe('apply --force under quotas', () => {
  const sized = (resources) => pod('a', { containers: [{ name: 'c', image: 'i', resources }] });

  async function addQuota(name, hard, used) {
    const resource = 'resourcequotas';
    const quota = await fixture.rest.create({
      resource,
      body: { metadata: { name }, spec: { hard } },
    });
    await fixture.rest.request('update', {
      resource,
      name,
      subresource: 'status',
      body: { ...quota, status: { hard, used } },
    });
  }

  beforeEach(async () => {
    await force(sized({ requests: { cpu: '10' } }));
    await addQuota('a', { pods: '1', 'requests.cpu': '30' }, { pods: '1', 'requests.cpu': '15' });
    const used = { 'requests.ephemeral-storage': '1Gi', 'requests.example.com/gpu': '2' };
    await addQuota(
      'b',
      { 'requests.ephemeral-storage': '2Gi', 'requests.example.com/gpu': '1' },
      used,
    );
  });

  it.each([
    { requests: { cpu: '25' } },
    { limits: { cpu: '25', 'example.com/gpu': '0' }, requests: { 'example.com/gpu': '0' } },
    { requests: { cpu: '1', 'ephemeral-storage': '1Gi' } },
  ])('replaces a Pod by one that fits in its place: %j', (resources) =>
    expectReplacement(sized(resources)),
  );

  it('deletes nothing for a Pod that a LimitRange makes too large', async () => {
    const spec = { limits: [{ type: 'Container', defaultRequest: { cpu: '26' } }] };
    await fixture.rest.create({ resource: 'limitranges', body: { metadata: { name: 'a' }, spec } });
    await expectNoDeletion(sized({}), 'exceeded quota');
  });

  it.each([
    { requests: { cpu: '25001m' } },
    { limits: { cpu: '26' } },
    { requests: { cpu: '1', 'ephemeral-storage': '1025Mi' } },
    { limits: { cpu: '1', 'ephemeral-storage': '1025Mi' } },
  ])('deletes nothing for a Pod that does not fit: %j', (resources) =>
    expectNoDeletion(sized(resources), 'exceeded quota'),
  );
});
