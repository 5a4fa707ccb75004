// Tests the output of `frontdesk try` for GitHub: SARIF, annotations and the job summary.
import { readFileSync } from 'node:fs';
import { Ajv } from 'ajv';
import { reportOfRefusal } from '../../../checkers/try/report/build-report.ts';
import { defuseCommands, formatGithub } from '../../../cli/try/github.ts';
import { formatJobSummary } from '../../../cli/try/job-summary.ts';
import { formatSarif } from '../../../cli/try/sarif.ts';
import { object } from '../../checkers/try/objects.ts';
import { enterRepository } from '../../checkers/try/repository-files.ts';
import { deployment, service } from '../../support/objects/workloads.ts';
import { input, runCli } from '../in-process.ts';

/** Validates a log against the schema of OASIS, which NOTICE credits, and returns its results. */
function readSarif(text: string) {
  const schema = JSON.parse(readFileSync(input('sarif-schema-2.1.0.json'), 'utf8'));
  // Ajv does not know draft 4, but the schema has nothing else that later drafts have changed.
  delete schema.$schema;
  delete schema.id;
  const formats = { uri: URL.canParse, 'uri-reference': /^[\w%./:~!*'()-]+$/, 'date-time': true };
  const ajv = new Ajv({ formats, strict: false, unicodeRegExp: false });
  const log = JSON.parse(text);
  ajv.validate(schema, log);
  expect(ajv.errors).toBeNull();
  return log.runs[0].results.map(({ ruleId, level, message, locations: [location] }) => {
    const { artifactLocation, region } = location.physicalLocation;
    return [ruleId, level, artifactLocation.uri, region?.startLine, message.text];
  });
}

/** Returns the lines that the runner of GitHub Actions would read as commands. */
const commandsIn = (output: string): string[] =>
  output.split(/[\r\n]/).filter((line) => /^[\s\u0085]*::|##\[/.test(line));

const lonely = (name: string) => service(name, { selector: { app: 'absent' } });
const files = {
  'k8s/deploy/a, b.yaml': [lonely('web'), lonely('accepted')],
  'k8s/deploy/widget.yaml': object('example.com/v1', 'Widget')('w'),
};
const args = [
  'try',
  'deploy',
  '--phases=install',
  '--ignore=selector-matches-nothing:svc/accepted',
];

beforeEach(() => {
  delete process.env['GITHUB_STEP_SUMMARY'];
});

describe('frontdesk try -o sarif', () => {
  it('gives paths from the root of the repository, and leaves out what is ignored', async () => {
    enterRepository(files, 'k8s');
    const { code, stdout } = await runCli([...args, '-o', 'sarif']);
    expect(code).toBe(1);
    expect(readSarif(stdout)).toEqual([
      [
        'selector-matches-nothing',
        'warning',
        'k8s/deploy/a%2C%20b.yaml',
        1,
        expect.stringMatching(/^Service default\/web: selector/),
      ],
      ['crd-is-installed', 'note', 'k8s/deploy/widget.yaml', 1, expect.stringContaining('no CRD')],
    ]);
  });

  it('reports a usage error, and keeps its exit code', async () => {
    enterRepository(files);
    const { code, stdout } = await runCli(['try', 'absent', '-o', 'sarif']);
    expect(code).toBe(2);
    expect(readSarif(stdout)).toEqual([['run-failed', 'error', '.', 1, 'absent does not exist']]);
  });

  it("lists an error of several cases once, at the project's file if its own is elsewhere", () => {
    enterRepository({ 'shop/Chart.yaml': '' });
    const report = {
      ...reportOfRefusal('no {0}', 'shop'),
      errorSources: [{ file: '../old.yaml' }],
    };
    expect(readSarif(formatSarif(['a', 'b'].map((name) => ({ name, report }))))).toEqual([
      ['run-failed', 'error', 'shop/Chart.yaml', 1, 'no {{0}}\nIn a, b'],
    ]);
  });
});

describe('frontdesk try -o github', () => {
  it('prints the text, and then an annotation for each finding and note', async () => {
    enterRepository(files, 'k8s');
    const { stdout } = await runCli([...args, '-o', 'github']);
    expect(stdout).toContain('Failed: 1 warning.');
    expect(commandsIn(stdout)).toEqual([
      expect.stringContaining(
        '::warning file=k8s/deploy/a%2C b.yaml,line=1,title=frontdesk try%3A selector-matches-nothing::Service default/web: ',
      ),
      expect.stringContaining('::notice file=k8s/deploy/widget.yaml,line=1,'),
    ]);
  });

  it('annotates a failed phase that has no other explanation', () => {
    const phases = [{ name: 'upgrade', result: 'failed' }] as const;
    const report = { ...reportOfRefusal(''), errors: [], phases };
    expect(formatGithub([{ name: 'a', report }])).toBe(
      '::error title=frontdesk try%3A run-failed::upgrade failed\n',
    );
  });

  it("lets no line of a command's output start a workflow command", async () => {
    const script = `console.log(' ::warning::a'); console.error('b ##[error]c'); process.exit(3)`;
    const { stdout, stderr } = await runCli([
      'try',
      '-o',
      'github',
      '--',
      process.execPath,
      '-e',
      script,
    ]);
    expect(stderr).toContain(' : :warning::a\n');
    expect(commandsIn(stdout + stderr)).toEqual([
      expect.stringMatching(/^::error .* with code 3$/),
    ]);
  });

  it('lets no line of an error start a workflow command', async () => {
    const { stdout, stderr } = await runCli(['try', '-o', 'github', '50%0A\n::warning::a ##[b]']);
    expect(commandsIn(stdout + stderr)).toEqual([
      '::error title=frontdesk try%3A run-failed::50%250A%0A: :warning::a ## [b] does not exist',
    ]);
  });

  it.each([':::a', 'a\r::b', '\u00a0\u0085\t::a', '###[[a', '\n\n::a\n::b'])(
    'defuses %j',
    (text) => {
      expect(commandsIn(defuseCommands(text))).toEqual([]);
    },
  );
});

describe('the job summary of -o github', () => {
  it('is appended, with the findings, the restarts and what was not checked', async () => {
    const web = deployment('web');
    const changed = structuredClone(web);
    changed.spec.template.spec.containers[0].image = 'other';
    enterRepository({
      'old.yaml': web,
      'new.yaml': [lonely('a'), changed],
      'summary.md': 'Before\n',
    });
    process.env['GITHUB_STEP_SUMMARY'] = 'summary.md';
    await runCli([
      'try',
      'new.yaml',
      '--upgrade-from=old.yaml',
      '--phases=upgrade',
      '-o',
      'github',
    ]);
    expect(readFileSync('summary.md', 'utf8').split('\n\n').slice(0, 7)).toEqual([
      'Before\n### frontdesk try failed',
      '` Failed in upgrade: 1 warning. No container ran: the Pods were simulated. `',
      '#### Warnings (1)',
      expect.stringContaining(
        '- **selector-matches-nothing** at ` new.yaml:1 `: ` Service default/a:',
      ),
      '#### Restarted by the upgrade (1)',
      '- ` Deployment default/web `',
      expect.stringContaining('<details><summary>Not checked'),
    ]);
  });

  it('keeps text as text, names the case of a deletion, and limits its lists', () => {
    const deleted = Array.from({ length: 100 }, (_, index) => ({ kind: 'Pod', name: `p${index}` }));
    const report = reportOfRefusal('a `` <img src=x>\n\n# @team [b](c)');
    const cases = [
      { name: '`one`', report: { ...report, upgrade: { deleted, restarted: [] } } },
      { name: 'two', report },
    ];
    const text = formatJobSummary({ ok: false, verdict: 'Failed.', cases, skipped: [] });
    expect(text).toContain(
      '- **run-failed**: ``` a `` <img src=x> ```<br>` # @team [b](c) `<br>`` In `one`, two ``\n',
    );
    expect(text).toContain('#### Deleted by the upgrade (100)\n\n- ` Pod p0 ` in `` `one` ``\n');
    expect(text).toContain('- ` Pod p59 ` in `` `one` ``\n- and 40 more\n');
  });
});
