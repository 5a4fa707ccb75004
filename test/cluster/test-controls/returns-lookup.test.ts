import { expect, it } from '@jest/globals';
import { returnsLookup } from '../../../cluster/test-controls/returns-lookup.js';

// The functions are given as text, so that the test's compiler cannot rewrite them.
const withSource = (source: string) => Object.assign(() => undefined, { toString: () => source });

it.each([
  'o => o.status?.ready',
  '({ status }) => status',
  'o => o.status?.conditions?.some((c) => { return c.type === ":)"; })',
  'o => o.status?.conditions // the list\n  .some(isReady)',
  'o => o.status.conditions.find(isReady)',
  'o => o.status && o.status.ready',
  "async () => (await get('http://a')).data['ready']",
  'function ({ status }) { return status?.conditions.every(isReady); }',
])('returnsLookup is true for the predicate %j', (source) => {
  expect(returnsLookup(withSource(source))).toBe(true);
});

it.each([
  'o => { expect(o.metadata.deletionTimestamp).toBeUndefined(); }',
  'o => assert.equal(o.status?.error, undefined)',
  'o => expect(o.status?.conditions?.some((c) => c.ready)).toBe(true)',
  'o => o.status?.conditions?.forEach((c) => assert(c.ready))',
  'o => o.status?.ready ? assert(o.a) : assert(o.b)',
  'o => o.spec.paused ? assert(o.a) : undefined',
  'o => assert.match(o.status?.message, /[(]/)',
  'o => { const name = () => o.name; assert(name()) }',
  'o => { function name() { return o.name; } }',
  'o => void o.status',
  'function () { [native code] }',
])('returnsLookup is false for the assertion %j', (source) => {
  expect(returnsLookup(withSource(source))).toBe(false);
});
