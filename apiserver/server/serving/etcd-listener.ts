// Serves the etcd API on --listen-client-urls, for etcdctl and backups. It bypasses Kubernetes
// access control, so it is off by default. With --auto-tls, clients need an administrator's
// certificate from one of the servers' CAs.
import { UsageError, type Config } from '../../flags/config.js';
import { isSecure } from '../../flags/parser/url-parsers.js';
import { startEtcdApi, type ListenerTls as StoreListenerTls } from '../../../store/index.js';
import type { Pki } from '../../pki/pki.js';
import type { Ground } from '../server-context.js';
import { readListenerTls, type ListenerTls } from '../certs/listener-tls.js';
import { administratorsOnly } from '../certs/peer-verification.js';
import type { Trust } from '../certs/ca-bundle.js';

/** The same shutdown grace period as the Kubernetes API listener has. */
const graceMs = 300;

export async function serveEtcdClients(
  { store: { clients, electionMs, maxRequestBytes } }: Config,
  ground: Ground,
  pki: Pki,
  trust: Pick<Trust, 'authorities' | 'onChange'>,
): Promise<void> {
  const { node, clock, random, log, lifetime } = ground;
  const { listenUrls, metricsUrls } = clients;
  const urls = [...listenUrls, ...metricsUrls];
  if (node === undefined || urls.length === 0) return;
  const isOwn = clients.tls.auto && clients.tls.certificate === undefined;
  if (isOwn && clients.tls.trusted !== undefined) {
    throw new UsageError(
      "--auto-tls uses the server's own CA and cannot be combined with --trusted-ca-file",
    );
  }
  const open = (tls: ListenerTls | undefined): Promise<Opened> =>
    startEtcdApi(node, {
      listenClientUrls: listenUrls,
      listenMetricsUrls: metricsUrls,
      ...(tls && { tls: tlsMaterial(tls) }),
      electionMs,
      maxRequestBytes,
      clock,
      random,
      report: (error) => {
        log('etcd client request failed', {}, error);
      },
    });
  if (isOwn && urls.some(isSecure)) return followTrust(open, ground, pki, trust);
  const named = { files: clients.tls, listenUrls: urls, directory: undefined };
  const server = await open(
    isOwn ? undefined : await readListenerTls({ whose: 'client', ...named }),
  );
  lifetime.closesLater(() => server.close(graceMs));
}

interface Opened {
  close(graceMs: number): Promise<void>;
}

/**
 * Reopens the listener when the CA bundle or the serving certificate changes. This also drops
 * connections that were authenticated by a withdrawn CA, which could otherwise publish that CA
 * again.
 */
async function followTrust(
  open: (tls: ListenerTls) => Promise<Opened>,
  { log, lifetime }: Ground,
  pki: Pki,
  trust: Pick<Trust, 'authorities' | 'onChange'>,
): Promise<void> {
  let [serving, authorities] = [pki.serving, trust.authorities];
  let opened: Promise<Opened | undefined> = open(ownTls(serving, authorities));
  const stopFollowing = trust.onChange(() => {
    if (serving === pki.serving && authorities.join() === trust.authorities.join()) return;
    [serving, authorities] = [pki.serving, trust.authorities];
    opened = opened
      .then((server) => server?.close(graceMs))
      .then(() => open(ownTls(serving, authorities)))
      .catch((error: unknown) => {
        log('failed to reopen etcd listener', {}, error);
        return undefined;
      });
  });
  lifetime.closesLater(async () => {
    stopFollowing();
    const server = await opened.catch(() => undefined);
    await server?.close(graceMs);
  });
  await opened;
}

const ownTls = (serving: Pki['serving'], authorities: readonly string[]): ListenerTls => ({
  ...serving,
  trusted: authorities.join(''),
  requiresClientCert: true,
  rules: { refusal: administratorsOnly },
});

/** Converts the material to the format of the store's listeners. */
export const tlsMaterial = (tls: ListenerTls): StoreListenerTls => ({
  ...tls.rules,
  cert: Buffer.from(tls.certificate),
  key: Buffer.from(tls.key),
  ...(tls.trusted === undefined ? {} : { trustedCa: Buffer.from(tls.trusted) }),
  clientCertAuth: tls.requiresClientCert,
});
