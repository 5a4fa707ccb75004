// Reloads the certificate, key and CA files of the store's listeners. New connections use the new
// files, and open ones are not affected.
import { stat } from 'node:fs/promises';
import type { ListenerTls as StoreListenerTls } from '../../../runtime/net/listen.ts';
import { readFiles, watchFiles, type ReloadDeps } from '../file-watcher.ts';
import { readListenerTls, tlsMaterial, type TlsRequest } from './listener-tls.ts';

export type TlsReloadDeps = ReloadDeps;

/**
 * Calls `load` now and whenever one of the request's files changes. Returns a getter for its latest
 * successful result, or undefined if the first result is, because no listener uses TLS.
 */
export async function watchTlsFiles<T>(
  { listenerType, files }: TlsRequest,
  deps: TlsReloadDeps,
  load: () => Promise<T | undefined>,
): Promise<(() => T) | undefined> {
  const { certificate, key, trusted, clientKeyPair } = files;
  const paths = [certificate, key, trusted, clientKeyPair?.certificate, clientKeyPair?.key].filter(
    (path) => path !== undefined,
  );
  // This read comes first, so that no change is missed. `load` reports a file that is unreadable.
  const contents = await readRegularFiles(paths).catch(() => []);
  const first = await load();
  if (first === undefined) return undefined;
  let latest: T = first;
  const onChange = (loaded: T | undefined): void => {
    latest = loaded ?? latest;
  };
  const flag = listenerType === 'peer' ? 'peer-cert-file' : 'cert-file';
  if (contents.length > 0)
    void watchFiles({ ...deps, paths, flag, read: load, onChange }, contents);
  return () => latest;
}

/** Returns nothing if a path is a pipe, which can be read only once. */
async function readRegularFiles(paths: readonly string[]): Promise<readonly string[]> {
  const stats = await Promise.all(paths.map((path) => stat(path)));
  return stats.every((each) => each.isFile()) ? readFiles(paths) : [];
}

/** Returns the TLS settings of the etcd API, or undefined if no listener uses TLS. */
export async function openClientListenerTls(
  request: TlsRequest,
  deps: TlsReloadDeps,
): Promise<StoreListenerTls | undefined> {
  const latest = await watchTlsFiles(request, deps, async () => {
    const material = await readListenerTls(request);
    return material && tlsMaterial(material);
  });
  if (latest === undefined) return undefined;
  deps.certificateSources?.push(() => ({
    'etcd-serving': { certificate: latest().cert, ca: latest().trustedCa },
  }));
  return { ...latest(), latest };
}
