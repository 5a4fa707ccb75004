// Tests a recovery procedure of the manual. A test is a bash script that starts a client, causes the
// failure, runs the page's commands and checks the client. shell.sh and procedure.sh have its
// functions.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdir, rm } from 'node:fs/promises';
import { parseBlocks, readPage, root } from './pages.ts';
import { createProject, runScript, pageTimeoutMs } from './run-page.ts';
import { describeNeeding } from '../support/needing.ts';

/**
 * Returns the `sh` blocks that a reader sees between a heading and the next one. It includes those
 * marked `untested`, which need a failure first.
 */
export function sectionCommands(path: string, heading: string): string[] {
  const section = readPage(path)
    .split(/^##+ /m)
    .find((text) => text.startsWith(`${heading}\n`));
  assert(section !== undefined, `${path} has no section "${heading}"`);
  const blocks = parseBlocks(section.replace(/<!--[^]*?-->/g, ''));
  const commands = blocks.filter(({ language }) => language === 'sh').map(({ code }) => code);
  assert(commands.length > 0, `"${heading}" in ${path} has no commands`);
  return commands;
}

/** A shell that may mount file systems and trace its children, without affecting the machine. */
export const asRoot = ['unshare', '--map-root-user', '--mount', 'bash'] as const;

/** `describe` for procedures that need `asRoot`. */
export function describeAsRoot(name: string, register: () => void): void {
  const isPossible = spawnSync(asRoot[0], [...asRoot.slice(1), '-c', 'true']).status === 0;
  describeNeeding('user namespaces', isPossible)(name, register);
}

/** Runs the script in an empty directory, and fails if one of its commands fails. */
export async function runProcedure(
  script: string,
  shellCommand?: readonly [string, ...string[]],
): Promise<void> {
  const directory = await createProject();
  try {
    const functions = `ROOT='${root}'\n${readPage('test/docs/procedure.sh')}`;
    await runScript(`${functions}${script}\ntouch "$STATE/finished"`, directory, shellCommand);
    // A command of the page could end the shell with success before the checks have run.
    expect(await readdir(directory)).toContain('finished');
  } finally {
    await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

export function itRuns(
  title: string,
  script: string,
  shell?: readonly [string, ...string[]],
): void {
  it(title, () => runProcedure(script, shell), pageTimeoutMs);
}

export const startWithClient = 'start_server; cp $KUBECONFIG user; start_client user';
