import { expect, it } from '@jest/globals';
import { selectFlags } from '../../../runtime/memory/v8-flags.js';

const growth = ['--external-memory-accounted-in-global-limit', '--heap-growing-percent=30'];

it.each([
  ['Node.js 24 gets all flags', '13.6.233', '', [...growth, '--predictable']],
  ['Node.js 20 marks without its task', '11.3.244', '', ['--no-incremental-marking-task']],
  ['Node.js 22, which --predictable crashes, is left alone', '12.4.254', '', []],
  ['a version on which --predictable was not tried does not get it', '14.1.146', '', growth],
  ["the operator's value is kept", '13.6.233', '--heap-growing-percent=50', ['--predictable']],
  ["the operator's negation is kept", '13.6.233', '--no-predictable', growth],
])('with a large heap, %s', (_, version, nodeFlags, flags) => {
  expect(selectFlags('large heap', nodeFlags, version).map(([flag]) => flag)).toEqual(flags);
});
