// `frontdesk snapshot save` fetches a snapshot through the API port or the etcd API.
import { existsSync, statSync } from 'node:fs';
import { readSettingsText } from '../../apiserver/apimachinery/settings-text.ts';
import { findPemLayoutError } from '../../apiserver/pki/pem-file.ts';
import { removePartialFiles } from '../../runtime/files/replace-file.ts';
import { resolveDestination } from '../../runtime/files/write-output.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { formatBytes } from '../../runtime/text/format-bytes.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import {
  EtcdUnreachableError,
  fetchSnapshot,
  isStaleSnapshotWarning,
  mayBeSnapshot,
  saveStream,
} from '../../store/index.ts';
import { ProgressLine } from '../output/progress-line.ts';
import { flagsBySubcommand, type SaveFlags } from './snapshot-flags.ts';

/** @throws Error if no quorum has confirmed the snapshot. It then replaces no file. */
export async function saveSnapshotFile(
  path: string,
  flags: SaveFlags,
  argv: readonly string[],
): Promise<void> {
  const destination = resolveDestination(path);
  if (destination.type === 'file' && existsSync(path) && !mayBeSnapshot(path))
    throw new Error(`${path} exists and is not a snapshot; name another file, or delete it first`);
  const warnings: string[] = [];
  const onWarning = (text: string): void => void warnings.push(text);
  const fetch = usesEtcdApi(flags, argv) ? fetchFromEtcdApi : fetchFromApiServer;
  const stopListening = removePartialFilesOnSignal();
  const progress = new ProgressLine(process.stderr);
  progress.update('waiting for the snapshot');
  const write: WriteSnapshot = (chunks) => {
    const checked = destination.type === 'file' ? protectExisting(path, chunks, warnings) : chunks;
    return saveStream(path, showProgress(checked, progress));
  };
  try {
    await fetch(flags, write, onWarning);
  } finally {
    progress.stop();
    stopListening();
  }
  const staleness = warnings.find(isStaleSnapshotWarning);
  for (const warning of warnings.filter((text) => text !== staleness))
    process.stderr.write(`warning: ${printable(warning)}\n`);
  // A job that deletes its older files after a success must not count this one.
  const name = path === '-' ? 'the snapshot' : path;
  if (staleness !== undefined) throw new Error(`${name} was saved, but ${printable(staleness)}`);
  if (destination.type === 'stdout') process.stderr.write('Snapshot written to standard output\n');
  else process.stdout.write(`Snapshot saved at ${path}\n`);
}

/** A shell may export ETCDCTL_* variables for etcdctl, so they count only without a kubeconfig. */
function usesEtcdApi({ kubeconfig, endpoints }: SaveFlags, argv: readonly string[]): boolean {
  const etcdFlag = Object.keys(flagsBySubcommand.save).find(
    (name) => name !== 'kubeconfig' && argv.some((word) => word.split('=')[0] === `--${name}`),
  );
  if (etcdFlag !== undefined && kubeconfig !== undefined)
    throw new UsageError(`--kubeconfig cannot be used with --${etcdFlag}`);
  if (etcdFlag !== undefined) return true;
  return endpoints !== undefined && kubeconfig === undefined && !process.env['KUBECONFIG'];
}

/** Either API has given its warning by the time of the first chunk. */
async function* protectExisting(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  warnings: readonly string[],
): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks) {
    const staleness = warnings.find(isStaleSnapshotWarning);
    if (staleness !== undefined && statSync(path, { throwIfNoEntry: false })?.size)
      throw new Error(
        `${path} was not replaced, because ${printable(staleness)}. To save this member's data anyway, name a new file`,
      );
    yield chunk;
  }
}

const endingSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Returns a function that stops listening. */
function removePartialFilesOnSignal(): () => void {
  const onSignal = (signal: NodeJS.Signals): void => {
    removePartialFiles();
    process.kill(process.pid, signal);
  };
  for (const signal of endingSignals) process.once(signal, onSignal);
  return () => {
    for (const signal of endingSignals) process.off(signal, onSignal);
  };
}

type WriteSnapshot = (chunks: AsyncIterable<Uint8Array>) => Promise<unknown>;

async function* showProgress(
  chunks: AsyncIterable<Uint8Array>,
  progress: ProgressLine,
): AsyncIterable<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    progress.update(`received ${formatBytes(bytes)}`);
    yield chunk;
  }
}

async function fetchFromApiServer(
  { kubeconfig }: SaveFlags,
  write: WriteSnapshot,
  onWarning: (text: string) => void,
): Promise<void> {
  const { StoreClient } = await import('../client/store-client.ts');
  await new StoreClient(kubeconfig).snapshot(write, onWarning);
}

/** As in etcdctl, this applies if only a flag such as --cacert has selected the etcd API. */
const defaultEndpoint = '127.0.0.1:2379';

async function fetchFromEtcdApi(
  flags: SaveFlags,
  write: WriteSnapshot,
  onWarning: (text: string) => void,
): Promise<void> {
  const [endpoint, ...others] = flags.endpoints ?? [defaultEndpoint];
  if (endpoint === undefined || others.length > 0)
    throw new UsageError(
      'a snapshot is taken from one server: specify exactly one URL in --endpoints',
    );
  const tls = await readTlsFiles(flags);
  const user = parseCredentials(flags);
  const options = { endpoints: [endpoint], ...(tls && { tls }), ...(user && { user }) };
  await write(fetchSnapshot(options, onWarning)).catch((error: unknown) => {
    if (!(error instanceof EtcdUnreachableError)) throw error;
    const advice =
      "frontdesk serve opens etcd's API with --listen-client-urls, or use --kubeconfig";
    throw new Error(`${error.message}; ${advice}`, { cause: error });
  });
}

async function readTlsFiles(
  flags: SaveFlags,
): Promise<{ ca?: Buffer; cert?: Buffer; key?: Buffer } | undefined> {
  const { cacert, cert, key } = flags;
  if ((cert === undefined) !== (key === undefined))
    throw new UsageError('--cert and --key must be used together');
  if (cacert === undefined && cert === undefined) return undefined;
  return {
    ...(cacert !== undefined && { ca: await readPemFile('cacert', cacert) }),
    ...(cert !== undefined && { cert: await readPemFile('cert', cert) }),
    ...(key !== undefined && { key: await readPemFile('key', key) }),
  };
}

async function readPemFile(flag: string, path: string): Promise<Buffer> {
  const text = await readSettingsText(path);
  const layoutError = findPemLayoutError(text);
  if (layoutError !== undefined)
    throw new UsageError(`--${flag} ${path} is not PEM: ${layoutError}`);
  return Buffer.from(text);
}

/** Accepts `--user name:password`, or `--user name` with --password. */
function parseCredentials({
  user,
  password,
}: SaveFlags): { name: string; password: string } | undefined {
  if (user === undefined) {
    if (password !== undefined) throw new UsageError('--password needs --user');
    return undefined;
  }
  if (password !== undefined) return { name: user, password };
  const colon = user.indexOf(':');
  if (colon < 0) throw new UsageError('missing password: use --user NAME:PASSWORD or --password');
  return { name: user.slice(0, colon), password: user.slice(colon + 1) };
}
