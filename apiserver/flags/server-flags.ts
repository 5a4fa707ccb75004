// The server's flag table, which drives parsing, --help and the library's options. Names and
// meanings follow kube-apiserver and etcd.
import { accountFlags } from './service-account-flags.js';
import { admissionFlags } from './admission-flags.js';
import { auditFlags } from './audit-flags.js';
import { authorizationFlags } from './authorization-flags.js';
import type { FlagTable } from './parser/parse.js';
import {
  serviceUrls,
  boolean,
  durationIn,
  integerIn,
  ipAddress,
  ipRanges,
  list,
  nonEmpty,
  oneOf,
  portRange,
} from './parser/value-parsers.js';
import { apiSwitches } from './runtime-config.js';
import { etcdFlags } from './etcd-flags.js';
import { frontProxyFlags } from './request-header-flags.js';
import { processFlags } from './process-flags.js';
import { signInFlags } from './authentication-flags.js';
import { clusterFlags, etcdApiFlags, storeFlags } from './store-flags.js';

const dayMs = 24 * 3600 * 1000;

export const flags = {
  'bind-address': {
    value: 'IP',
    fallback: '127.0.0.1',
    help: 'address to listen on',
    parse: ipAddress,
  },
  'secure-port': {
    value: 'PORT',
    fallback: '6443',
    help: 'port to serve HTTPS on; 0 takes any free one',
    parse: integerIn(0, 65535),
  },
  'data-dir': {
    value: 'DIR',
    fallback: './frontdesk-data',
    help: 'where the store, the certificates and the kubeconfig are kept',
    parse: nonEmpty,
  },
  'in-memory': {
    value: '',
    fallback: 'false',
    help: 'keep nothing on disk but the kubeconfig',
    parse: boolean,
  },
  kubeconfig: {
    value: 'FILE',
    fallback: undefined,
    help: "where to write the admin's kubeconfig; unset: DIR/kubeconfig of --data-dir",
    parse: nonEmpty,
  },
  'storage-layout': {
    value: 'NAME',
    fallback: 'frontdesk',
    help: 'key layout of a new store: frontdesk or kubernetes; that of an existing store is detected',
    parse: oneOf('frontdesk', 'kubernetes'),
  },
  ...etcdFlags,
  'service-cluster-ip-range': {
    value: 'CIDR[,CIDR]',
    fallback: '10.0.0.0/24',
    help: "ranges that Services' cluster IPs come from",
    parse: ipRanges,
  },
  'service-node-port-range': {
    value: 'FIRST-LAST',
    fallback: '30000-32767',
    help: "range that Services' node ports come from",
    parse: portRange,
  },
  'client-ca-file': {
    value: 'FILE',
    fallback: undefined,
    help: "certificates of authorities whose client certificates are accepted beside the server's own",
    parse: nonEmpty,
  },
  'tls-cert-file': {
    value: 'FILE',
    fallback: undefined,
    help: 'certificate to serve with, followed by intermediates; unset: the server makes one',
    parse: nonEmpty,
  },
  'tls-private-key-file': {
    value: 'FILE',
    fallback: undefined,
    help: 'key of --tls-cert-file',
    parse: nonEmpty,
  },
  'cert-dir': {
    value: 'DIR',
    fallback: undefined,
    help: 'serve with apiserver.crt and apiserver.key of this folder when both are there; --tls-cert-file goes before',
    parse: nonEmpty,
  },
  'token-auth-file': {
    value: 'FILE',
    fallback: undefined,
    help: 'CSV lines of token,user,uid,"group1,group2"',
    parse: nonEmpty,
  },
  ...authorizationFlags,
  'anonymous-auth': {
    value: 'BOOL',
    fallback: undefined,
    help: 'true: requests without credentials are those of system:anonymous; false: all are refused; unset: true, and with AlwaysAllow only health and version are served',
    parse: boolean,
  },
  ...signInFlags,
  ...accountFlags,
  ...frontProxyFlags,
  'encryption-provider-config': {
    value: 'FILE',
    fallback: undefined,
    help: 'EncryptionConfiguration of apiserver.config.k8s.io/v1: which resources are encrypted in the store, and by which keys',
    parse: nonEmpty,
  },
  'encryption-provider-config-automatic-reload': {
    value: 'BOOL',
    fallback: 'false',
    help: 'use that file anew when it changes',
    parse: boolean,
  },
  ...auditFlags,
  'max-requests-inflight': {
    value: 'COUNT',
    fallback: '400',
    help: 'requests served at a time, together with --max-mutating-requests-inflight; more wait for their turn',
    parse: integerIn(1, 100_000),
  },
  'max-mutating-requests-inflight': {
    value: 'COUNT',
    fallback: '200',
    help: 'the other part of them',
    parse: integerIn(1, 100_000),
  },
  'enable-priority-and-fairness': {
    value: 'BOOL',
    fallback: 'true',
    help: 'share requests out by FlowSchemas; false: the two limits count for those that read and those that write, more get 429',
    parse: boolean,
  },
  'max-connections': {
    value: 'COUNT',
    fallback: '10000',
    help: 'connections open at a time; more are closed',
    parse: integerIn(1, 1_000_000),
  },
  'disable-http2-serving': {
    value: 'BOOL',
    fallback: 'true',
    help: 'false: clients may choose HTTP/2, which carries many watches on one connection; a single request costs more than over HTTP/1.1',
    parse: boolean,
  },
  'http2-max-streams-per-connection': {
    value: 'COUNT',
    fallback: '0',
    help: 'requests and watches open at a time on one connection of HTTP/2; clients keep more back, or open another connection; 0: 500',
    parse: integerIn(0, 100_000),
  },
  'request-timeout': {
    value: 'DURATION',
    fallback: '1m0s',
    help: 'a request that takes longer gets 504, and an answer not taken within the same time is cut off; watches have their own timeout',
    parse: durationIn(1, dayMs),
  },
  'min-request-timeout': {
    value: 'SECONDS',
    fallback: '1800',
    help: 'a watch without timeoutSeconds lasts one to two times this long',
    parse: integerIn(1, 86_400),
  },
  'event-ttl': {
    value: 'DURATION',
    fallback: '1h0m0s',
    help: 'how long Events are kept after the last write, and up to five minutes longer; 0: for ever',
    parse: durationIn(0, 366 * dayMs),
  },
  ...admissionFlags,
  'webhook-service-url': {
    value: 'LIST',
    isRepeated: true,
    fallback: undefined,
    help: 'where webhooks behind a Service are answered, as NAMESPACE/NAME=https://HOST:PORT, comma separated: a program under test has no endpoints',
    parse: serviceUrls,
  },
  ...apiSwitches,
  controllers: {
    value: 'LIST',
    isRepeated: true,
    fallback: '*',
    help: 'controllers to run: * for all, NAME, or -NAME for all but that one',
    parse: list,
  },
  ...storeFlags,
  ...clusterFlags,
  ...etcdApiFlags,
  ...processFlags,
  'allow-privileged': {
    value: 'BOOL',
    fallback: 'true',
    help: 'Allow privileged and hostProcess containers in Pods and Pod templates.',
    parse: boolean,
  },
} as const satisfies FlagTable;
