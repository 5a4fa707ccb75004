// Runs the script of action.yml as the runner of GitHub Actions does, against the built program.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from '@jest/globals';
import { load } from 'js-yaml';
import { enterRepository } from '../checkers/try/repository-files.js';
import { service } from '../support/workloads.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const action = load(readFileSync(`${root}/action.yml`, 'utf8'));
const stepOf = (id: string) => action.runs.steps.find((step) => step.id === id);
const tryStep = stepOf('try');

/** Runs one step's script. `outputs` has those of the step `paths`, and the result has its own. */
function runStep(step, inputs: Record<string, string>, outputs = {}) {
  const evaluate = (expression = ''): string => {
    const [, context, name] =
      /^\$\{\{ (inputs|steps\.paths\.outputs)\.([\w-]+) \}\}$/.exec(expression) ?? [];
    if (context !== 'inputs') return outputs[name] ?? '.';
    return inputs[name] ?? action.inputs[name].default ?? '';
  };
  const variables = Object.entries(step.env).map(([name, text]) => [name, evaluate(text)]);
  const runner = {
    GITHUB_ACTION_PATH: root,
    GITHUB_OUTPUT: resolve('outputs'),
    GITHUB_STEP_SUMMARY: resolve('summary.md'),
    RUNNER_TEMP: resolve('temp'),
  };
  writeFileSync('outputs', '');
  const result = spawnSync('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', step.run], {
    cwd: evaluate(step['working-directory']),
    env: { ...process.env, ...Object.fromEntries(variables), ...runner },
    encoding: 'utf8',
  });
  const lines = readFileSync('outputs', 'utf8').split('\n').filter(Boolean);
  return { ...result, outputs: Object.fromEntries(lines.map((line) => line.split('='))) };
}

const runAction = (inputs: Record<string, string>) =>
  runStep(tryStep, inputs, { charts: 'charts' });

const lonely = service('web', { selector: { app: 'absent' } });

describe('action.yml', () => {
  it('has no expression in a script, and uses each input', () => {
    for (const { run = '' } of action.runs.steps) expect(run).not.toContain('${{');
    for (const name of Object.keys(action.inputs))
      expect(JSON.stringify(action.runs)).toContain(`inputs.${name} `);
    for (const name of Object.keys(tryStep.env)) expect(tryStep.run).toContain(`"$${name}"`);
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
  }, 60_000);

  it('gives the caches absolute paths, and keys that follow their content', () => {
    enterRepository({ 'k8s/charts/web/1.0.0.a.tgz': '' });
    const inputs = { 'working-directory': 'k8s', 'chart-cache': './charts' };
    const { outputs } = runStep(stepOf('paths'), inputs);
    expect(outputs).toEqual({
      action: resolve(root),
      'build-key': expect.stringMatching(/^frontdesk-build-.*-[\da-f]{40}$/),
      charts: resolve('k8s/charts'),
    });
    const keyOf = (charts: string) => runStep(stepOf('pulled'), {}, { charts }).outputs.key;
    const key = keyOf(outputs.charts);
    writeFileSync('k8s/charts/web/range.json', '');
    expect(keyOf(outputs.charts)).toBe(key);
    writeFileSync('k8s/charts/web/1.1.0.b.tgz', '');
    expect(keyOf(outputs.charts)).not.toBe(key);
    expect(keyOf('absent')).toBeUndefined();
  }, 60_000);

  it('writes the report of a failure to a file, and keeps the exit code', () => {
    enterRepository({});
    const { status, stdout } = runAction({ output: 'sarif', 'output-file': 'try.sarif' });
    expect(stdout).toMatch(/^::stop-commands::(\S+)\nfrontdesk: nothing to try.*\n::\1::\n$/);
    expect(JSON.parse(readFileSync('try.sarif', 'utf8')).runs[0].results).toMatchObject([
      { ruleId: 'run-failed' },
    ]);
    expect(status).toBe(2);
  }, 60_000);
});
