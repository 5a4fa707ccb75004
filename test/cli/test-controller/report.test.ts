import { expect, it } from '@jest/globals';
import { isAccepted, parseAcceptRules } from '../../../checkers/test-controller/acceptance.js';
import { formatReplayCommand } from '../../../checkers/test-controller/replay-command.js';
import { Results } from '../../../checkers/test-controller/results.js';
import { formatters, reportWithoutRuns } from '../../../cli/test-controller/report.js';

const textOf = (fields) => formatters.text({ ...reportWithoutRuns(''), ...fields });

it.each([[['--timeout', '1s']], [['--timeout=1s']]])(
  'the replay keeps %j, and the hint has the command without it',
  (args) => {
    const invocation = { options: { command: ['manager'] }, args: [...args, '-f', 'crd.yaml'] };
    const results = new Results({ replayCommand: formatReplayCommand.bind(undefined, invocation) });
    results.addProblem(undefined, { differences: [], requests: [], log: [], mayBeWaiting: true });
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
  const text = textOf({ warnings });
  expect(text.match(/(?<=pass --accept )[\w-]+/g)).toEqual([
    'drift',
    'left-after-deletion',
    'controller-exit',
  ]);
  const rules = text.match(/(?<=or --accept ')[^']+/g).flatMap(parseAcceptRules);
  const accepted = warnings.map(({ type, message }) => isAccepted(rules, type, message));
  expect(accepted).toEqual([true, false, true, false]);
});
