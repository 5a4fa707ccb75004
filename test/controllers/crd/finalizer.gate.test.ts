// Tests requests for custom resources that race with the deletion of their CRD.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { prefixEnd } from '../../../store/index.ts';
import { withStoreLatency } from '../../support/stores/store-latency.ts';
import { CrdFixture, crd, crdResource, specOf } from '../crd-fixture.ts';

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture(undefined, withStoreLatency).open();
});
afterEach(() => fixture.close());

const size = specOf({ size: { type: 'integer', minimum: 1 } });

describe('deleting a CRD', () => {
  it('leaves no concurrently created custom resources behind', async () => {
    for (let round = 0; round < 4; round++) {
      await fixture.createCrd(crd([{ schema: size }]));
      const writing = [1, 2, 3, 4].map(async (writer) => {
        for (let count = 0; ; count++) {
          try {
            await fixture.create(fixture.widget(`w${writer}-${count}`, { size: 1 }));
          } catch (error) {
            return error;
          }
        }
      });
      await fixture.request('delete', { ...crdResource, name: 'widgets.example.com' });
      for (const rejection of await Promise.all(writing))
        expect(rejection).toBeInstanceOf(ApiError);
      await fixture.until(async () => (await fixture.list(crdResource)).names.length === 0);
      const key = Buffer.from('/registry/example.com/');
      const left = await fixture.store.range({ key, end: prefixEnd(key), countOnly: true });
      expect(left.count).toBe(0);
    }
  });

  it('returns 404 for requests whose body arrives afterwards', async () => {
    await fixture.createCrd(crd([{ schema: size }]));
    const late = [
      fixture.call('create', fixture.widget('a', { size: 1 })),
      fixture.call('patch', {
        ...fixture.widget('a', { size: 1 }),
        contentType: 'application/apply-patch+yaml',
      }),
    ];
    await fixture.request('delete', { ...crdResource, name: 'widgets.example.com' });
    await fixture.until(async () => (await fixture.list(crdResource)).names.length === 0);
    for (const request of late) {
      await expect(fixture.handler.handle(request)).rejects.toMatchObject({
        code: 404,
        message: 'the server could not find the requested resource',
      });
    }
  });
});

describe('the APIService of a group version', () => {
  const services = { group: 'apiregistration.k8s.io', resource: 'apiservices' };
  const listed = async (): Promise<string[]> => (await fixture.list(services)).names;

  it('is created with the first CRD and deleted with the last', async () => {
    await fixture.createCrd(crd([{}, { name: 'v2' }, { name: 'v3', served: false }]));
    await fixture.createCrd(crd([{}], { plural: 'gears', kind: 'Gear' }));
    await fixture.until(async () => (await listed()).join() === 'v1.example.com,v2.example.com');
    const read = () => fixture.get({ ...services, name: 'v1.example.com' });
    // The status is a write of its own.
    await fixture.until(async () => (await read()).status.conditions !== undefined);
    expect(await read()).toMatchObject({
      metadata: { labels: { 'kube-aggregator.kubernetes.io/automanaged': 'true' } },
      spec: {
        group: 'example.com',
        version: 'v1',
        groupPriorityMinimum: 1000,
        versionPriority: 100,
      },
      status: { conditions: [{ type: 'Available', status: 'True', reason: 'Local' }] },
    });
    await fixture.request('delete', { ...crdResource, name: 'widgets.example.com' });
    await fixture.until(async () => (await listed()).join() === 'v1.example.com');
    await fixture.request('delete', { ...services, name: 'v1.example.com' });
    await fixture.until(async () => (await listed()).join() === 'v1.example.com');
    await fixture.request('delete', { ...crdResource, name: 'gears.example.com' });
    await fixture.until(async () => (await listed()).length === 0);
  });
});
