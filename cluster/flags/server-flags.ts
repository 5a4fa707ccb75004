// The server's flag table, which drives parsing, --help and the library's options. Names and
// meanings follow kube-apiserver and etcd.
import { dayMs } from '../../runtime/time/time-units.ts';
import { serviceAccountFlags } from './service-account-flags.ts';
import { admissionFlags } from './admission-flags.ts';
import { auditFlags } from './audit-flags.ts';
import { authorizationFlags } from './authorization-flags.ts';
import type { FlagTable } from '../../runtime/options/flag-parser.ts';
import {
  serviceUrls,
  boolean,
  certificateHosts,
  durationIn,
  integerIn,
  ipAddress,
  ipRanges,
  list,
  nonEmpty,
  oneOf,
  portRange,
} from './parser/value-parsers.ts';
import { runtimeConfigFlags } from './runtime-config.ts';
import { etcdFlags } from './etcd-flags.ts';
import { frontProxyFlags } from './request-header-flags.ts';
import { proxyFlags } from './proxy-flags.ts';
import { processFlags } from './process-flags.ts';
import { authenticationFlags } from './authentication-flags.ts';
import { clusterFlags, etcdApiFlags, storeFlags } from './store-flags.ts';
import { fileFlag, switchFlag, textFlag, listFlag } from './parser/flag-builders.ts';

