import { expect, it } from '@jest/globals';
import { Confirmation } from '../../../../checkers/test-controller/verdict/confirmation.js';
import {
  NeverFiredError,
  OptionalWriteError,
} from '../../../../checkers/test-controller/faults/fault-context.js';
import { Slots } from '../../../../checkers/test-controller/run/slots.js';

function deviated(fields = {}) {
  const differences = { summary: '', differences: [], subjects: [] };
  const deviation = {
    stepIndex: 1,
    signature: 'a',
    ...differences,
    recheck: () => deviation,
    ...fields,
  };
  return { type: 'deviated', deviation };
}
const passed = { type: 'passed' };
const exited = { type: 'passed', exit: { description: 'exited with code 2' } };
const scheduled = deviated({ scheduledObject: 'Job default/backup-*' });
const notNeeded = { type: 'inconclusive', error: new OptionalWriteError() };
const notSent = { type: 'inconclusive', error: new NeverFiredError() };

it.each([
  ['a pass', [passed], ['passed']],
  ['a repeated deviation', [deviated(), deviated()], ['confirmed']],
  ['a single deviation', [deviated(), passed, passed, passed], ['inconclusive']],
  [
    'a deviation that the long run explains',
    [deviated({ recheck: () => undefined }), passed],
    ['passed'],
  ],
  ['a schedule that was due once', [scheduled, passed], ['passed']],
  ['a duplicate with the time in its name', Array(4).fill(scheduled), ['confirmed']],
  ['the same difference in two runs', Array(3).fill(deviated()), ['confirmed', 'confirmed']],
  ['an optional write that never comes', Array(4).fill(notNeeded), ['not-applicable']],
  ['an optional write that comes later', [notNeeded, deviated(), deviated()], ['confirmed']],
  ['a needed write that never comes', Array(4).fill(notSent), ['inconclusive']],
  ['a repeated exit', [exited, exited], ['passed'], [true]],
  ['a single exit', [exited, passed], ['passed'], [false]],
  ['a deviation that a restart hid', [exited, deviated(), deviated()], ['confirmed']],
])('Confirmation judges %s with the fewest attempts', async (...row) => {
  const [, attempts, results, areExitsRepeated = []] = row;
  const exits = [];
  const remaining = [...attempts];
  const ignore = async () => undefined;
  const confirmation = new Confirmation({
    attempt: async () => remaining.shift(),
    startLongRun: ignore,
    addLongRun: ignore,
    onScheduledWork: ignore,
    onExit: (_planned, _exit, isRepeated) => exits.push(isRepeated),
    onProgress: ignore,
    startsEarly: false,
  });
  for (const result of results)
    expect(await confirmation.judge({ type: 'crash' }, 1000)).toMatchObject({ result });
  expect(remaining).toEqual([]);
  expect(exits).toEqual(areExitsRepeated);
});

it.each([
  [1, 0, 1],
  [2, 0, 5],
  [2, 600, 2],
])(
  'with %i slots and a loop that was busy for %i ms, %i of five waiting runs overlap',
  async (count, busyMs, expected) => {
    const slots = new Slots(count);
    for (const endMs = performance.now() + busyMs; performance.now() < endMs;);
    let [active, most] = [0, 0];
    const work = async (park) => {
      most = Math.max(most, ++active);
      park();
      await new Promise(setImmediate);
      active -= 1;
    };
    await Promise.all(Array.from({ length: 5 }, () => slots.run(work)));
    expect(most).toBe(expected);
  },
);
