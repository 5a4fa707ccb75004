// Says for each flag of `serve` whether the members of a cluster compare it.
// server/storage-backend/shared-settings.ts has the comparison.
import type { FlagValues } from '../../runtime/options/flag-parser.ts';
import { flags } from './server-flags.ts';

type FlagName = keyof typeof flags;

export const flagClasses = {
  /** A member that differs would not see the cluster's data, or would expose it. It may not join. */
  mustAgree: ['etcd-prefix', 'storage-layout', 'encryption-provider-config'],

  /** The result of a request would depend on the member that serves it, or on the leader. */
  shouldAgree: [
    // Authentication.
    'anonymous-auth',
    'client-ca-file',
    'token-auth-file',
    'enable-bootstrap-token-auth',
    'authentication-config',
    'authentication-token-webhook-config-file',
    'authentication-token-webhook-version',
    'authentication-token-webhook-cache-ttl',
    'oidc-ca-file',
    'oidc-issuer-url',
    'oidc-client-id',
    'oidc-username-claim',
    'oidc-username-prefix',
    'oidc-groups-claim',
    'oidc-groups-prefix',
    'oidc-required-claim',
    'oidc-signing-algs',
    'service-account-issuer',
    'api-audiences',
    'service-account-key-file',
    'service-account-max-token-expiration',
    'service-account-extend-token-expiration',
    'service-account-jwks-uri',
    'requestheader-client-ca-file',
    'requestheader-allowed-names',
    'requestheader-username-headers',
    'requestheader-uid-headers',
    'requestheader-group-headers',
    'requestheader-extra-headers-prefix',
    // Authorization and admission.
    'authorization-mode',
    'authorization-config',
    'authorization-policy-file',
    'authorization-webhook-config-file',
    'authorization-webhook-version',
    'authorization-webhook-cache-authorized-ttl',
    'authorization-webhook-cache-unauthorized-ttl',
    'enable-admission-plugins',
    'disable-admission-plugins',
    'admission-control-config-file',
    'default-not-ready-toleration-seconds',
    'default-unreachable-toleration-seconds',
    'allow-privileged',
    // The API and its controllers.
    'kubernetes-version',
    'runtime-config',
    'feature-gates',
    'enable-aggregation',
    'service-cluster-ip-range',
    'service-node-port-range',
    'event-ttl',
    'controllers',
    'simulated-nodes',
    'simulation-strict',
    'simulation-timing',
    'pod-behavior-file',
    'enable-priority-and-fairness',
    'request-timeout',
    'min-request-timeout',
    'enable-test-controls',
    'watch-lag',
    'test-rules-file',
    // Connections from clients, and to kubelets and extension API servers.
    'tls-cert-file',
    'kubelet-client-certificate',
    'kubelet-certificate-authority',
    'kubelet-preferred-address-types',
    'kubelet-timeout',
    'proxy-client-cert-file',
    'aggregator-reject-forwarding-redirect',
    // The audit log, which would lack the requests that one member serves.
    'audit-log-path',
    'audit-policy-file',
    // The store.
    'encryption-provider-config-automatic-reload',
    'quota-backend-bytes',
    'max-request-bytes',
    'max-txn-ops',
    'etcd-compaction-interval',
    'auto-compaction-mode',
    'auto-compaction-retention',
    'heartbeat-interval',
    'election-timeout',
    'corrupt-check-time',
  ],

  /** It should agree, except for each member's own names. See storage-backend/shared-sans.ts. */
  partlyLocal: ['tls-san'],

  local: [
    // Addresses, and the member's identity.
    'bind-address',
    'secure-port',
    'advertise-address',
    'cluster-address',
    'name',
    'join',
    'listen-peer-urls',
    'initial-advertise-peer-urls',
    'initial-cluster',
    'initial-cluster-state',
    'initial-cluster-token',
    'listen-client-urls',
    'advertise-client-urls',
    'listen-metrics-urls',
    // Its own files, certificates and keys.
    'data-dir',
    'in-memory',
    'kubeconfig',
    'cert-dir',
    'tls-private-key-file',
    'service-account-signing-key-file',
    'peer-cert-file',
    'peer-key-file',
    'peer-trusted-ca-file',
    'peer-client-cert-auth',
    'peer-auto-tls',
    'cert-file',
    'key-file',
    'trusted-ca-file',
    'client-cert-auth',
    'auto-tls',
    'snapshot-count',
    'snapshot-interval',
    'snapshot-dir',
    'snapshot-retention',
    // How it connects to other servers.
    'webhook-service-url',
    'kubelet-client-key',
    'proxy-client-key-file',
    // An external etcd, which a member does not have.
    'etcd-servers',
    'etcd-cafile',
    'etcd-certfile',
    'etcd-keyfile',
    'etcd-healthcheck-timeout',
    'etcd-readycheck-timeout',
    'etcd-db-metric-poll-interval',
    'etcd-count-metric-poll-period',
    // Its limits.
    'max-requests-inflight',
    'max-mutating-requests-inflight',
    'max-connections',
    'disable-http2-serving',
    'http2-max-streams-per-connection',
    // Its logs.
    'audit-log-maxsize',
    'audit-log-maxbackup',
    'audit-log-maxage',
    'audit-log-compress',
    'tracing-config-file',
    // Its process, and its initial objects.
    'shutdown-delay-duration',
    'ready-format',
    'exit-with-parent',
    'exit-with-stdin',
    'console',
    'console-port',
    'crds',
    'objects',
  ],
} as const satisfies Readonly<Record<string, readonly FlagName[]>>;

/** The first issuer signs tokens, the first range is the primary IP family, and the first type is tried first. */
const orderedLists = [
  'service-account-issuer',
  'service-cluster-ip-range',
  'kubelet-preferred-address-types',
] as const;

/**
 * Returns the flags that should agree, as text that is the same if their effect is. Paths are local
 * and files can hold secrets, so a file counts only as set or not.
 */
export function describeSharedFlags(
  values: FlagValues<typeof flags>,
): Readonly<Record<string, string>> {
  const describe = (name: (typeof flagClasses.shouldAgree)[number]): string => {
    const value = values[name];
    const items = Array.isArray(value) ? value.map(String) : [JSON.stringify(value)];
    if (value === undefined || items.length === 0) return 'not set';
    if (flags[name].value.startsWith('FILE')) return 'set';
    return typeof value === 'string' ? value : items.sort().join();
  };
  const settings = Object.fromEntries(
    flagClasses.shouldAgree.map((name) => [name, describe(name)]),
  );
  for (const name of orderedLists) {
    const items = values[name] ?? [];
    if (items.length > 1) settings[`${name}, in order,`] = items.join();
  }
  return settings;
}
