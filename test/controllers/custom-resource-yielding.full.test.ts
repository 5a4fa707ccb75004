// Writes of large custom resources yield to the event loop, as those of built-in kinds do (see
// test/apiserver/rest/write-yielder.gate.test.ts).
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { Verb } from '../../apiserver/kinds/resource.ts';
import { countLoopIterationsUntil } from '../apiserver/rest/loop-iterations.ts';
import { CrdFixture, crd } from './crd-fixture.ts';

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture().open();
  const spec = { type: 'object', additionalProperties: { type: 'string', maxLength: 9 } };
  await fixture.createCrd(crd([{ schema: { properties: { spec } } }]));
});
afterEach(() => fixture.close());

const specOf = (count: number, value: string): JsonObject =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`key-${index}`, value]));

async function countWriteIterations(name: string, count: number): Promise<Record<string, number>> {
  const countIterations = (
    verb: Verb,
    value: string,
    type = 'json',
    query = '',
  ): Promise<number> => {
    const widgetRequest = fixture.widget(name, specOf(count, value));
    return countLoopIterationsUntil(
      fixture.request(verb, { ...widgetRequest, contentType: `application/${type}`, query }),
    );
  };
  return {
    create: await countIterations('create', '1'),
    merge: await countIterations('patch', '2', 'merge-patch+json'),
    apply: await countIterations('patch', '3', 'apply-patch+yaml', 'fieldManager=me&force=true'),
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
  await fixture.createCrd(crd([{ schema: { properties: { spec } } }], names));
  const countIterations = (count: number): Promise<number> => {
    const creations = Array.from({ length: 20 }, (_, index) => {
      const name = `gear-${count}-${index}`;
      const body = {
        apiVersion: 'example.com/v1',
        kind: 'Gear',
        metadata: { name },
        spec: { n: Array<number>(count).fill(1) },
      };
      return fixture.create({ group: 'example.com', resource: 'gears', body });
    });
    return countLoopIterationsUntil(Promise.all(creations));
  };
  const cheap = await countIterations(1);
  expect((await countIterations(120)) - cheap).toBeGreaterThanOrEqual(10);

  const abortController = new AbortController();
  const body = {
    apiVersion: 'example.com/v1',
    kind: 'Gear',
    metadata: { name: 'left' },
    spec: { n: Array<number>(200).fill(1) },
  };
  const gears = { group: 'example.com', resource: 'gears', body };
  const left = fixture.handler.handle({
    ...fixture.call('create', gears),
    signal: abortController.signal,
  });
  abortController.abort();
  await expect(left).rejects.toThrow('aborted');
});

it('writing a custom resource with 30,000 properties yields to the event loop', async () => {
  const small = await countWriteIterations('small', 2);
  const large = await countWriteIterations('large', 30_000);
  for (const [write, iterations] of Object.entries(small))
    expect([write, (large[write] ?? 0) - iterations >= 5]).toEqual([write, true]);
});
