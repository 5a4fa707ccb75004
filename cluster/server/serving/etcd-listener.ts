// Serves the etcd API on --listen-client-urls, for etcdctl and backups. It bypasses Kubernetes
// access control, so it is off by default. With --auto-tls, clients need an administrator's
// certificate from one of the servers' CAs.
import { UsageError, type Config } from '../../flags/config.ts';
import { isSecure } from '../../flags/parser/url-parsers.ts';
import { startEtcdApi } from '../../../store/index.ts';
import type { Pki } from '../../../apiserver/pki/pki.ts';
import type { ServerContext } from '../server-context.ts';
import type { ListenerTls } from '../../../runtime/net/listen.ts';
import { tlsMaterial } from '../certs/listener-tls.ts';
import { openClientListenerTls } from '../certs/reload-listener-tls.ts';
import { administratorsOnly } from '../certs/peer-verification.ts';
import type { CaBundle } from '../certs/ca-bundle.ts';

/** The same shutdown grace period as the Kubernetes API listener has. */
const graceMs = 300;

export async function serveEtcdClients(
  { store: { clients, electionMs, maxRequestBytes }, dataDir }: Config,
  context: ServerContext,
  pki: Pki,
  caBundle: Pick<CaBundle, 'caCertificates' | 'onChange'>,
): Promise<void> {
  const { node, clock, memory, random, log, lifetime } = context;
  const { listenUrls, metricsUrls } = clients;
  const urls = [...listenUrls, ...metricsUrls];
  if (node === undefined || urls.length === 0) return;
  const usesServerPki = clients.tls.auto && clients.tls.certificate === undefined;
  if (usesServerPki && clients.tls.trusted !== undefined) {
    throw new UsageError(
      "--auto-tls uses the server's own CA and cannot be combined with --trusted-ca-file",
    );
  }
  const open = (tls: ListenerTls | undefined): Promise<EtcdListener> =>
    startEtcdApi(node, {
      listenClientUrls: listenUrls,
      listenMetricsUrls: metricsUrls,
      ...(tls && { tls }),
      electionMs,
      maxRequestBytes,
      clock,
      memory,
      random,
      report: (error) => {
        log('etcd client request failed', {}, error);
      },
    });
  if (usesServerPki && urls.some(isSecure)) return serveWithCaReload(open, context, pki, caBundle);
  const tlsRequest = { files: clients.tls, listenUrls: urls, directory: undefined, dataDir };
  const reloadDeps = { ...context, signal: lifetime.signal };
  const server = await open(
    usesServerPki
      ? undefined
      : await openClientListenerTls({ listenerType: 'client', ...tlsRequest }, reloadDeps),
  );
  lifetime.defer(() => server.close(graceMs));
}

interface EtcdListener {
  close(graceMs: number): Promise<void>;
}

/**
 * Reopens the listener when the CA bundle or the serving certificate changes. This also drops
 * connections that were authenticated by a withdrawn CA, which could otherwise publish that CA
 * again.
 */
async function serveWithCaReload(
  open: (tls: ListenerTls) => Promise<EtcdListener>,
  { log, lifetime }: ServerContext,
  pki: Pki,
  caBundle: Pick<CaBundle, 'caCertificates' | 'onChange'>,
): Promise<void> {
  let [serving, caCertificates] = [pki.serving, caBundle.caCertificates];
  let currentListener: Promise<EtcdListener | undefined> = open(
    tlsFromServerPki(serving, caCertificates),
  );
  const unsubscribe = caBundle.onChange(() => {
    if (serving === pki.serving && caCertificates.join() === caBundle.caCertificates.join()) return;
    [serving, caCertificates] = [pki.serving, caBundle.caCertificates];
    currentListener = currentListener
      .then((server) => server?.close(graceMs))
      .then(() => open(tlsFromServerPki(serving, caCertificates)))
      .catch((error: unknown) => {
        log('failed to reopen etcd listener', {}, error);
        return undefined;
      });
  });
  lifetime.defer(async () => {
    unsubscribe();
    const server = await currentListener.catch(() => undefined);
    await server?.close(graceMs);
  });
  await currentListener;
}

const tlsFromServerPki = (
  serving: Pki['serving'],
  caCertificates: readonly string[],
): ListenerTls =>
  tlsMaterial({
    ...serving,
    trusted: caCertificates.join(''),
    requiresClientCert: true,
    rules: { checkCertificate: administratorsOnly },
  });
