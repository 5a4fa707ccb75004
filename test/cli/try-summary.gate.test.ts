import { reportOfRefusal } from '../../checkers/try/report/build-report.ts';
import { summaryFormatters } from '../../cli/try/summary.ts';

const warning = {
  rule: 'missing-secret',
  severity: 'warning',
  object: { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'default', name: 'web' },
  message: 'the Secret db is missing',
  ignored: false,
  source: { file: 'web/templates/web.yaml' },
};

const passed = (name: string, findings: object[], notChecked: string[]) => ({
  name,
  path: name.split(' ')[0],
  report: {
    ...reportOfRefusal(''),
    ok: true,
    errors: [],
    phases: [{ name: 'install', result: 'passed' }],
    findings,
    coverage: { checked: [], notChecked: ['images', ...notChecked] },
  },
});

const summary = {
  ok: true,
  errors: [],
  skipped: [{ path: '::error::db', reason: 'a library chart' }],
  cases: [
    passed('web (a.yaml)', [warning], ['webhooks']),
    passed('web (b.yaml)', [warning], ['webhooks']),
    passed('::cache', [], ['operators']),
  ],
};

describe('the summary of several cases', () => {
  it('has a line for each case, and shows shared findings once', () => {
    expect(summaryFormatters.text(summary, {})).toBe(`web (a.yaml),
web (b.yaml):
  Findings:
    Deployment default/web
      warning: the Secret db is missing [missing-secret]
        at web/templates/web.yaml

Not checked:
  images
  webhooks [2 cases of web]
  operators [::cache]

Cases:
  skip  ::error::db   Skipped: a library chart.
  warn  web (a.yaml)  Passed, with no workloads. 1 warning.
  warn  web (b.yaml)  Passed, with no workloads. 1 warning.
  ok    ::cache       Passed, with no workloads.

Found 2 warnings. With --fail-on-warning, this run would fail.
Passed: 3 cases. Skipped 1 project. No container ran: the Pods were simulated.
`);
  });

  it.each([
    [[warning.object], [], 'web:\n  The upgrade restarted Deployment default/web.\n\n'],
    [[], [warning.object], 'web:\n  The upgrade deleted Deployment default/web.\n\n'],
    [[], [], ''],
  ])('lists only what an upgrade has restarted or deleted (%#)', (restarted, deleted, details) => {
    const web = passed('web', [], []);
    const cases = [{ ...web, report: { ...web.report, upgrade: { restarted, deleted } } }];
    const text = summaryFormatters.text({ ...summary, cases }, {});
    expect(text.slice(0, text.indexOf('Not checked:'))).toBe(details);
  });

  it('has a JUnit suite for each case and each skipped project', () => {
    const xml = summaryFormatters.junit(summary, { failOnWarning: true });
    expect(xml.match(/<testsuite name="[^"]*" tests="\d" failures="\d"/g)).toEqual([
      '<testsuite name="web (a.yaml)" tests="2" failures="1"',
      '<testsuite name="web (b.yaml)" tests="2" failures="1"',
      '<testsuite name="::cache" tests="1" failures="0"',
      '<testsuite name="::error::db" tests="1" failures="0"',
    ]);
  });

  it("lets no case's name start a workflow command", () => {
    const cases = [passed('::error::a', [warning], []), passed('b', [warning], [])];
    const commands = summaryFormatters.github({ ...summary, cases }, {}).match(/^\s*::.*/gm);
    expect(commands).toEqual([expect.stringMatching(/^::warning .*In ::error::a, b$/)]);
  });
});
