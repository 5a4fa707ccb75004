// Runs the steps of action.yml as the runner of GitHub Actions does, against the built program.
import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { load } from 'js-yaml';
import { enterRepository } from '../checkers/try/repository-files.ts';
import { service } from '../support/objects/workloads.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const action = load(readFileSync(`${root}/action.yml`, 'utf8'));
const tryStep = action.runs.steps.find(({ id }) => id === 'try');

/** Runs one step's script. The result has the step's `outputs`. */
function runStep(step, inputs: Record<string, string>, actionPath = root, env = {}) {
  const evaluate = (expression = ''): string => {
    const name = /^\$\{\{ inputs\.([\w-]+) \}\}$/.exec(expression)?.[1];
    return name === undefined ? '.' : (inputs[name] ?? action.inputs[name].default ?? '');
  };
  const variables = Object.entries(step.env ?? {}).map(([name, text]) => [name, evaluate(text)]);
  const runner = {
    GITHUB_ACTION_PATH: actionPath,
    GITHUB_OUTPUT: resolve('outputs'),
    GITHUB_STEP_SUMMARY: resolve('summary.md'),
    RUNNER_TEMP: resolve('temp'),
  };
  writeFileSync('outputs', '');
  const result = spawnSync('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', step.run], {
    cwd: evaluate(step['working-directory']),
    env: { ...process.env, ...Object.fromEntries(variables), ...runner, ...env },
    encoding: 'utf8',
  });
  const lines = readFileSync('outputs', 'utf8').split('\n').filter(Boolean);
  return { ...result, outputs: Object.fromEntries(lines.map((line) => line.split('='))) };
}

/** Runs the steps until one fails, and returns the last result. The build is already up to date. */
function runAction(inputs: Record<string, string>) {
  let result;
  for (const step of action.runs.steps) {
    result = runStep(step, inputs);
    if (result.status !== 0) break;
  }
  return result;
}

const lonely = service('web', { selector: { app: 'absent' } });

