// Checks that requests on large objects yield to the event loop between their steps.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { Verb } from '../../../apiserver/kinds/resource.js';
import { Desk, type Ask } from '../../support/rest-fixture.js';
import { turnsUntil } from './turns.js';

let desk: Desk;
beforeEach(async () => {
  desk = await new Desk().open();
});
afterEach(() => desk.close());

const maps = { resource: 'configmaps' };
const data = (count: number, value: string): Record<string, string> =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => [`key-${index}`, value.repeat(50)]),
  );

/** Counts event-loop iterations until the request completes. */
const turnsOf = (verb: Verb, ask: Ask): Promise<number> => turnsUntil(desk.ask(verb, ask));

async function turnsOfWrites(count: number): Promise<Record<string, number>> {
  const whole = (value: string): object => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a' },
    data: data(count, value),
  });
  const patch = (type: string, body: unknown, query = ''): Promise<number> =>
    turnsOf('patch', { ...maps, name: 'a', body, query, contentType: `application/${type}` });
  return {
    create: await turnsOf('create', { ...maps, body: whole('1') }),
    put: await turnsOf('update', { ...maps, name: 'a', body: whole('2') }),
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
    const small = await turnsOfWrites(2);
    await desk.ask('delete', { ...maps, name: 'a' });
    const large = await turnsOfWrites(2_000);
    for (const [write, turns] of Object.entries(small))
      expect([write, (large[write] ?? 0) - turns >= 5]).toEqual([write, true]);
  });

  it('yields for a large merge patch and for a short JSON Patch with many copies', async () => {
    await desk.ask('create', { ...maps, body: { metadata: { name: 'a' } } });
    const turns = (type: string, body: unknown): Promise<number> =>
      turnsOf('patch', { ...maps, name: 'a', body, contentType: `application/${type}` });
    const nulls = (count: number): object => ({
      data: Object.fromEntries(Array.from({ length: count }, (_, index) => [`k${index}`, null])),
    });
    const few = await turns('merge-patch+json', nulls(20_000));
    expect((await turns('merge-patch+json', nulls(60_000))) - few).toBeGreaterThanOrEqual(40);
    const many = { ...maps, name: 'a', contentType: 'application/merge-patch+json' };
    const refused = await desk.refusal('patch', { ...many, body: nulls(170_000) });
    expect(refused.code).toBe(413);
    const copies = Array.from({ length: 12 }, (_, index) => ({
      op: 'copy',
      from: '/metadata',
      path: `/metadata/x${index}`,
    }));
    expect(await turns('json-patch+json', copies)).toBeGreaterThan(12);
  });

  it('with too many fields to store is rejected before it is parsed', async () => {
    const body = (members: Record<string, string>): Ask => ({
      ...maps,
      name: 'a',
      body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: members },
    });
    const many = body(data(60_000, 'x'));
    expect((await desk.refusal('create', many)).code).toBe(413);
    const unread = { ...many, body: JSON.stringify(many.body).slice(0, -1) };
    expect((await desk.refusal('create', unread)).code).toBe(413);
    const contentType = 'application/apply-patch+yaml';
    const applied = { ...many, contentType, query: 'fieldManager=me' };
    expect((await desk.refusal('patch', applied)).code).toBe(413);
    expect((await desk.refusal('patch', { ...applied, body: unread.body })).code).toBe(413);
    const lines = `a: [\n${'- aaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n'.repeat(60_000)}`;
    const yaml = { ...many, contentType: 'application/yaml', body: lines };
    expect((await desk.refusal('create', yaml)).code).toBe(413);
    const one = await desk.refusal('create', body({ 'one-value': 'x'.repeat(2_000_000) }));
    expect([one.code, one.message]).toEqual([422, expect.stringContaining('Too long')]);
    const drawing = body({ 'a.svg': '<a>,'.repeat(200_000) });
    const escaped = JSON.stringify(drawing.body).replaceAll(/[<>]/g, (it) =>
      it === '<' ? '\\u003c' : '\\u003e',
    );
    expect((await desk.ask('create', { ...drawing, body: escaped })).code).toBe(201);
  });
});

describe('a list with a selector', () => {
  it('yields while it matches large objects', async () => {
    for (const name of ['a', 'b', 'c', 'd']) {
      const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { x: '' } };
      body.data.x = 'x'.repeat(1_000_000);
      await desk.ask('create', { ...maps, body });
    }
    const all = await turnsUntil(desk.list(maps));
    const selected = desk.list({ ...maps, query: 'labelSelector=!a' });
    expect(await turnsUntil(selected)).toBeGreaterThan(all);
  });
});

describe('reads of the scale of a large object', () => {
  it('each yield to the event loop', async () => {
    const deployments = { resource: 'deployments', group: 'apps' };
    const labels = { app: 'web' };
    const containers = [{ name: 'c', image: 'i', args: ['x'.repeat(500_000)] }];
    const template = { metadata: { labels }, spec: { containers } };
    const body = { metadata: { name: 'a' }, spec: { selector: { matchLabels: labels }, template } };
    await desk.create({ ...deployments, body });
    const scale = { ...deployments, name: 'a', subresource: 'scale' };
    const readers = Array.from({ length: 20 }, () => desk.get(scale));
    expect(await turnsUntil(Promise.all(readers))).toBeGreaterThanOrEqual(20);
  });
});

describe('an eviction', () => {
  it('yields while it checks many PodDisruptionBudgets', async () => {
    const evict = async (name: string): Promise<number> => {
      const pod = { resource: 'pods', name };
      const spec = { containers: [{ name: 'main', image: 'main' }] };
      await desk.create({ ...pod, body: { metadata: { name }, spec } });
      const body = { status: { phase: 'Running' } };
      const contentType = 'application/merge-patch+json';
      await desk.ask('patch', { ...pod, subresource: 'status', body, contentType });
      return turnsOf('create', { ...pod, subresource: 'eviction', body: { metadata: { name } } });
    };
    const withoutBudgets = await evict('a');
    for (let index = 0; index < 2_000; index++) {
      const spec = { minAvailable: 1, selector: { matchLabels: { app: `app-${index}` } } };
      const body = { metadata: { name: `budget-${index}` }, spec };
      await desk.create({ resource: 'poddisruptionbudgets', group: 'policy', body });
    }
    expect((await evict('b')) - withoutBudgets).toBeGreaterThanOrEqual(3);
  });
});
