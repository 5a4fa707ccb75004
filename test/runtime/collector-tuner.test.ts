import { expect, it } from '@jest/globals';
import { CollectorTuner } from '../../runtime/collector-tuner.js';

function flagsAfter(version, sizesMiB, nodeFlags = '') {
  const flags = [];
  const tuner = new CollectorTuner(
    { setFlagsFromString: (flag) => flags.push(flag) },
    nodeFlags,
    version,
  );
  for (const size of sizesMiB) tuner.update(size * 2 ** 20);
  return flags;
}

const tuned = ['--external-memory-accounted-in-global-limit', '--heap-growing-percent=60'];
const defaults = ['--no-external-memory-accounted-in-global-limit', '--heap-growing-percent=0'];

it.each([
  ['a small heap keeps the defaults', '13.6.233', [10, 192], []],
  ['a large heap is tuned once', '13.6.233', [193, 145, 900], tuned],
  [
    'a heap that held garbage gets the defaults back',
    '14.6.202',
    [193, 50],
    [...tuned, ...defaults],
  ],
  ['a version of V8 without the flags is left alone', '12.4.254', [900], []],
])('%s', (_, version, sizesMiB, flags) => {
  expect(flagsAfter(version, sizesMiB)).toEqual(flags);
});

it('the flags of the operator are left alone', () => {
  expect(flagsAfter('13.6.233', [900], '--heap-growing-percent=50')).toEqual([]);
});
