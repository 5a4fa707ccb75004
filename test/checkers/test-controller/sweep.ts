// Runs `frontdesk test-controller` as a user would, in the directory of the test inputs.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { program } from '../../support/program.ts';

export const root = fileURLToPath(new URL('../../../', import.meta.url));
export const inputs = `${root}test/checkers/test-controller/inputs`;

export function startSweep(args, env = {}) {
  const child = spawn(process.execPath, [program, 'test-controller', ...args], {
    cwd: inputs,
    env: { ...process.env, NODE_OPTIONS: '', ...env },
  });
  const ended = Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]);
  return { child, result: ended.then(([[code], stdout, stderr]) => ({ code, stdout, stderr })) };
}

/** Resolves to the JSON report, with the exit code. */
export async function sweepReport(args, env = {}) {
  const { code, stdout, stderr } = await startSweep(['-o', 'json', ...args], env).result;
  if (stdout === '') throw new Error(stderr);
  return { code, ...JSON.parse(stdout) };
}
