// Loads and reloads the files with which the server connects to an external etcd.
import type { ReadText } from '../../../apiserver/apimachinery/settings-text.js';
import type { EtcdClientOptions } from '../../../store/index.js';
import type { EtcdConfig } from '../../flags/etcd-config.js';
import { loadAndWatch, type ReloadDeps } from '../file-watcher.js';
import { readFlagFile } from '../flag-files.js';
import { checkCertificate, readKeyPair } from './credential-files.js';

type EtcdClientTls = NonNullable<EtcdClientOptions['tls']>;

/**
 * Returns undefined if no flag names a file.
 * @throws UsageError if a file is unreadable or invalid.
 */
export async function watchEtcdClientTls(
  etcd: EtcdConfig,
  deps: ReloadDeps,
): Promise<EtcdClientTls | undefined> {
  if (etcd.caFile === undefined && etcd.clientFiles === undefined) return undefined;
  const flag = etcd.clientFiles ? 'etcd-certfile' : 'etcd-cafile';
  const latest = await loadAndWatch({ flag, load: (read) => readTls(etcd, read) }, deps);
  deps.certificateSources?.push(() => ({
    'etcd-client': { certificate: latest().cert, ca: latest().ca },
  }));
  return { ...latest(), latest };
}

async function readTls(
  { caFile, clientFiles }: EtcdConfig,
  read: ReadText,
): Promise<EtcdClientTls> {
  const ca = caFile && (await readFlagFile('etcd-cafile', caFile, checkCertificate, read));
  const files = clientFiles && {
    certificate: { flag: 'etcd-certfile', path: clientFiles.certificate },
    key: { flag: 'etcd-keyfile', path: clientFiles.key },
  };
  const pair = files && (await readKeyPair(files, read));
  return {
    ...(ca !== undefined && { ca: Buffer.from(ca) }),
    ...(pair && { cert: Buffer.from(pair.certificate), key: Buffer.from(pair.key) }),
  };
}
