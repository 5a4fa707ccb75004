// Loads and reloads the files with which the server connects to an external etcd.
import type { ReadText } from '../../../apiserver/apimachinery/settings-text.ts';
import type { EtcdClientOptions } from '../../../store/index.ts';
import type { EtcdConfig } from '../../flags/etcd-config.ts';
import { loadAndWatch, type ReloadDeps } from '../file-watcher.ts';
import { readFlagFile } from '../flag-files.ts';
import { checkCertificate, readKeyPair } from './credential-files.ts';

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