describe('action.yml', () => {
  it('has no expression in a script, and uses each input', () => {
    for (const { run = '' } of action.runs.steps) expect(run).not.toContain('${{');
    for (const name of Object.keys(action.inputs))
      expect(JSON.stringify(action.runs)).toContain(`inputs.${name} `);
    for (const name of Object.keys(tryStep.env))
      expect(tryStep.run).toMatch(new RegExp(`"\\$\\{?${name}[":]`));
  });

  it('passes its inputs as data, and annotates the findings', () => {
    const name = '-a $(touch b); "c".yaml';
    enterRepository({ [`k8s/${name}`]: lonely });
    const { status, stdout } = runAction({
      'working-directory': 'k8s',
      path: `${name}\r\n\n`,
      'fail-on-warning': 'true',
      'only-changed': 'false',
      'only-new-findings': 'false',
      download: 'false',
      'download-from': 'oci://a.example.com\nhttps://b.example.com\n',
      args: '--phases\n  install\n',
    });
    expect(stdout).toContain(`\n::warning file=k8s/${name},line=1,`);
    expect(existsSync('k8s/b')).toBe(false);
    expect(readFileSync('summary.md', 'utf8')).toMatch(/^### frontdesk try failed/);
    expect(status).toBe(1);
  });

  it.each([
    ['port: 80', 0, 'No errors'],
    ['prot: 80', 1, '\n::error file=k8s/web.yaml,line=4,'],
  ])('validates a repository with %s', (port, exitCode, text) => {
    enterRepository({
      'k8s/web.yaml': `apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {ports: [{${port}}]}`,
    });
    const { status, stdout } = runAction({ command: 'validate', 'fail-on-warning': 'true' });
    expect(stdout).toContain(text);
    expect(status).toBe(exitCode);
  });

  it.each([
    [{ command: 'validate', base: 'main' }, 'The input base applies only to the command try'],
    [{ 'all-templates': 'true' }, 'apply only to the command validate'],
    [{ command: 'validate', 'all-templates': 'maybe' }, '--all-templates'],
    [{ command: 'validate', 'fail-on-unchecked': 'maybe' }, '--fail-on-unchecked'],
    [{ command: 'validate', 'no-baseline': 'maybe' }, '--no-baseline'],
    [{ preprocessed: 'k8s' }, 'apply only to the command validate'],
    [{ command: 'apply' }, 'must be try or validate'],
  ])('rejects %j', (inputs, message) => {
    enterRepository({});
    expect(runAction(inputs)).toMatchObject({
      status: 2,
      stdout: expect.stringContaining(message),
    });
  });

  it("uses no other action, which an organization's list of allowed actions could block", () => {
    expect(action.runs.steps.filter(({ uses }) => uses !== undefined)).toEqual([]);
  });

  it("has a companion that caches the build under its absolute path and its files' hash", () => {
    enterRepository({});
    const [findBuild] = load(readFileSync(`${root}/cache/action.yml`, 'utf8')).runs.steps;
    expect(runStep(findBuild, {}, `${root}/cache`).outputs).toEqual({
      root: resolve(root),
      'build-key': expect.stringMatching(/^frontdesk-build-.*-[\da-f]{40}$/),
    });
  });

  it('has a companion that keeps the pulled charts only on request, because forks read the cache', () => {
    const { inputs, runs } = load(readFileSync(`${root}/cache/action.yml`, 'utf8'));
    expect(inputs.charts.default).toBe('false');
    expect(runs.steps.filter((it) => it.with?.path.includes('frontdesk-charts'))).toMatchObject([
      { if: "inputs.charts == 'true'" },
    ]);
  });

  it('writes the report of a failure to a file, and keeps the exit code', () => {
    enterRepository({});
    const { status, stdout } = runAction({ output: 'sarif', 'output-file': 'try.sarif' });
    expect(stdout).toMatch(/^::stop-commands::(\S+)\nfrontdesk: nothing to try.*\n::\1::\n$/);
    expect(JSON.parse(readFileSync('try.sarif', 'utf8')).runs[0].results).toMatchObject([
      { ruleId: 'run-failed' },
    ]);
    expect(status).toBe(2);
  });
});

/** Lays out a release as nodejs.org does, and returns the path of its archive. */
function writeMirror(): string {
  const [version] = /v\d+\.\d+\.\d+/.exec(readFileSync(`${root}/scripts/action-node.sh`, 'utf8'));
  const name = `node-${version}-linux-x64`;
  const archive = `mirror/${version}/${name}.tar.gz`;
  mkdirSync(`${name}/bin`, { recursive: true });
  mkdirSync(`mirror/${version}`, { recursive: true });
  writeFileSync(`${name}/bin/node`, `#!/bin/sh\nexec '${process.execPath}' "$@"`, { mode: 0o755 });
  execFileSync('tar', ['-czf', archive, name]);
  const digest = hash('sha256', readFileSync(archive));
  writeFileSync(`mirror/${version}/SHASUMS256.txt`, `${digest}  ${name}.tar.gz\n`);
  return archive;
}

describe('on an old Node.js', () => {
  /** Returns the variables of a runner whose `node` reports an older version. */
  function enterOldRunner(version = '24.20.0') {
    enterRepository({
      'k8s/web.yaml': lonely,
      'old/version.cjs': `Object.defineProperty(process.versions, 'node', { value: '${version}' });`,
    });
    mkdirSync('temp');
    const script = `#!/bin/sh\nexec '${process.execPath}' -r '${resolve('old/version.cjs')}' "$@"`;
    writeFileSync('old/node', script, { mode: 0o755 });
    return {
      PATH: `${resolve('old')}:${process.env.PATH}`,
      RUNNER_OS: 'Linux',
      RUNNER_ARCH: 'X64',
      NODEJS_ORG_MIRROR: pathToFileURL('mirror').href,
    };
  }

  const validate = (env) => runStep(tryStep, { command: 'validate', path: 'k8s' }, root, env);

  it.each([
    ['scripts/prepare.mjs', '24.20.0'],
    ['dist/bundle/commonjs/main.js', '26.9.0'],
  ])('%s on %s names the version that package.json requires', (script, version) => {
    enterOldRunner(version);
    const { engines } = JSON.parse(readFileSync(`${root}/package.json`, 'utf8'));
    const { status, stderr } = spawnSync('old/node', [`${root}/${script}`], { encoding: 'utf8' });
    expect(stderr).toContain(`Node.js ${engines.node.slice('>='.length)} or later is required`);
    expect(status).toBe(1);
  });

  it('the action downloads Node.js once, and runs on it', () => {
    const env = enterOldRunner();
    writeMirror();
    const passed = { status: 0, stdout: expect.stringContaining('No errors') };
    expect(validate(env)).toMatchObject(passed);
    expect(validate({ ...env, NODEJS_ORG_MIRROR: pathToFileURL('absent').href })).toMatchObject(
      passed,
    );
  });

  it('the action does not unpack an archive that has another checksum', () => {
    const env = enterOldRunner();
    // tar accepts this padding, so only the checksum detects it.
    appendFileSync(writeMirror(), Buffer.alloc(512));
    expect(validate(env)).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('does not have the SHA-256'),
    });
    expect(existsSync('temp/frontdesk-node')).toBe(false);
  });

  it('the action names the required version if the download fails', () => {
    expect(validate(enterOldRunner())).toMatchObject({
      status: 2,
      stdout: expect.stringContaining('::error::frontdesk needs Node.js 26'),
    });
  });
});
