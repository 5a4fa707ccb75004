// Tests an object at the maximum JSON depth of a request. Its managedFields are deeper still.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { maxJsonDepth } from '../../../apiserver/apimachinery/json/json.js';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { CrdFixture, crd } from './crd-fixture.js';

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture().open();
  const spec = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  await fixture.createCrd(crd([{ schema: { properties: { spec } } }]));
});
afterEach(() => fixture.close());

it('an object at the maximum depth can be read, listed, patched and deleted', async () => {
  let spec: JsonObject = {};
  for (let depth = 2; depth < maxJsonDepth; depth++) spec = { a: spec };
  const deepest = fixture.widget('a', spec);
  await fixture.create(deepest);
  expect((await fixture.get(deepest))['spec']).toEqual(spec);
  expect((await fixture.list(deepest)).names).toEqual(['a']);
  const change = [{ op: 'add', path: '/metadata/labels', value: { b: 'c' } }];
  const contentType = 'application/json-patch+json';
  const { object } = await fixture.request('patch', { ...deepest, contentType, body: change });
  expect(object.metadata.labels).toEqual({ b: 'c' });
  await fixture.request('delete', { ...deepest, body: undefined });
  expect((await fixture.list(deepest)).names).toEqual([]);
});
