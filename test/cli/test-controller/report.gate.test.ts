import { parseAcceptRules } from '../../../checkers/test-controller/input/accept-rules.ts';
import { isAccepted } from '../../../checkers/test-controller/model/acceptance.ts';
import { formatReplayCommand } from '../../../checkers/test-controller/report/replay-command.ts';
import { Results } from '../../../checkers/test-controller/report/results.ts';
import { formatters, reportWithoutRuns } from '../../../cli/test-controller/report.ts';

const textOf = (fields) => formatters.text({ ...reportWithoutRuns(''), ...fields });

it.each([[['--timeout', '1s']], [['--timeout=1s']]])(
  'the replay keeps %j, and the hint has the command without it',
  (args) => {
    const invocation = {
      options: { command: ['manager'], faults: [] },
      args: [...args, '-f', 'crd.yaml'],
    };
    const results = new Results({
      hasShortTimeout: true,
      replayCommand: formatReplayCommand.bind(undefined, invocation),
    });
    const observation = { phase: 'timed-out', errors: [] };
    const deviation = { type: 'no-recovery', observation, subjects: [] };
    results.addRunResult('clean', { result: 'failed', deviation }, 0);
    const [{ replay, hint }] = results.findings([]);
    expect(replay).toBe(
      'frontdesk test-controller --timeout 1s -f crd.yaml --replay clean -- manager',
    );
    expect(hint).toMatch(/run: frontdesk test-controller -f crd.yaml --replay clean -- manager$/);
  },
);

it.each([
  [[], true],
  [[{ type: 'exit-not-repeated', pattern: '' }], false],
  [[{ type: 'controller-exit', pattern: '' }], false],
  [[{ type: 'drift', pattern: '' }], true],
])('an exit that does not repeat is a warning, which with accept %j fails: %s', (accept, fails) => {
  const results = new Results({ accept, failOnWarning: true });
  results.addExit({ id: '1/restart' }, { description: 'exited with code 2', log: [] }, false);
  expect(results.warnings).toMatchObject([{ type: 'exit-not-repeated', runs: ['1/restart'] }]);
  expect(results.hasFailingRemark).toBe(fails);
});

it('each type of warning shows the flags that accept all of it, and only its first object', () => {
  const warnings = [
    ['drift', 'Secret default/a: is missing'],
    ['drift', 'Secret default/ab: is missing'],
    ['left-after-deletion', 'Secret default/a is left after the deletion'],
    ['controller-exit', 'the controller exited with code 2'],
  ].map(([type, message]) => ({ type, message, runs: ['clean'] }));
  const text = textOf({
    warnings,
    acceptPatterns: { drift: 'Secret default/a:', 'left-after-deletion': 'Secret default/a is' },
  });
  expect(text.match(/(?<=pass --accept )[\w-]+/g)).toEqual([
    'drift',
    'left-after-deletion',
    'controller-exit',
  ]);
  const rules = text.match(/(?<=or --accept ')[^']+/g).flatMap(parseAcceptRules);
  const accepted = warnings.map(({ type, message }) => isAccepted(rules, type, message));
  expect(accepted).toEqual([true, false, true, false]);
});

const many = (count, lineOf) => Array.from({ length: count }, (_, index) => lineOf(index));
const failedSweep = {
  ...reportWithoutRuns(''),
  result: 'failed',
  diagnosis: undefined,
  findings: many(6, (index) => ({
    summary: 'no recovery within 70 s',
    run: `${index}/crash`,
    fault: 'crash',
    differences: ['Secret default/a: is missing'],
    requests: many(9, () => 'create Secret default/a: 409 AlreadyExists'),
    log: many(30, (line) => `line ${line}`),
    replay: 'frontdesk test-controller --replay 0/crash',
    group: 1,
  })),
  runs: many(6, (index) => ({ id: `${index}/crash`, result: 'failed', durationMs: 0 })),
  notes: many(68, (index) => ({ assumption: 'deleted-owner', message: `note ${index}` })),
  coverage: {
    checked: many(40, (it) => `write ${it}`),
    notChecked: many(40, (it) => `mask ${it}`),
  },
  unusedPermissions: many(25, (index) => `Role a: get on kind${index}`),
};

it('the text of a failed sweep has one finding first and the verdict last, on one screen', () => {
  const lines = formatters.text(failedSweep).trimEnd().split('\n');
  expect(lines[0]).toBe('FINDING: no recovery within 70 s');
  expect(lines).toContain('  Requests:   create Secret default/a: 409 AlreadyExists (9 times)');
  expect(lines).toContain('Not checked:');
  expect(lines.at(-1)).toMatch(/^Failed: 1 finding\./);
  expect(lines.length).toBeLessThanOrEqual(32);
});

it('the JUnit report of that sweep leaves nothing out', () => {
  const xml = formatters.junit(failedSweep);
  for (const text of ['line 0', 'note 67', 'write 39', 'mask 39', 'kind24'])
    expect(xml).toContain(text);
});
