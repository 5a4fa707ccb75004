// Runs .ci/run with small stages in place of the real ones.
import { execSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

const stages = `
gate_stages=(lint first)
full_stages=(lint broken first)
stages_beside() {
  case $1 in
    lint) echo first ;;
    reader) echo writer ;;
  esac
}
stage_pipe() { mkfifo "$scratch/pipe"; }
stage_reader() { cat "$scratch/pipe"; }
stage_writer() { echo 'through the pipe' >"$scratch/pipe"; }
stage_lint() { echo 'output of lint'; [ -z "\${LINT_FAILS:-}" ]; }
stage_first() { cd "$scratch"; echo 'output of first'; }
stage_second() { true; }
stage_editing() { touch edited; }
stage_broken() { false; echo 'after the failure'; }
`;

let clone;
beforeAll(() => {
  clone = mkdtempSync(join(tmpdir(), 'frontdesk-ci-'));
  cpSync(join(root, '.ci'), join(clone, '.ci'), { recursive: true });
  writeFileSync(join(clone, '.ci/stages.sh'), stages);
});
afterAll(() => rmSync(clone, { recursive: true }));

function run(args, { env = {}, directory = clone } = {}) {
  const options = { encoding: 'utf8', timeout: 60_000, env: { ...process.env, ...env } };
  const { status, stdout, stderr } = spawnSync(
    'bash',
    [join(directory, '.ci/run'), ...args],
    options,
  );
  const rows = stdout.matchAll(/^(\S+) +\d+:\d\d {2}(\w+)$/gm);
  const results = Object.fromEntries([...rows].map(([, stage, result]) => [stage, result]));
  return { status, stdout, stderr, results };
}

describe('.ci/run', () => {
  it('runs the gate by default', () => {
    const { status, stdout, results } = run([]);
    expect(results).toEqual({ lint: 'passed', first: 'passed' });
    expect(stdout).toMatch(/output of first\n--- lint .*\noutput of lint/);
    expect(status).toBe(0);
  });

  it('stops a stage at its first failure, runs the later stages, and fails', () => {
    const { status, stdout, results } = run(['--full']);
    expect(results).toEqual({ lint: 'passed', broken: 'FAILED', first: 'passed' });
    expect(stdout).not.toContain('after the failure');
    expect(status).toBe(1);
  });

  it('fails if the stage in the background fails', () => {
    const { status, results } = run([], { env: { LINT_FAILS: '1' } });
    expect(results).toEqual({ lint: 'FAILED', first: 'passed' });
    expect(status).toBe(1);
  });

  it('runs each stage in the background only beside the stages that it names', () => {
    const { status, stdout } = run(['lint', 'pipe', 'reader', 'writer', 'first']);
    expect(stdout).toMatch(/output of lint\n--- pipe/);
    expect(stdout).toMatch(/--- writer .*\n--- reader .*\nthrough the pipe\n--- first/);
    expect(status).toBe(0);
  });

  it('runs only the named stage', () => {
    expect(run(['first']).results).toEqual({ first: 'passed' });
  });

  it('rejects an unknown stage before it runs any', () => {
    expect(run(['first', 'frist'])).toMatchObject({
      status: 2,
      stdout: '',
      stderr: expect.stringContaining('unknown stage or flag: frist'),
    });
  });

  it('resumes without the passed stages, only on the same commit', () => {
    const commit = 'git -c user.name=test -c user.email=test@example.com commit -qm test';
    execSync(`git init -q && git add . && ${commit}`, { cwd: clone });
    const resume = () => run(['--full', '--resume']);
    const [first, second] = [resume(), resume()];
    expect(second).toMatchObject({ status: 1, results: first.results });
    expect(second.stdout).not.toContain('output of');

    writeFileSync(join(clone, 'changed'), '');
    expect(resume().stderr).toContain('commit your changes first');
    execSync(`git add . && ${commit}`, { cwd: clone });
    expect(resume().stdout).toContain('output of first');

    const { results } = run(['--resume', 'editing', 'second']);
    expect(results).toEqual({ editing: 'passed', second: 'FAILED' });
    rmSync(join(clone, 'edited'));
    expect(run(['--resume', 'editing']).stdout).not.toContain('already passed');
  });

  it('skips a test file that a resumed stage has recorded', () => {
    const env = { ...process.env, TEST_PASSED_FILES: join(clone, 'passed') };
    const runJest = (file = 'test/tiers.test.ts') =>
      spawnSync(process.execPath, ['scripts/test.mjs', file], { cwd: root, env, encoding: 'utf8' });
    expect(runJest()).toMatchObject({ status: 0, stderr: expect.stringContaining('PASS') });
    expect(runJest()).toMatchObject({ status: 0, stderr: expect.not.stringContaining('PASS') });
    expect(runJest('test/renamed.test.ts').status).toBe(1);
  });

  it('defines each stage of the two real tiers', () => {
    const list = (args) => run(['--list', ...args], { directory: root }).stdout;
    const names = (list([]) + list(['--full'])).trim().split('\n');
    expect(names).toEqual(expect.arrayContaining(['tests', 'release']));
    expect(list(names).trim().split('\n')).toEqual(names);
  });
});
