// Reports when the server's own certificates expire. It is computed for each scrape.
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Pki } from '../../../apiserver/pki/pki.js';
import { metric, type MetricFamily } from '../../../runtime/metrics/metrics.js';
import type { Config } from '../../flags/config.js';
import type { Credentials } from './credential-files.js';

export function certificateExpirationMetric(
  { store, etcd }: Config,
  credentials: Credentials,
  pki: Pki,
): MetricFamily {
  const expirations = {
    ca: expirationOf(pki.authority),
    serving: expirationOf((credentials.serving ?? pki.serving).certificate),
    admin: expirationOf(pki.admin.certificate),
    'kubelet-client': expirationOf(credentials.kubeletClient?.certificate),
    'proxy-client': expirationOf(credentials.proxyClient?.certificate),
    peer: expirationOfFile(store.peers.tls.certificate),
    'etcd-serving': expirationOfFile(store.clients.tls.certificate),
    'etcd-client': expirationOfFile(etcd?.clientFiles?.certificate),
  };
  return metric(
    'gauge',
    'frontdesk_certificate_expiration_timestamp_seconds',
    'Unix time at which a certificate of this server expires.',
    Object.entries(expirations).flatMap(([certificate, value]) =>
      value === undefined ? [] : [{ labels: { certificate }, value }],
    ),
  );
}

const expirationOf = (pem: string | undefined): number | undefined =>
  pem === undefined ? undefined : Date.parse(new X509Certificate(pem).validTo) / 1000;

function expirationOfFile(path: string | undefined): number | undefined {
  try {
    return expirationOf(path && readFileSync(path, 'utf8'));
  } catch {
    // A file that is being replaced must not fail the scrape.
    return undefined;
  }
}
