import { crash } from '../../../../checkers/test-controller/faults/catalog/write-faults.ts';
import { Slots } from '../../../../checkers/test-controller/run/slots.ts';
import { Confirmation } from '../../../../checkers/test-controller/verdict/confirmation.ts';

const duplicate = { type: 'surplus', object: 'Job default/backup-*' };
function deviated(fields = {}) {
  const observation = {
    phase: 'timed-out',
    controller: 'ready',
    errors: [duplicate],
    warnings: [],
  };
  const deviation = { stepIndex: 1, observation, differences: [], subjects: [], ...fields };
  return { type: 'deviated', deviation };
}
const passed = { type: 'passed' };
const exited = { type: 'passed', exit: { description: 'exited with code 2' } };
const scheduled = deviated({
  subjects: [duplicate],
  stepResult: { state: { objects: new Map([[duplicate.object, { isScheduled: true }]]) } },
});
const notNeeded = { type: 'never-fired', isOptional: true };
const notSent = { type: 'never-fired', isOptional: false };

it.each([
  ['a pass', [passed], ['passed']],
  ['a repeated deviation', [deviated(), deviated()], ['failed']],
  ['a single deviation', [deviated(), passed, passed, passed], ['inconclusive']],
  ['a deviation that the long run explains', [deviated({ isExplained: true }), passed], ['passed']],
  ['a schedule that was due once', [scheduled, passed], ['passed']],
  ['a duplicate with the time in its name', Array(4).fill(scheduled), ['failed']],
  ['the same difference in two runs', Array(3).fill(deviated()), ['failed', 'failed']],
  ['an optional write that never comes', Array(4).fill(notNeeded), ['not-applicable']],
  ['an optional write that comes later', [notNeeded, deviated(), deviated()], ['failed']],
  ['a needed write that never comes', Array(4).fill(notSent), ['inconclusive']],
  ['a repeated exit', [exited, exited], ['passed'], [true]],
  ['a single exit', [exited, passed], ['passed'], [false]],
  ['a deviation that a restart hid', [exited, deviated(), deviated()], ['failed']],
])('Confirmation judges %s with the fewest attempts', async (...row) => {
  const [, attempts, results, areExitsRepeated = []] = row;
  const exits = [];
  const remaining = [...attempts];
  const ignore = async () => undefined;
  const confirmation = new Confirmation({
    attempt: async () => remaining.shift(),
    startLongRun: ignore,
    addLongRun: ignore,
    recheck: (deviation) => (deviation.isExplained ? undefined : deviation),
    onScheduledWork: ignore,
    onExit: (_planned, _exit, isRepeated) => exits.push(isRepeated),
    onProgress: ignore,
    startsEarly: false,
  });
  for (const result of results)
    expect(await confirmation.judge({ fault: crash }, 1000)).toMatchObject({ result });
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
    const usage = { active: busyMs, idle: 600 - busyMs, utilization: busyMs / 600 };
    jest.spyOn(performance, 'eventLoopUtilization').mockReturnValue(usage);
    jest.spyOn(process, 'availableMemory').mockReturnValue(Infinity);
    const slots = new Slots(count);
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
