// The rules of `serve` for the peer and etcd ports, which give access to all data without Kubernetes
// authorization. `frontdesk etcd` keeps etcd's rules instead.
import { UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import { loopbackAddress } from './loopback-address.ts';
import { hostAndPort, isSecure, isSocketFile } from './parser/url-parsers.ts';
import type { clusterFlags, etcdApiFlags } from './store-flags.ts';

type Values = FlagValues<typeof clusterFlags & typeof etcdApiFlags>;

const peerTlsFlags = [
  'peer-cert-file',
  'peer-key-file',
  'peer-trusted-ca-file',
  'peer-client-cert-auth',
  'peer-auto-tls',
] as const;

const clientTlsFlags = [
  'cert-file',
  'key-file',
  'trusted-ca-file',
  'client-cert-auth',
  'auto-tls',
] as const;

/** @throws UsageError if a port would admit other machines without a certificate, or ignore a flag. */
export function checkStorePorts(values: Values): void {
  checkPeerPort(values);
  checkEtcdPort(values);
}

function checkPeerPort(values: Values): void {
  const urls = values['listen-peer-urls'] ?? [];
  const exposed = urls.filter(isExposed);
  const clear = exposed.find((url) => !isSecure(url));
  if (clear !== undefined) throw clearPeersError(clear);
  if (!urls.some(isSecure)) {
    rejectUnused(values, peerTlsFlags, 'listen-peer-urls');
    return;
  }
  if (values['initial-advertise-peer-urls']?.some(isSecure) === false)
    throw new UsageError(
      '--listen-peer-urls has an https URL, so --initial-advertise-peer-urls needs one too',
    );
  const hasCertificate = values['peer-cert-file'] !== undefined;
  const hasCa = values['peer-trusted-ca-file'] !== undefined;
  if (hasCa && !hasCertificate)
    throw new UsageError(
      "--peer-trusted-ca-file needs --peer-cert-file and --peer-key-file. Omit all three to use the cluster's CA",
    );
  if (hasCertificate && !hasCa && exposed.length > 0)
    throw new UsageError(
      `--listen-peer-urls=${exposed.join()} would admit any client, in spite of TLS. ` +
        "Add --peer-trusted-ca-file, or omit --peer-cert-file and --peer-key-file to use the cluster's CA",
    );
}

const clearPeersError = (url: string): UsageError =>
  new UsageError(
    `--listen-peer-urls=${url} would send all data in clear text, and admit any client. ` +
      `Use only ${withTls(url)}, which needs no certificate files. ` +
      'For an existing cluster, see "Move a cluster to TLS" in docs/guides/run-a-cluster.md',
  );

function checkEtcdPort(values: Values): void {
  const urls = values['listen-client-urls'] ?? [];
  const checksClients =
    values['cert-file'] === undefined
      ? values['auto-tls'] === true
      : values['trusted-ca-file'] !== undefined;
  const open = urls.find((url) => isExposed(url) && !(isSecure(url) && checksClients));
  if (open !== undefined)
    throw new UsageError(
      `--listen-client-urls=${open} would give any client all data. Use a loopback address, or ` +
        `${withTls(open)} with either --auto-tls alone or --cert-file, --key-file and --trusted-ca-file`,
    );
  if (![...urls, ...(values['listen-metrics-urls'] ?? [])].some(isSecure))
    rejectUnused(values, clientTlsFlags, 'listen-client-urls');
}

function rejectUnused(values: Values, names: readonly (keyof Values)[], urlFlag: string): void {
  const unused = names.filter((name) => values[name] !== undefined && values[name] !== false);
  if (unused.length === 0) return;
  const list = unused.map((name) => `--${name}`).join(', ');
  throw new UsageError(`${list} would have no effect without an https URL in --${urlFlag}`);
}

function isExposed(url: string): boolean {
  if (isSocketFile(url)) return false;
  const { host } = hostAndPort(url);
  return host !== 'localhost' && !loopbackAddress.test(host);
}

const withTls = (url: string): string => url.replace(/^http:/, 'https:');
