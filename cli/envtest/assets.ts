// `frontdesk envtest-assets` writes the three executables that Go's envtest starts. kube-apiserver
// and etcd are wrapper scripts for frontdesk, so a suite only needs `KUBEBUILDER_ASSETS=$(frontdesk
// envtest-assets) go test ./...`.
import { createHash } from 'node:crypto';
import { chmod, readFile, realpath, rename, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArguments, UsageError } from '../../apiserver/flags/parser/parse.js';
import { shellWord } from '../../apiserver/apimachinery/shell-quote.js';
import { makeFolder } from '../../store/index.js';
import { commands } from '../command-table.js';
import { describeCommand } from '../commands/help.js';
import { packageVersion } from '../commands/version.js';
import { findKubectl } from './kubectl.js';
import { startNode } from './start-node.js';

/**
 * envtest runs both with --help before each start. The scripts embed the help text, which saves two
 * Node.js startups.
 */
const programs = ['kube-apiserver', 'etcd'];

export async function envtestAssets(argv: readonly string[]): Promise<number> {
  const { words } = parseArguments({}, argv);
  const [given, ...more] = words;
  if (more.length > 0) throw new UsageError(`unexpected argument: ${JSON.stringify(more[0])}`);
  // On Windows, envtest looks for .exe files.
  if (process.platform === 'win32') throw new Error('envtest cannot start scripts on Windows');
  const program = await realpath(process.argv[1] ?? '');
  const folder = resolve(given ?? join(cacheFolder(), 'frontdesk', 'envtest', ownName(program)));
  makeFolder(folder, 0o777);
  // The compile cache lives next to the scripts and is filled by the first start.
  const compiled = `export NODE_COMPILE_CACHE=${shellWord(join(folder, 'compiled'))}`;
  await Promise.all([
    ...Object.entries(commands)
      .filter(([name]) => programs.includes(name))
      .map(async ([name, command]) => {
        const help = shellWord(await describeCommand(name, command));
        const answered = `case "$*" in --help) printf %s ${help}; exit;; esac`;
        const started = `${compiled}\n${startNode([program, name])}`;
        await keepScript(join(folder, name), `${answered}\n${started}`);
      }),
    keepKubectl(folder),
  ]);
  process.stdout.write(`${folder}\n`);
  return 0;
}

/**
 * Names a directory per installation, so that two installations do not overwrite each other's
 * scripts.
 */
function ownName(program: string): string {
  const digest = createHash('sha256').update(`${process.execPath} ${program}`).digest('hex');
  return `${packageVersion()}-${digest.slice(0, 8)}`;
}

function cacheFolder(): string {
  const { XDG_CACHE_HOME: chosen = '' } = process.env;
  if (chosen !== '') return chosen;
  return process.platform === 'darwin'
    ? join(homedir(), 'Library', 'Caches')
    : join(homedir(), '.cache');
}

/** Writes a wrapper for the installed kubectl, which runs from its original location. */
async function keepKubectl(folder: string): Promise<void> {
  const path = join(folder, 'kubectl');
  const found = await findKubectl(folder);
  if (found === undefined) {
    const missing = 'kubectl: not found; install it, then run: frontdesk envtest-assets';
    await keepScript(path, `echo '${missing}' >&2\nexit 127`);
  } else await keepScript(path, `exec ${shellWord(found)} "$@"`);
}

/** Leaves an up-to-date script untouched, because the directory may have become read-only. */
async function keepScript(path: string, command: string): Promise<void> {
  const text = `#!/bin/sh\n# Written by frontdesk envtest-assets.\n${command}\n`;
  if ((await readFile(path, 'utf8').catch(() => '')) === text) return;
  // Concurrent test runs each write their own temporary file, and the last rename wins.
  const draft = `${path}.${process.pid}`;
  await writeFile(draft, text);
  await chmod(draft, 0o755);
  await rename(draft, path);
}
