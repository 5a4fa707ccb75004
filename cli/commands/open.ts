// `frontdesk open PATH` serves an etcd snapshot or data directory as a read-only Kubernetes API.
import { existsSync, readFileSync, realpathSync, rmSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { ManagedEncryption } from '../../apiserver/encryption/managed-encryption.ts';
import { loadEncryptionKeys } from '../../cluster/server/keys/open-keys.ts';
import type { Log } from '../../cluster/server/logger.ts';
import { startBackupServer } from '../../cluster/server/time-travel/backup-server.ts';
import { KubeconfigFile } from '../../cluster/server/certs/kubeconfig-file.ts';
import { protectStdout } from '../../runtime/files/protect-secret.ts';
import { writeOutput } from '../../runtime/files/write-output.ts';
import { requireFlag, parseArguments, UsageError } from '../../runtime/options/flag-parser.ts';
import { detectRoot } from '../../apiserver/storage/detect-layout.ts';
import { summarizeKeys } from '../../apiserver/storage/key-summary.ts';
import { UnreadableValue } from '../../apiserver/storage/decryption-state.ts';
import { terminalShell } from '../../runtime/shell/terminal-shell.ts';
import { dataDirOfDatabase, openBackup } from '../../store/index.ts';
import { openFlags } from './open-flags.ts';
import { stopWithTimeout, waitForShutdownOrHangup } from '../process/signals.ts';
import { logLine } from '../output/stderr-log.ts';
import { summaryText } from '../output/summary-text.ts';

const configAdvice =
  "some values are encrypted; to read them, pass the cluster's EncryptionConfiguration with --encryption-provider-config";
const managedKeyAdvice =
  'the Secrets are encrypted with a key that the cluster manages; to read them, open the directory from frontdesk recover --data-dir=NEW --from=SNAPSHOT --recovery-key=FILE';

export async function open(argv: readonly string[]): Promise<number> {
  const { flags, positionals } = parseArguments(openFlags, argv);
  const [path = '', extra] = positionals;
  if (path === '' || extra !== undefined)
    throw new UsageError('open takes one path: an etcd snapshot or data directory');
  if (flags.kubeconfig !== undefined) requireNewFile(flags.kubeconfig);
  const encryptionConfigFile = flags['encryption-provider-config'];
  const progress = new Progress();
  const store = await openBackup({
    path,
    skipHashCheck: requireFlag(flags, 'skip-hash-check'),
    onProgress: (fraction) => {
      progress.show(fraction);
    },
    onWarning: (message) => {
      progress.clear();
      warn(message);
    },
  }).finally(() => {
    progress.end();
  });
  try {
    const keyRoot = flags['etcd-prefix'] ?? (await detectRoot(store));
    const summary = await summarizeKeys(store, keyRoot);
    if (summary.prefixes.length === 0)
      throw new Error(
        `${path} has no Kubernetes objects under ${keyRoot}/; name another prefix with --etcd-prefix`,
      );
    const port = requireFlag(flags, 'secure-port');
    const consolePort = flags.console ? 0 : undefined;
    const managedEncryption = new ManagedEncryption();
    const dataDir = statSync(path).isDirectory() ? path : dataDirOfDatabase(path);
    const isKeyringOpen = await loadEncryptionKeys(store, keyRoot, dataDir, managedEncryption);
    const options = { port, keyRoot, encryptionConfigFile, managedEncryption, log, consolePort };
    const server = await startBackupServer(store, options);
    try {
      const stopped = waitForShutdownOrHangup();
      const kubeconfig = await writeKubeconfig(flags.kubeconfig, server.kubeconfig);
      if (server.consoleLink !== undefined) protectStdout();
      process.stdout.write(`${summaryText(summary)}\n`);
      const isEncrypted = summary.prefixes.some((it) => it.encrypted > 0);
      const hasKeys = encryptionConfigFile !== undefined || managedEncryption.hasKeys;
      if (!isKeyringOpen) warn(managedKeyAdvice);
      else if (isEncrypted && !hasKeys) warn(configAdvice);
      process.stdout.write(
        `frontdesk is ready: ${server.url} (read-only; press Ctrl-C to stop)\n` +
          `  ${terminalShell().setVariables({ KUBECONFIG: kubeconfig })}\n` +
          (server.consoleLink === undefined ? '' : `  console: ${server.consoleLink}\n`),
      );
      await stopped;
    } finally {
      await stopWithTimeout(() => server.stop());
    }
  } finally {
    await store.close();
  }
  return 0;
}

/** Skips values that cannot be decoded, because the client already receives that error. */
const log: Log = (message, fields, error) => {
  if (!(error instanceof UnreadableValue)) logLine(message, fields, error);
};

function warn(message: string): void {
  process.stderr.write(`Warning: ${message}\n`);
}

function requireNewFile(path: string): void {
  if (path === '-') throw new UsageError('--kubeconfig must name a new file, not standard output');
  if (existsSync(path))
    throw new UsageError(`--kubeconfig must name a new file, but ${path} exists`);
}

/** Returns the path of the file, which is removed when the process exits. */
async function writeKubeconfig(path: string | undefined, text: string): Promise<string> {
  if (path === undefined) return new KubeconfigFile(() => text).path;
  // Reading a large snapshot takes long enough for another program to create the file.
  requireNewFile(path);
  await writeOutput(path, text, { holdsSecrets: true });
  const target = realpathSync(path);
  process.once('exit', () => {
    // kubectl may have edited the file, but it keeps the key, which is this process's alone.
    const key = /client-key-data: \S+/.exec(text)?.[0] ?? text;
    if (existsSync(target) && readFileSync(target, 'utf8').includes(key)) rmSync(target);
  });
  return resolve(path);
}

/** Shows a percentage on stderr once reading has taken half a second. */
class Progress {
  #nextMs = performance.now() + 500;

  show(fraction: number): void {
    const nowMs = performance.now();
    if (nowMs < this.#nextMs) return;
    const { isTTY } = process.stderr;
    this.#nextMs = nowMs + (isTTY ? 100 : 2000);
    process.stderr.write(`Reading: ${Math.floor(fraction * 100)}%${isTTY ? '\r' : '\n'}`);
  }

  clear(): void {
    if (process.stderr.isTTY) process.stderr.clearLine(0);
  }

  end(): void {
    this.#nextMs = Infinity;
    this.clear();
  }
}
