// Reports when the certificates that the server uses expire. It is computed for each scrape.
import { parsePemCertificates } from '../../../apiserver/auth/authentication/certificate-chain.ts';
import type { Pki } from '../../../apiserver/pki/pki.ts';
import { metric, type MetricFamily } from '../../../runtime/metrics/metrics.ts';
import type { ServerContext } from '../server-context.ts';
import type { CertificateSource, Pem } from './certificate-source.ts';

export function certificateExpirationMetric(
  {
    credentials,
    join,
    certificateSources = [],
  }: Pick<ServerContext, 'credentials' | 'join' | 'certificateSources'>,
  pki: Pki,
): MetricFamily {
  const own: ReturnType<CertificateSource> = {
    ca: { certificate: pki.authority },
    serving: { certificate: (credentials.serving ?? pki.serving).certificate },
    admin: { certificate: pki.admin.certificate },
    client: { ca: credentials.clientAuthorities[0] },
    requestheader: { ca: credentials.proxyAuthorities[0] },
    'kubelet-client': {
      certificate: credentials.kubeletClient?.certificate,
      ca: credentials.kubeletCa,
    },
    join: { certificate: join?.clientCertificate() },
    'proxy-client': { certificate: credentials.proxyClient?.certificate },
  };
  const inUse = [own, ...certificateSources.map((source) => source())];
  const expirations = inUse
    .flatMap((byName) => Object.entries(byName))
    .flatMap(([name, { certificate, ca }]) => [
      { name, value: expirationsOf(certificate)[0] },
      // During a rotation, a bundle also holds the old CA, whose expiry is harmless.
      { name: `${name}-ca`, value: expirationsOf(ca).sort((a, b) => b - a)[0] },
    ]);
  return metric(
    'gauge',
    'frontdesk_certificate_expiration_timestamp_seconds',
    'Unix time at which a certificate that this server uses expires. For a CA bundle, it is the last expiry.',
    expirations.flatMap(({ name, value }) =>
      value === undefined ? [] : [{ labels: { certificate: name }, value }],
    ),
  );
}

function expirationsOf(pem: Pem = ''): number[] {
  try {
    const text = typeof pem === 'string' ? pem : Buffer.from(pem).toString();
    return parsePemCertificates(text).map(({ validTo }) => Date.parse(validTo) / 1000);
  } catch {
    // An invalid certificate in a webhook's kubeconfig must not fail the scrape.
    return [];
  }
}