export const flags = {
  'bind-address': {
    value: 'IP',
    default: '127.0.0.1',
    help: 'IP address to listen on.',
    parse: ipAddress,
  },
  'secure-port': {
    value: 'PORT',
    default: '6443',
    help: 'Port to serve HTTPS on. 0 selects a free port.',
    parse: integerIn(0, 65535),
  },
  'advertise-address': {
    value: 'IP',
    default: undefined,
    help: 'IP address at which Pods reach this server. It becomes an endpoint of the kubernetes Service and a name in the generated certificate. Default: --bind-address, or 127.0.0.1 if that is 0.0.0.0.',
    parse: ipAddress,
  },
  'shutdown-delay-duration': {
    value: 'DURATION',
    default: '0s',
    help: 'How long to keep serving after SIGTERM while /readyz fails, so that a load balancer can remove the server. Requests in flight then have until --request-timeout to finish.',
    parse: durationIn(0, dayMs),
  },
  'data-dir': {
    value: 'DIR',
    default: './frontdesk-data',
    help: 'Directory for the store, the certificates and the admin kubeconfig.',
    parse: nonEmpty,
  },
  'in-memory': switchFlag('Keep all data in memory. Only the kubeconfig is written to disk.'),
  kubeconfig: fileFlag(
    "Path to write the admin kubeconfig to. A file that is not this server's is refused. Default: the file kubeconfig in --data-dir.",
  ),
  'storage-layout': {
    value: 'NAME',
    default: 'frontdesk',
    help: 'Key layout of a new store: frontdesk or kubernetes. The layout of an existing store is detected.',
    parse: oneOf('frontdesk', 'kubernetes'),
  },
  ...etcdFlags,
  'service-cluster-ip-range': {
    value: 'CIDR[,CIDR]',
    default: '10.0.0.0/24',
    help: 'CIDR range for Service cluster IPs, or one range per IP family for dual-stack.',
    parse: ipRanges,
  },
  'service-node-port-range': {
    value: 'FIRST-LAST',
    default: '30000-32767',
    help: 'Port range for Service node ports.',
    parse: portRange,
  },
  'client-ca-file': fileFlag(
    "CA bundle that verifies client certificates, in addition to the server's own CA.",
  ),
  'tls-san': listFlag(
    certificateHosts,
    'Further DNS names and IP addresses for the generated serving certificate, such as those of a load balancer.',
  ),
  'tls-cert-file': fileFlag(
    'Serving certificate, followed by any intermediate certificates. Default: a generated certificate.',
  ),
  'tls-private-key-file': fileFlag('Private key for --tls-cert-file.'),
  'cert-dir': textFlag(
    'DIR',
    'Directory with the serving certificate (apiserver.crt) and key (apiserver.key). They are generated if neither exists. --tls-cert-file takes precedence.',
  ),
  'token-auth-file': fileFlag(
    'CSV file of static bearer tokens, with lines of the form token,user,uid,"group1,group2".',
  ),
  ...authorizationFlags,
  'anonymous-auth': {
    value: 'BOOL',
    default: undefined,
    help: 'Treat requests without credentials as system:anonymous. If false, they are rejected. Default: true, but limited to the health and version endpoints with AlwaysAllow.',
    parse: boolean,
  },
  ...authenticationFlags,
  ...serviceAccountFlags,
  ...frontProxyFlags,
  'encryption-provider-config': fileFlag(
    'EncryptionConfiguration file (apiserver.config.k8s.io/v1) that selects the resources to encrypt at rest and their keys.',
  ),
  'encryption-provider-config-automatic-reload': {
    value: 'BOOL',
    default: 'false',
    help: 'Reload --encryption-provider-config when the file changes.',
    parse: boolean,
  },
  ...auditFlags,
  'max-requests-inflight': {
    value: 'COUNT',
    default: '400',
    help: 'Maximum concurrent read-only requests. With API Priority and Fairness enabled, it is added to --max-mutating-requests-inflight to give the total limit, and excess requests are queued.',
    parse: integerIn(1, 100_000),
  },
  'max-mutating-requests-inflight': {
    value: 'COUNT',
    default: '200',
    help: 'Maximum concurrent mutating requests. With API Priority and Fairness enabled, it is added to --max-requests-inflight to give the total limit.',
    parse: integerIn(1, 100_000),
  },
  'enable-priority-and-fairness': {
    value: 'BOOL',
    default: 'true',
    help: 'Enable API Priority and Fairness. If false, read-only and mutating requests have separate in-flight limits, and excess requests get 429.',
    parse: boolean,
  },
  'max-connections': {
    value: 'COUNT',
    default: undefined,
    help: 'Maximum number of open connections, and of HTTP/2 streams. Beyond it, watches get 429, and a few more connections serve other requests. Default: as many as memory allows, or 10000 inside another program.',
    parse: integerIn(1, 1_000_000),
  },
  'disable-http2-serving': {
    value: 'BOOL',
    default: 'false',
    help: 'Serve only HTTP/1.1.',
    parse: boolean,
  },
  'http2-max-streams-per-connection': {
    value: 'COUNT',
    default: '0',
    help: 'Maximum concurrent requests and watches on one HTTP/2 connection. 0 means 500.',
    parse: integerIn(0, 100_000),
  },
  'request-timeout': {
    value: 'DURATION',
    default: '1m0s',
    help: 'Timeout after which a request fails with 504. It also limits how long a client may take to read the response. It does not apply to watches.',
    parse: durationIn(1, dayMs),
  },
  'min-request-timeout': {
    value: 'SECONDS',
    default: '1800',
    help: 'Minimum duration in seconds of a watch without timeoutSeconds. The watch ends after one to two times this value.',
    parse: integerIn(1, 86_400),
  },
  'event-ttl': {
    value: 'DURATION',
    default: '1h0m0s',
    help: 'How long to retain an Event after its last write. Deletion can take up to five minutes longer. 0 retains Events forever.',
    parse: durationIn(0, 366 * dayMs),
  },
  ...admissionFlags,
  'webhook-service-url': listFlag(
    serviceUrls,
    'URLs to call for webhooks and APIServices that reference a Service, as comma-separated NAMESPACE/NAME=https://HOST:PORT pairs. Use it for a server under test, which has no endpoints.',
  ),
  ...proxyFlags,
  ...runtimeConfigFlags,
  controllers: listFlag(
    list,
    'Controllers to run: * enables all, NAME enables one, and -NAME disables one.',
    '*',
  ),
  'simulated-nodes': {
    value: 'COUNT',
    default: '0',
    help: 'Number of simulated nodes. Above 0, the workload controllers, a scheduler and a simulated kubelet run, so that Pods become ready without containers.',
    parse: integerIn(0, 5000),
  },
  'simulation-strict': switchFlag(
    'With --simulated-nodes, fail as a real cluster would where only a running container could help: a missing Secret or ConfigMap blocks its Pod, and a webhook in a simulated Pod fails. A ReadWriteOnce volume also attaches to only one Node.',
  ),
  'simulation-timing': {
    value: 'MODE',
    default: 'instant',
    help: 'With --simulated-nodes, how long Pods take to start and stop: instant, or realistic, which adds 1.5 seconds of ContainerCreating and honors probe delays and sleeps in hooks.',
    parse: oneOf('instant', 'realistic'),
  },
  'pod-behavior-file': fileFlag(
    'YAML or JSON file with rules that choose the behavior of simulated Pods by namespace, labels, image or command.',
  ),
  'enable-test-controls': switchFlag(
    'Let administrators reset the cluster, inject faults and read the request log under /test-controls/v1/. For tests only.',
  ),
  'watch-lag': {
    value: 'DURATION',
    default: '0s',
    help: 'Deliver watch events this much later, so that the caches of controllers lag. Events and Leases are exempt. For tests only.',
    parse: durationIn(0, dayMs),
  },
  'test-rules-file': fileFlag(
    'YAML or JSON file with fault rules and scripted exec rules. For tests only.',
  ),
  ...storeFlags,
  ...clusterFlags,
  ...etcdApiFlags,
  ...processFlags,
  'allow-privileged': {
    value: 'BOOL',
    default: 'true',
    help: 'Allow privileged and hostProcess containers in Pods and Pod templates.',
    parse: boolean,
  },
} as const satisfies FlagTable;
