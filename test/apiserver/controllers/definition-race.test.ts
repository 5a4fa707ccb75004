// Tests requests for custom resources that race with the deletion of their CRD.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { ownControllers, startControllers } from '../../../apiserver/controllers/registry.js';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { prefixEnd } from '../../../store/index.js';
import { distant } from '../../support/distant-store.js';
import { conditionOf, CustomDesk, definition, definitions, isTrue, specOf } from './definitions.js';

let desk: CustomDesk;
beforeEach(async () => {
  desk = await new CustomDesk(undefined, distant).open();
});
afterEach(() => desk.close());

const size = specOf({ size: { type: 'integer', minimum: 1 } });

describe('deleting a CRD', () => {
  it('leaves no concurrently created custom resources behind', async () => {
    for (let round = 0; round < 4; round++) {
      await desk.define(definition([{ schema: size }]));
      const writing = [1, 2, 3, 4].map(async (writer) => {
        for (let count = 0; ; count++) {
          try {
            await desk.create(desk.widget(`w${writer}-${count}`, { size: 1 }));
          } catch (error) {
            return error;
          }
        }
      });
      await desk.ask('delete', { ...definitions, name: 'widgets.example.com' });
      for (const refusal of await Promise.all(writing)) expect(refusal).toBeInstanceOf(ApiError);
      await desk.until(async () => (await desk.list(definitions)).names.length === 0);
      const key = Buffer.from('/registry/example.com/');
      const left = await desk.store.range({ key, end: prefixEnd(key), countOnly: true });
      expect(left.count).toBe(0);
    }
  });

  it('returns 404 for requests whose body arrives afterwards', async () => {
    await desk.define(definition([{ schema: size }]));
    const late = [
      desk.call('create', desk.widget('a', { size: 1 })),
      desk.call('patch', {
        ...desk.widget('a', { size: 1 }),
        contentType: 'application/apply-patch+yaml',
      }),
    ];
    await desk.ask('delete', { ...definitions, name: 'widgets.example.com' });
    await desk.until(async () => (await desk.list(definitions)).names.length === 0);
    for (const call of late) {
      await expect(desk.rest.handle(call)).rejects.toMatchObject({
        code: 404,
        message: 'the server could not find the requested resource',
      });
    }
  });
});

describe('the APIService of a group version', () => {
  const services = { group: 'apiregistration.k8s.io', resource: 'apiservices' };
  const listed = async (): Promise<string[]> => (await desk.list(services)).names;

  it('is created with the first CRD and deleted with the last', async () => {
    await desk.define(definition([{}, { name: 'v2' }, { name: 'v3', served: false }]));
    await desk.define(definition([{}], { plural: 'gears', kind: 'Gear' }));
    await desk.until(async () => (await listed()).join() === 'v1.example.com,v2.example.com');
    const made = await desk.get({ ...services, name: 'v1.example.com' });
    expect(made).toMatchObject({
      metadata: { labels: { 'kube-aggregator.kubernetes.io/automanaged': 'true' } },
      spec: {
        group: 'example.com',
        version: 'v1',
        groupPriorityMinimum: 1000,
        versionPriority: 100,
      },
      status: { conditions: [{ type: 'Available', status: 'True', reason: 'Local' }] },
    });
    await desk.ask('delete', { ...definitions, name: 'widgets.example.com' });
    await desk.until(async () => (await listed()).join() === 'v1.example.com');
    await desk.ask('delete', { ...services, name: 'v1.example.com' });
    await desk.until(async () => (await listed()).join() === 'v1.example.com');
    await desk.ask('delete', { ...definitions, name: 'gears.example.com' });
    await desk.until(async () => (await listed()).length === 0);
  });
});

describe('two overlapping leaders', () => {
  it('never accept the same name for two CRDs', async () => {
    const body = (plural: string) => definition([{}], { plural, kind: 'Widget' });
    for (let round = 0; round < 18; round++) {
      const names = ['wardens.example.com', 'widgets.example.com'];
      const create = (plural: string) => desk.create({ ...definitions, body: body(plural) });
      await Promise.all([create('widgets'), create('wardens')]);
      // This leader sees the CRDs in name order; the other one sees them in creation order.
      const term = new AbortController();
      await startControllers({ rest: desk.deps, signal: term.signal }, ownControllers);
      const states = () => Promise.all(names.map((name) => desk.definition(name)));
      await desk.until(async () =>
        (await states()).every((state) => conditionOf(state, 'Established') !== undefined),
      );
      expect((await states()).filter((state) => isTrue(state, 'Established'))).toHaveLength(1);
      term.abort();
      for (const name of names) await desk.ask('delete', { ...definitions, name });
      await desk.until(async () => (await desk.list(definitions)).names.length === 0);
    }
  });
});
