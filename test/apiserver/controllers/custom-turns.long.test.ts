// Writes of large custom resources yield to the event loop, as those of built-in kinds do (see
// test/apiserver/rest/write-yielder.test.ts).
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Verb } from '../../../apiserver/kinds/resource.js';
import { turnsUntil } from '../rest/turns.js';
import { CustomDesk, definition } from './definitions.js';

let desk: CustomDesk;
beforeEach(async () => {
  desk = await new CustomDesk().open();
  const spec = { type: 'object', additionalProperties: { type: 'string', maxLength: 9 } };
  await desk.define(definition([{ schema: { properties: { spec } } }]));
});
afterEach(() => desk.close());

const specOf = (count: number, value: string): JsonObject =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`key-${index}`, value]));

async function turnsOfWrites(name: string, count: number): Promise<Record<string, number>> {
  const turnsOf = (verb: Verb, value: string, type = 'json', query = ''): Promise<number> => {
    const ask = desk.widget(name, specOf(count, value));
    return turnsUntil(desk.ask(verb, { ...ask, contentType: `application/${type}`, query }));
  };
  return {
    create: await turnsOf('create', '1'),
    merge: await turnsOf('patch', '2', 'merge-patch+json'),
    apply: await turnsOf('patch', '3', 'apply-patch+yaml', 'fieldManager=me&force=true'),
  };
}

it('expensive CEL rules yield to the event loop and stop when the client disconnects', async () => {
  const numbers = { type: 'array', maxItems: 200, items: { type: 'integer' } };
  const rule = 'self.n.all(x, self.n.all(y, x + y >= 0))';
  const spec = {
    type: 'object',
    properties: { n: numbers },
    'x-kubernetes-validations': [{ rule }],
  };
  const names = { plural: 'gears', kind: 'Gear' };
  await desk.define(definition([{ schema: { properties: { spec } } }], names));
  const turnsOf = (count: number): Promise<number> => {
    const creations = Array.from({ length: 20 }, (_, index) => {
      const name = `gear-${count}-${index}`;
      const body = {
        apiVersion: 'example.com/v1',
        kind: 'Gear',
        metadata: { name },
        spec: { n: Array<number>(count).fill(1) },
      };
      return desk.create({ group: 'example.com', resource: 'gears', body });
    });
    return turnsUntil(Promise.all(creations));
  };
  const cheap = await turnsOf(1);
  expect((await turnsOf(120)) - cheap).toBeGreaterThanOrEqual(10);

  const leaving = new AbortController();
  const body = {
    apiVersion: 'example.com/v1',
    kind: 'Gear',
    metadata: { name: 'left' },
    spec: { n: Array<number>(200).fill(1) },
  };
  const gears = { group: 'example.com', resource: 'gears', body };
  const left = desk.rest.handle({ ...desk.call('create', gears), signal: leaving.signal });
  leaving.abort();
  await expect(left).rejects.toThrow('aborted');
});

it('writing a custom resource with 30,000 properties yields to the event loop', async () => {
  const small = await turnsOfWrites('small', 2);
  const large = await turnsOfWrites('large', 30_000);
  for (const [write, turns] of Object.entries(small))
    expect([write, (large[write] ?? 0) - turns >= 5]).toEqual([write, true]);
});
