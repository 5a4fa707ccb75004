import { upgrade } from '../../../../checkers/test-controller/faults/catalog/upgrade.ts';
import {
  conflict,
  crash,
} from '../../../../checkers/test-controller/faults/catalog/write-faults.ts';
import {
  faultNames,
  needsRecreation,
  selectRuns,
} from '../../../../checkers/test-controller/faults/selection.ts';
import { resolveOptions } from '../../../../checkers/test-controller/input/options.ts';

const select = (options) => resolveOptions({ command: ['true'], ...options }, String).selection;

it('each value of --faults has a name of its own', () => {
  expect(faultNames).toEqual([...new Set(faultNames)]);
});

const runAt = (fault, earlierWrites) => ({
  id: `${fault.name}:${earlierWrites + 1}`,
  fault,
  write: { target: { earlierWrites } },
});
const plan = [
  runAt(crash, 0),
  runAt(crash, 1),
  runAt(conflict, 1),
  { id: 'upgrade', fault: upgrade },
];

it.each([
  [{}, ['crash:1']],
  [{ asPod: true }, ['crash:1', 'crash:2', 'conflict:2']],
  [{ faults: 'later-writes' }, ['crash:2', 'conflict:2']],
  [{ faults: 'later-writes,crash' }, ['crash:1', 'crash:2']],
  [{ faults: 'skipped-work' }, ['crash:1']],
  [{ faults: 'restart', upgradeFrom: 'old' }, ['upgrade']],
  [{ faults: 'restart', replay: 'conflict:2' }, ['conflict:2']],
  [{ replay: 'clean' }, []],
])('selectRuns with %j selects %j', (options, ids) => {
  expect(selectRuns(plan, select(options)).map(({ id }) => id)).toEqual(ids);
});

it.each([
  [{}, true],
  [{ faults: 'every-write' }, false],
  [{ replay: 'crash:1' }, false],
])('selectRuns with %j samples similar writes: %s', (options, isSampledOut) => {
  const similar = { ...runAt(crash, 0), isSampledOut: true };
  expect(selectRuns([similar], select(options))).toMatchObject([{ isSampledOut }]);
});

it.each([
  [{}, false],
  [{ faults: 'stale-view' }, true],
  [{ replay: '2/recreate' }, true],
  [{ replay: '3/stale-list' }, true],
  [{ replay: '2/stale-list' }, false],
])('needsRecreation as step 3 with %j is %s', (options, expected) => {
  expect(needsRecreation(select(options), 3)).toBe(expected);
});
