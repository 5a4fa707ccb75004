// This file imports no packages, because none may be installed yet.
import { spawnSync } from 'node:child_process';
import { root } from './project.mjs';

/**
 * Runs a command of the build in the root directory.
 *
 * @param {string} command
 * @param {string[]} args
 * @returns {{ hasSucceeded: boolean, output: string }}
 */
export function runCommand(command, args) {
  const { status, error, stdout, stderr } = spawnSync(command, args, {
    cwd: root,
    encoding: 'utf8',
    // An install triggers the package's `prepare` script, which then must not start another one.
    env: command === 'npm' ? { ...process.env, FRONTDESK_PREPARING: '1' } : process.env,
    // On Windows npm is a batch file, which needs a shell.
    shell: process.platform === 'win32' && command === 'npm',
  });
  const output = error?.message ?? `${stdout}${stderr}`.trim();
  // With this flag, npm trusts a cached list of versions that is older than the lockfile.
  const offlineAt = args.indexOf('--prefer-offline');
  if (status !== 0 && offlineAt >= 0 && output.includes('ETARGET'))
    return runCommand(
      command,
      args.toSpliced(offlineAt, 1, '--prefer-offline=false', '--prefer-online'),
    );
  return { hasSucceeded: status === 0, output };
}
