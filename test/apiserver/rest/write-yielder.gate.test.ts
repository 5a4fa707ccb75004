// Checks that requests on large objects yield to the event loop between their steps.
import type { Verb } from '../../../apiserver/kinds/resource.ts';
import { WriteYielder } from '../../../apiserver/rest/write-yielder.ts';
import { RestFixture, type TestRequest } from '../../support/servers/rest-fixture.ts';
import { countLoopIterationsUntil } from './loop-iterations.ts';
import { countLargeSteps } from './open-rest.ts';

let fixture: RestFixture;
beforeEach(async () => {
  fixture = await new RestFixture().open();
});
afterEach(() => fixture.close());

const maps = { resource: 'configmaps' };
const data = (count: number, value: string): Record<string, string> =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => [`key-${index}`, value.repeat(50)]),
  );

/** Counts event-loop iterations until the request completes. */
const countIterations = (verb: Verb, target: TestRequest): Promise<number> =>
  countLoopIterationsUntil(fixture.request(verb, target));

async function countWriteIterations(count: number): Promise<Record<string, number>> {
  const whole = (value: string): object => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a' },
    data: data(count, value),
  });
  const patch = (type: string, body: unknown, query = ''): Promise<number> =>
    countIterations('patch', {
      ...maps,
      name: 'a',
      body,
      query,
      contentType: `application/${type}`,
    });
  return {
    create: await countIterations('create', { ...maps, body: whole('1') }),
    put: await countIterations('update', { ...maps, name: 'a', body: whole('2') }),
    merge: await patch('merge-patch+json', { data: data(count, '3') }),
    strategic: await patch('strategic-merge-patch+json', { data: data(count, '4') }),
    json: await patch('json-patch+json', [
      { op: 'replace', path: '/data', value: data(count, '5') },
    ]),
    apply: await patch('apply-patch+yaml', whole('6'), 'fieldManager=me&force=true'),
    label: await patch('merge-patch+json', { metadata: { labels: { a: 'b' } } }),
  };
}

describe('a write', () => {
  it('of a large object yields between its steps', async () => {
    const small = await countWriteIterations(2);
    await fixture.request('delete', { ...maps, name: 'a' });
    const large = await countWriteIterations(2_000);
    for (const [write, iterations] of Object.entries(small))
      expect([write, (large[write] ?? 0) - iterations >= 5]).toEqual([write, true]);
  });

  it('yields for a large merge patch and for a short JSON Patch with many copies', async () => {
    await fixture.request('create', { ...maps, body: { metadata: { name: 'a' } } });
    const iterations = (type: string, body: unknown): Promise<number> =>
      countIterations('patch', { ...maps, name: 'a', body, contentType: `application/${type}` });
    const nulls = (count: number): object => ({
      data: Object.fromEntries(Array.from({ length: count }, (_, index) => [`k${index}`, null])),
    });
    const few = await iterations('merge-patch+json', nulls(20_000));
    expect((await iterations('merge-patch+json', nulls(60_000))) - few).toBeGreaterThanOrEqual(40);
    const many = { ...maps, name: 'a', contentType: 'application/merge-patch+json' };
    const error = await fixture.refusal('patch', { ...many, body: nulls(170_000) });
    expect(error.code).toBe(413);
    const copies = Array.from({ length: 12 }, (_, index) => ({
      op: 'copy',
      from: '/metadata',
      path: `/metadata/x${index}`,
    }));
    expect(await iterations('json-patch+json', copies)).toBeGreaterThan(12);
  });

  it('with too many fields to store is rejected before it is parsed', async () => {
    const body = (entries: Record<string, string>): TestRequest => ({
      ...maps,
      name: 'a',
      body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: entries },
    });
    const many = body(data(60_000, 'x'));
    expect((await fixture.refusal('create', many)).code).toBe(413);
    const unread = { ...many, body: JSON.stringify(many.body).slice(0, -1) };
    expect((await fixture.refusal('create', unread)).code).toBe(413);
    const contentType = 'application/apply-patch+yaml';
    const applied = { ...many, contentType, query: 'fieldManager=me' };
    expect((await fixture.refusal('patch', applied)).code).toBe(413);
    expect((await fixture.refusal('patch', { ...applied, body: unread.body })).code).toBe(413);
    const lines = `a: [\n${'- aaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n'.repeat(60_000)}`;
    const yaml = { ...many, contentType: 'application/yaml', body: lines };
    expect((await fixture.refusal('create', yaml)).code).toBe(413);
    const one = await fixture.refusal('create', body({ 'one-value': 'x'.repeat(2_000_000) }));
    expect([one.code, one.message]).toEqual([422, expect.stringContaining('Too long')]);
    const drawing = body({ 'a.svg': '<a>,'.repeat(200_000) });
    const escaped = JSON.stringify(drawing.body).replaceAll(/[<>]/g, (it) =>
      it === '<' ? '\\u003c' : '\\u003e',
    );
    expect((await fixture.request('create', { ...drawing, body: escaped })).code).toBe(201);
  });
});

