// Tests an object at the maximum JSON depth of a request. Its managedFields are deeper still.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { jsonDepthMax } from '../../../apiserver/apimachinery/json/json.js';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { CustomDesk, definition } from './definitions.js';

let desk: CustomDesk;
beforeEach(async () => {
  desk = await new CustomDesk().open();
  const spec = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  await desk.define(definition([{ schema: { properties: { spec } } }]));
});
afterEach(() => desk.close());

it('an object at the maximum depth can be read, listed, patched and deleted', async () => {
  let spec: JsonObject = {};
  for (let depth = 2; depth < jsonDepthMax; depth++) spec = { a: spec };
  const deepest = desk.widget('a', spec);
  await desk.create(deepest);
  expect((await desk.get(deepest))['spec']).toEqual(spec);
  expect((await desk.list(deepest)).names).toEqual(['a']);
  const change = [{ op: 'add', path: '/metadata/labels', value: { b: 'c' } }];
  const contentType = 'application/json-patch+json';
  const { object } = await desk.ask('patch', { ...deepest, contentType, body: change });
  expect(object.metadata.labels).toEqual({ b: 'c' });
  await desk.ask('delete', { ...deepest, body: undefined });
  expect((await desk.list(deepest)).names).toEqual([]);
});
