import { expect, it } from '@jest/globals';
import { CollectorTuner } from '../../runtime/collector-tuner.js';

function flagsAfter(version, sizesMiB, nodeFlags = '') {
  const flags = [];
  const tuner = new CollectorTuner(
    { setFlagsFromString: (flag) => flags.push(flag), lowerV8ThreadPriority() {} },
    nodeFlags,
    version,
  );
  for (const size of sizesMiB) tuner.update(size * 2 ** 20);
  return flags;
}

const growth = ['--external-memory-accounted-in-global-limit', '--heap-growing-percent=30'];
const tuned = [...growth, '--predictable'];
const defaults = [
  '--no-external-memory-accounted-in-global-limit',
  '--heap-growing-percent=0',
  '--no-predictable',
];

it.each([
  ['a small heap keeps the defaults', '13.6.233', [10, 192], []],
  ['a large heap is tuned once', '13.6.233', [193, 145, 900], tuned],
  [
    'a heap that held garbage gets the defaults back',
    '14.6.202',
    [193, 50],
    [...tuned, ...defaults],
  ],
  ['Node.js 20 marks without its task', '11.3.244', [900], ['--no-incremental-marking-task']],
  ['Node.js 22, which --predictable crashes, is left alone', '12.4.254', [900], []],
  ['a version on which --predictable was not tried does not get it', '14.1.146', [900], growth],
])('%s', (_, version, sizesMiB, flags) => {
  expect(flagsAfter(version, sizesMiB)).toEqual(flags);
});

it('the flags of the operator are left alone', () => {
  expect(flagsAfter('13.6.233', [900], '--heap-growing-percent=50')).toEqual(['--predictable']);
  expect(flagsAfter('13.6.233', [900], '--no-predictable')).toEqual(growth);
});

it("only a large heap lowers the priority of V8's threads", () => {
  let isLowered = false;
  const deps = { setFlagsFromString() {}, lowerV8ThreadPriority: () => (isLowered = true) };
  const tuner = new CollectorTuner(deps, '', '13.6.233');
  tuner.update(100 * 2 ** 20);
  expect(isLowered).toBe(false);
  tuner.update(900 * 2 ** 20);
  expect(isLowered).toBe(true);
});
