// Checks before the first run that this machine can run the programs of --pod-program.
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { resolve } from 'node:path';
import { findProgram } from '../../../runtime/process/programs.ts';
import { Command } from '../../command.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { OptionError } from '../model/errors.ts';
import type { PodProgramRule } from '../model/scenario.ts';
import { probeSandbox } from '../pod/sandbox.ts';
import { bridgeScript, networkToolsEnv, unshareCommand } from './pod-network.ts';
import { locateProgram, programNameOf } from './rules.ts';

/** The Debian package of each program that the network and the sandboxes need. */
const packages = {
  bwrap: 'bubblewrap',
  ip: 'iproute2',
  unshare: 'util-linux',
  nsenter: 'util-linux',
};

/** @throws OptionError that says what is missing. */
export async function requirePodPrograms(rules: readonly PodProgramRule[]): Promise<void> {
  const problem = (await findMachineProblem()) ?? rules.flatMap(findRuleProblems)[0];
  if (problem !== undefined) throw new OptionError('podProgram', problem);
}

async function findMachineProblem(): Promise<string | undefined> {
  if (process.platform !== 'linux')
    return 'programs in Pods need Linux; run frontdesk in a Linux VM or container';
  const env = networkToolsEnv();
  const missing = Object.entries(packages).filter(
    ([name]) => findProgram(name, { env }) === undefined,
  );
  const names = [...new Set(missing.map(([, name]) => name))];
  if (names.length > 0)
    return `programs in Pods need ${names.join(' and ')} (apt-get install ${names.join(' ')})`;
  const sandbox = await probeSandbox();
  if (!sandbox.isAvailable) return sandbox.reason;
  const script = `${bridgeScript} ip link add type veth`;
  const end = await new Command([...unshareCommand, 'sh', '-ec', script], {
    env,
    output: { type: 'capture' },
  }).ended;
  if (end.type === 'exited' && end.exitCode === 0) return undefined;
  const cause = end.type === 'exited' ? end.stderr.trim().replaceAll('\n', '; ') : end.description;
  return `this system does not let your user create a network namespace with a bridge (${cause})`;
}

function findRuleProblems(rule: PodProgramRule): string[] {
  const name = programNameOf(rule);
  const program = locateProgram(rule);
  if (program !== undefined)
    return fallBackOnError(false, () => hasWindowsShebang(program))
      ? [`${JSON.stringify(program)} has CRLF line endings, with which Linux cannot start a script`]
      : [];
  const path = resolve(rule.directory, name);
  if (name.includes('/'))
    return [
      `${JSON.stringify(path)} ${existsSync(path) ? 'is not an executable file' : 'not found'}`,
    ];
  const notFound = `${JSON.stringify(name)} not found in PATH`;
  if (existsSync(path)) return [`${notFound}; for the file of that name, write ./${name}`];
  if (/\s/.test(name))
    return [`${notFound}; to pass arguments, use "command" with a list of words`];
  return [notFound];
}

/** Linux reads this many bytes of a script to find its interpreter. */
const maxShebangLength = 256;

function hasWindowsShebang(path: string): boolean {
  const start = Buffer.alloc(maxShebangLength);
  const descriptor = openSync(path, 'r');
  try {
    readSync(descriptor, start);
  } finally {
    closeSync(descriptor);
  }
  return /^#!.*\r\n/.test(start.toString('latin1'));
}
