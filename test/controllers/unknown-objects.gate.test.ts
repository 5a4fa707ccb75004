// Tests that the controllers change nothing on account of objects that they cannot see.
import { namespace, pod } from '../support/objects/objects.ts';
import { held, secret, serving, widget, widgetCrd } from '../support/objects/owners.ts';
import { claimTemplate, deployment, service, statefulSet } from '../support/objects/workloads.ts';
import { openFixture } from './restart-fixture.ts';
import { createServiceAllocationRepair } from '../../apiserver/bootstrap/service-allocation-repair.ts';
import { KeyLayout } from '../../apiserver/storage/keys.ts';

const quota = (hard) => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'limits' },
  spec: { hard },
});

it('leaves each object as it was after a start without the key of any one resource', async () => {
  const fixture = await openFixture({ isSimulated: true });
  for (const object of [
    widgetCrd,
    widget('a'),
    secret('password'),
    deployment('web'),
    service('web', { type: 'NodePort' }),
    statefulSet('db', { volumeClaimTemplates: [claimTemplate('data')] }),
    quota({ pods: '9', secrets: '9', 'requests.storage': '9Gi', 'count/widgets.example.com': '9' }),
  ]) {
    await fixture.client.create(object);
    await fixture.settle();
  }
  const before = await fixture.storedObjects();
  const plurals = new Set(
    [...before.keys()].map((key) => key.replace(/^[^/]*\.[^/]*\//, '').split('/')[0]),
  );
  for (const plural of plurals) {
    fixture.undecryptable = plural;
    await fixture.restart();
    fixture.stop();
    fixture.undecryptable = undefined;
    expect({ plural, objects: await fixture.storedObjects() }).toEqual({ plural, objects: before });
  }
});

it('enforces a new quota, and counts its unreadable resource once the key is back', async () => {
  const fixture = await openFixture();
  const { client } = fixture;
  await client.create(secret('a'));
  fixture.undecryptable = 'secrets';
  await fixture.restart();
  const limits = await client.create(quota({ secrets: '1', pods: '1' }));
  await fixture.settle();
  expect((await client.get(limits)).status.used).toEqual({ pods: '0' });
  await expect(client.create(secret('b'))).rejects.toThrow('status unknown for quota');
  fixture.reloadKeys();
  await fixture.settle(8);
  expect((await client.get(limits)).status.used).toEqual({ pods: '0', secrets: '1' });
});

it.each([
  {
    cause: 'unable to decode key "/registry/secrets/shop/damaged"',
    hide: (fixture) => fixture.writeKey('secrets/shop/damaged', 'damaged'),
    resolve: (fixture) => fixture.writeKey('secrets/shop/damaged'),
  },
  {
    cause: 'the CRD widgets.example.com has stored objects',
    hide: ({ client }) => client.patch(widgetCrd, serving(), { type: 'merge' }),
    resolve: ({ client }) => client.patch(widgetCrd, serving('v1'), { type: 'merge' }),
  },
])('keeps a namespace terminating with the condition: $cause', async ({ cause, hide, resolve }) => {
  const fixture = await openFixture();
  const { client } = fixture;
  const shop = await client.create(namespace('shop'));
  await client.create(widgetCrd);
  await fixture.settle(0);
  await client.create(widget('a', { namespace: 'shop' }));
  await hide(fixture);
  await client.delete(shop);
  await fixture.settle();
  const { conditions } = (await client.get(shop)).status;
  expect(conditions.map(({ message }) => message)).toContainEqual(expect.stringContaining(cause));
  await resolve(fixture);
  await fixture.settle(0);
  expect([...(await fixture.storedObjects()).keys()].filter((key) => key.includes('shop'))).toEqual(
    [],
  );
});

it("keeps a terminating namespace's other objects while its Pods cannot be read", async () => {
  const fixture = await openFixture();
  const { client } = fixture;
  const shop = await client.create(namespace('shop'));
  await fixture.settle(0);
  await client.create(pod('web', {}, { namespace: 'shop', ...held }));
  const password = await client.create(secret('password', { namespace: 'shop' }));
  await client.delete(shop);
  fixture.undecryptable = 'pods';
  await fixture.restart();
  expect(await client.get(password)).toEqual(password);
});

it('replaces a simulated Pod only after its unreadable value has been deleted', async () => {
  const fixture = await openFixture({ isSimulated: true });
  await fixture.client.create(deployment('web'));
  await fixture.settle();
  const [name] = await fixture.names('pods');
  fixture.undecryptable = 'pods';
  await fixture.restart();
  expect(await fixture.names('pods')).toEqual([name]);
  await fixture.writeKey(`pods/default/${name}`);
  await fixture.settle();
  expect(await fixture.names('pods')).toEqual([expect.not.stringContaining(name)]);
});

it("releases a node port that kube-apiserver's bitmap lacks only if each Service can be read", async () => {
  const fixture = await openFixture();
  const { client, rest } = fixture;
  const withPort = (name) =>
    service(name, { type: 'NodePort', ports: [{ port: 80, nodePort: 30_001 }] });
  const deps = { ...rest.deps, layout: new KeyLayout('kubernetes') };
  const { repairAll } = createServiceAllocationRepair(
    deps,
    rest.resource({ resource: 'services' }),
  );
  await client.create(withPort('first'));
  await fixture.writeKey('ranges/servicenodeports', '{"range":"30000-32767"}');
  fixture.undecryptable = 'services';
  await fixture.restart();
  await repairAll();
  await expect(client.create(withPort('second'))).rejects.toThrow('port is already allocated');
  await fixture.writeKey('services/default/first');
  await repairAll();
  expect((await client.create(withPort('second'))).spec.ports[0].nodePort).toBe(30_001);
});
