// Tells a server's own kubeconfig from that of another server. The CA alone cannot, because a server
// gets a new one whenever it starts without its keys. So a kubeconfig outside the data directory
// records its writer in an extension, which kubectl keeps when it edits the file.
import { X509Certificate } from 'node:crypto';
import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { connect } from 'node:tls';
import { getObject, getObjects } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import { adminUserName, clusterName } from '../../../apiserver/pki/kubeconfig.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { isSameDirectory } from '../../../store/index.ts';
import type { Config } from '../../flags/config.ts';
import { checkReplaceable, readKubeconfigDocument } from './replaceable-kubeconfig.ts';

export type WriterConfig = Pick<Config, 'dataDir' | 'inMemory'>;

const extensionName = 'frontdesk-writer';
const handshakeTimeoutMs = 1000;

/** A link may lead to a file that a copy of the data directory shares. */
export const isInDataDir = (path: string, dataDir: string | undefined): boolean =>
  dataDir !== undefined &&
  resolve(path, '..') === resolve(dataDir) &&
  lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true;

/** Adds the record of its writer to a kubeconfig. */
export function withWriter(text: string, path: string, config: WriterConfig): string {
  const dataDir = durableDataDir(config);
  const extension = dataDir === undefined ? {} : { dataDir: resolve(dataDir), path: resolve(path) };
  const document = readKubeconfigDocument(Buffer.from(text), path) ?? {};
  const others = getObjects(document, 'extensions').filter(({ name }) => name !== extensionName);
  return stringifyYaml({
    ...document,
    extensions: [...others, { name: extensionName, extension }],
  });
}

/**
 * Call it before the server listens.
 * @throws UsageError if the server's kubeconfig would replace a file that is not its own.
 */
export async function checkOwnKubeconfig(path: string, config: Config): Promise<void> {
  const { dataDir, inMemory, isKubeconfigExplicit } = config;
  await checkReplaceable(path, dataDir);
  if (!existsSync(path)) return;
  // An in-memory server does not lock the data directory. Without the flag, it picks another name.
  if (isInDataDir(path, dataDir) && !(inMemory && isKubeconfigExplicit)) return;
  const document = readKubeconfigDocument(readFileSync(path), path) ?? {};
  const cluster = findEntry(document, 'clusters', clusterName, 'cluster');
  if (cluster === undefined) return;
  if (await isReplaceable(document, cluster, path, config)) return;
  throw new UsageError(
    `the kubeconfig would replace ${path}, which is for another server, at ${textOf(cluster['server'])}; ` +
      'a server writes this file, so name a new one with --kubeconfig, or delete that one',
  );
}

async function isReplaceable(
  document: JsonObject,
  cluster: JsonObject,
  path: string,
  config: WriterConfig,
): Promise<boolean> {
  const writer = findEntry(document, 'extensions', extensionName, 'extension');
  if (writer === undefined) {
    const isOwn = isInDataDir(path, config.dataDir) || isIssuedBy(document, config.dataDir);
    return isOwn && !(await isRunning(cluster));
  }
  const writerDir = textOf(writer['dataDir']);
  // The credentials of an in-memory server end with it.
  if (writerDir === '') return !(await isRunning(cluster));
  const isOriginal = writer['path'] === resolve(path);
  const dataDir = durableDataDir(config);
  const isWriter = dataDir !== undefined && isSameDirectory(writerDir, dataDir);
  // The lock of the data directory refuses a second server.
  if (isWriter && isOriginal) return true;
  if (!isWriter && existsSync(join(writerDir, 'pki', 'ca.crt'))) return false;
  // A file at another path may come from a machine whose data directory has the same name.
  return (isOriginal || isIssuedBy(document, config.dataDir)) && !(await isRunning(cluster));
}

const durableDataDir = ({ dataDir, inMemory }: WriterConfig): string | undefined =>
  inMemory ? undefined : dataDir;

/** Whether the CA in the data directory has signed the administrator's certificate. */
function isIssuedBy(document: JsonObject, dataDir: string | undefined): boolean {
  if (dataDir === undefined) return false;
  const user = findEntry(document, 'users', adminUserName, 'user');
  try {
    const ca = new X509Certificate(readFileSync(join(dataDir, 'pki', 'ca.crt')));
    return new X509Certificate(decode(user?.['client-certificate-data'])).verify(ca.publicKey);
  } catch {
    return false; // A certificate is missing or damaged.
  }
}

/** Whether a server answers with a certificate that the kubeconfig trusts. It sends no request. */
function isRunning(cluster: JsonObject): Promise<boolean> {
  const url = URL.parse(textOf(cluster['server']));
  if (url === null) return Promise.resolve(false);
  return new Promise((resolve) => {
    const socket = connect({
      host: url.hostname.replace(/^\[|\]$/g, ''),
      port: Number(url.port || 443),
      ca: decode(cluster['certificate-authority-data']),
      // The CA identifies the cluster, whichever name the client uses.
      checkServerIdentity: () => undefined,
    });
    const settle = (isVerified: boolean) => () => {
      socket.destroy();
      resolve(isVerified);
    };
    socket.setTimeout(handshakeTimeoutMs, settle(false));
    socket.once('secureConnect', settle(true));
    socket.once('error', settle(false));
  });
}

function findEntry(
  document: JsonObject,
  list: string,
  name: string,
  field: string,
): JsonObject | undefined {
  const entry = getObjects(document, list).find((it) => it['name'] === name);
  return entry && getObject(entry, field);
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

const decode = (value: unknown): Buffer => Buffer.from(textOf(value), 'base64');
