import { selectFlags } from '../../../runtime/memory/v8-flags.ts';

const buffers = '--external-memory-accounted-in-global-limit';
const growth = '--heap-growing-percent=30';

it.each([
  ['Node.js 26 gets all flags', '14.6.202', '', [buffers, growth, '--predictable']],
  [
    'a version on which --predictable was not tried does not get it',
    '14.9.207',
    '',
    [buffers, growth],
  ],
  ['a later major version gets only the long-established flag', '15.0.1', '', [growth]],
  [
    "the operator's value is kept",
    '14.6.202',
    '--heap-growing-percent=50',
    [buffers, '--predictable'],
  ],
  ["the operator's negation is kept", '14.6.202', '--no-predictable', [buffers, growth]],
])('with a large heap, %s', (_, version, nodeFlags, flags) => {
  const selected = (['many buffers', 'large heap'] as const).flatMap((purpose) =>
    selectFlags(purpose, nodeFlags, version),
  );
  expect(selected.map(([flag]) => flag)).toEqual(flags);
});