describe('a list with a selector', () => {
  it('yields while it matches large objects', async () => {
    for (const name of ['a', 'b', 'c', 'd']) {
      const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { x: '' } };
      body.data.x = 'x'.repeat(1_000_000);
      await fixture.request('create', { ...maps, body });
    }
    const all = await countLoopIterationsUntil(fixture.list(maps));
    const selected = fixture.list({ ...maps, query: 'labelSelector=!a' });
    expect(await countLoopIterationsUntil(selected)).toBeGreaterThan(all);
  });
});

describe('reads of the scale of a large object', () => {
  it('each yield to the event loop', async () => {
    const deployments = { resource: 'deployments', group: 'apps' };
    const labels = { app: 'web' };
    const containers = [{ name: 'c', image: 'i', args: ['x'.repeat(500_000)] }];
    const template = { metadata: { labels }, spec: { containers } };
    const body = { metadata: { name: 'a' }, spec: { selector: { matchLabels: labels }, template } };
    await fixture.create({ ...deployments, body });
    const scale = { ...deployments, name: 'a', subresource: 'scale' };
    const readers = Array.from({ length: 20 }, () => fixture.get(scale));
    expect(await countLoopIterationsUntil(Promise.all(readers))).toBeGreaterThanOrEqual(20);
  });
});

describe('an eviction', () => {
  it('yields while it checks many PodDisruptionBudgets', async () => {
    const evict = async (name: string): Promise<number> => {
      const pod = { resource: 'pods', name };
      const spec = { containers: [{ name: 'main', image: 'main' }] };
      await fixture.create({ ...pod, body: { metadata: { name }, spec } });
      const body = { status: { phase: 'Running' } };
      const contentType = 'application/merge-patch+json';
      await fixture.request('patch', { ...pod, subresource: 'status', body, contentType });
      return countIterations('create', {
        ...pod,
        subresource: 'eviction',
        body: { metadata: { name } },
      });
    };
    const withoutBudgets = await evict('a');
    for (let index = 0; index < 3_000; index++) {
      const spec = { minAvailable: 1, selector: { matchLabels: { app: `app-${index}` } } };
      const body = { metadata: { name: `budget-${index}` }, spec };
      await fixture.create({ resource: 'poddisruptionbudgets', group: 'policy', body });
    }
    // The scheduler's budget admits 1,000 items at a time.
    expect((await evict('b')) - withoutBudgets).toBeGreaterThanOrEqual(2);
  });
});

it.each([
  [64 * 1024, 0],
  [64 * 1024 + 1, 5],
])(
  'WriteYielder for %i bytes yields %i times in three stages with two more steps',
  async (bytes, count) => {
    const done = [];
    const stages = [
      () => void done.push(1),
      () => Promise.resolve().then(() => void done.push(2)),
      function* () {
        yield;
        yield;
        done.push(3);
      },
    ];
    const yielder = new WriteYielder(bytes, fixture);
    expect([await countLargeSteps(() => yielder.runStages(stages)), done]).toEqual([
      count,
      [1, 2, 3],
    ]);
    const results = [yielder.next(), yielder.runStages([stages[0], stages[2]])];
    expect(results.map((it) => it instanceof Promise)).toEqual([count > 0, count > 0]);
    await Promise.all(results);
  },
);
