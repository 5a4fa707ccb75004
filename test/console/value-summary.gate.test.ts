import { summarizeValue } from '../../console/value-summary.ts';

it.each([
  ['ConfigMap with no data', {}],
  ['owned by parent', { metadata: { ownerReferences: [{ name: 'parent' }] } }],
  [
    'Terminating, has a finalizer',
    { metadata: { finalizers: ['example.com/a'], deletionTimestamp: '2026-01-01T00:00:00Z' } },
  ],
  ['300 kB', { data: { a: 'x'.repeat(300_000) } }],
])('summarizeValue describes a ConfigMap as "%s"', (summary, fields) => {
  const value = Buffer.from(JSON.stringify({ kind: 'ConfigMap', ...fields }));
  expect(summarizeValue(value)).toBe(summary);
});
