// `frontdesk envtest-assets` writes the three executables that Go's envtest starts. kube-apiserver
// and etcd are wrapper scripts for frontdesk, so a suite only needs `KUBEBUILDER_ASSETS=$(frontdesk
// envtest-assets) go test ./...`.
import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import { access, chmod, readFile, rename, writeFile } from 'node:fs/promises';
import { delimiter, join, resolve } from 'node:path';
import { parseArguments, UsageError, type FlagTable } from '../../runtime/options/flag-parser.ts';
import { shellQuote } from '../../runtime/shell/shell-quote.ts';
import {
  kubernetesVersionFlag,
  releaseFromEnvironment,
  releaseVariable,
} from '../../cluster/flags/runtime-config.ts';
import { switchFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { ensureDirectory } from '../../store/index.ts';
import type { Command } from '../command.ts';
import { describeCommand } from '../commands/describe-command.ts';
import { packageVersion } from '../../apiserver/paths.ts';
import { frontdeskCommand } from '../process/own-command.ts';
import { userCacheDir } from '../../runtime/files/user-cache-dir.ts';
import { embeddedStoreVariable } from './embedded-store.ts';
import { startNodeScript } from './start-node.ts';

/**
 * envtest runs both with --help before each start. The scripts embed the help text, which saves two
 * Node.js startups.
 */
const wrappedCommands = ['kube-apiserver', 'etcd'];

const scriptHeader = '#!/bin/sh\n# Written by frontdesk envtest-assets.\n';

export const envtestAssetsFlags = {
  'embedded-store': switchFlag(
    "Keep the data in kube-apiserver's memory, which saves CPU time. A second kube-apiserver cannot start while it runs.",
  ),
  'kubernetes-version': {
    ...kubernetesVersionFlag,
    default: undefined,
    help: `${kubernetesVersionFlag.help} Without it, ${releaseVariable} chooses when the tests run.`,
  },
} as const satisfies FlagTable;

export async function envtestAssets(
  commands: Readonly<Record<string, Command>>,
  argv: readonly string[],
): Promise<number> {
  const { flags, positionals } = parseArguments(envtestAssetsFlags, argv);
  const pinned = flags['kubernetes-version'];
  const embedsStore = flags['embedded-store'] === true;
  const [dirArgument, ...more] = positionals;
  if (more.length > 0) throw new UsageError(`unexpected argument: ${JSON.stringify(more[0])}`);
  // On Windows, envtest looks for .exe files.
  if (process.platform === 'win32') throw new Error('envtest cannot start scripts on Windows');
  const [, ...script] = frontdeskCommand();
  const dir = resolve(
    dirArgument ??
      join(
        userCacheDir(),
        'frontdesk',
        'envtest',
        directoryName(pinned ?? releaseFromEnvironment(process.env), embedsStore),
      ),
  );
  await Promise.all([...wrappedCommands, 'kubectl'].map((name) => checkReplaceable(dir, name)));
  ensureDirectory(dir, 0o777);
  // The compile cache lives next to the scripts and is filled by the first start.
  const exportCacheDir = `export NODE_COMPILE_CACHE=${shellQuote(join(dir, 'compiled'))}`;
  const exportRelease = pinned === undefined ? '' : `export ${releaseVariable}=${pinned}\n`;
  const exportStore = embedsStore ? `export ${embeddedStoreVariable}=true\n` : '';
  await Promise.all([
    ...Object.entries(commands)
      .filter(([name]) => wrappedCommands.includes(name))
      .map(async ([name, command]) => {
        const help = shellQuote(await describeCommand(name, command));
        const helpShortcut = `case "$*" in --help) printf %s ${help}; exit;; esac`;
        const launch = `${exportRelease}${exportStore}${exportCacheDir}\n${startNodeScript([...script, name])}`;
        await ensureScript(join(dir, name), `${helpShortcut}\n${launch}`);
      }),
    ensureKubectlScript(dir),
  ]);
  process.stdout.write(`${dir}\n`);
  return 0;
}

/**
 * Names a directory per installation, release and store, so that they do not overwrite each other's
 * scripts, and `go test` does not reuse the cached result of another release.
 */
function directoryName(release: string | undefined, embedsStore: boolean): string {
  const digest = createHash('sha256').update(frontdeskCommand().join(' ')).digest('hex');
  const parts = [
    packageVersion(),
    digest.slice(0, 8),
    release,
    embedsStore ? 'embedded' : undefined,
  ];
  return parts.filter((part) => part !== undefined).join('-');
}

/** The directory may be that of the real programs, such as the one that setup-envtest prints. */
async function checkReplaceable(dir: string, name: string): Promise<void> {
  const path = join(dir, name);
  const text = await readFile(path, 'latin1').catch(() => undefined);
  if (text === undefined || text.startsWith(scriptHeader)) return;
  throw new UsageError(
    `${path} was not written by frontdesk, and would be replaced; name another directory, or none`,
  );
}

/** Writes a wrapper for the installed kubectl, which runs from its original location. */
async function ensureKubectlScript(dir: string): Promise<void> {
  const path = join(dir, 'kubectl');
  const found = await findKubectl(dir);
  if (found === undefined) {
    const missing = 'kubectl: not found; install it, then run: frontdesk envtest-assets';
    await ensureScript(path, `echo '${missing}' >&2\nexit 127`);
  } else await ensureScript(path, `exec ${shellQuote(found)} "$@"`);
}

/** Skips `assetsDir` on the PATH, because the kubectl there is only our wrapper script. */
async function findKubectl(assetsDir: string): Promise<string | undefined> {
  for (const dir of (process.env['PATH'] ?? '').split(delimiter)) {
    const path = join(dir, 'kubectl');
    if (dir !== '' && dir !== assetsDir && (await isExecutable(path))) return path;
  }
  return undefined;
}

const isExecutable = (path: string): Promise<boolean> =>
  access(path, constants.X_OK).then(
    () => true,
    () => false,
  );

/** Leaves an up-to-date script untouched, because the directory may have become read-only. */
async function ensureScript(path: string, command: string): Promise<void> {
  const text = `${scriptHeader}${command}\n`;
  if ((await readFile(path, 'utf8').catch(() => '')) === text) return;
  // Concurrent test runs each write their own temporary file, and the last rename wins.
  const tempPath = `${path}.${process.pid}`;
  await writeFile(tempPath, text);
  await chmod(tempPath, 0o755);
  await rename(tempPath, path);
}
