// Runs the script of action.yml as the runner of GitHub Actions does, against the built program.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from '@jest/globals';
import { load } from 'js-yaml';
import { enterRepository } from '../checkers/try/repository-files.js';
import { service } from '../support/workloads.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const action = load(readFileSync(`${root}/action.yml`, 'utf8'));
const [, tryStep] = action.runs.steps;

function runAction(inputs: Record<string, string>) {
  const evaluate = (expression: string): string => {
    const [, name] = /^\$\{\{ inputs\.([\w-]+) \}\}$/.exec(expression);
    return inputs[name] ?? action.inputs[name].default ?? '';
  };
  const variables = Object.entries(tryStep.env).map(([name, text]) => [name, evaluate(text)]);
  return spawnSync('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', tryStep.run], {
    cwd: evaluate(tryStep['working-directory']),
    env: { ...process.env, ...Object.fromEntries(variables), GITHUB_ACTION_PATH: root },
    encoding: 'utf8',
  });
}

const lonely = service('web', { selector: { app: 'absent' } });

describe('action.yml', () => {
  it('has no expression in a script, and uses each input', () => {
    for (const { run } of action.runs.steps) expect(run).not.toContain('${{');
    for (const name of Object.keys(action.inputs))
      expect(JSON.stringify(tryStep)).toContain(`inputs.${name} `);
    for (const name of Object.keys(tryStep.env)) expect(tryStep.run).toContain(`"$${name}"`);
  });

  it('passes its inputs as data, and annotates the findings', () => {
    const name = '-a $(touch b); "c".yaml';
    enterRepository({ [`k8s/${name}`]: lonely });
    const { status, stdout } = runAction({
      'working-directory': 'k8s',
      path: `${name}\r\n\n`,
      'fail-on-warning': 'true',
      args: '--phases\n  install\n',
    });
    expect(stdout).toContain(`\n::warning file=k8s/${name},line=1,`);
    expect(existsSync('k8s/b')).toBe(false);
    expect(status).toBe(1);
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
