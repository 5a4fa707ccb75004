// Config: what a cluster is built from. Flags and environment, or the options of a program (library-options.ts), become one checked
// value. Read next: server-flags.ts, the table of the flags.
import { join } from 'node:path';
import { isGateOn } from './feature-gates.js';
import { must, parseArguments, UsageError, type FlagValues } from './parser/parse.js';
import { auditConfig, type AuditConfig } from './audit-flags.js';
import { admissionConfig, type AdmissionConfig } from './admission-flags.js';
import { servesStorageMigration } from './runtime-config.js';
import { etcdConfig, type EtcdConfig } from './etcd-config.js';
import { authorizationConfig, type AuthorizationConfig } from './authorization-flags.js';
import type { AuthorizationMode } from './parser/value-parsers.js';
import { flags } from './server-flags.js';
import { memberConfig, type MemberConfig } from './member-config.js';
import { signInConfig, type SignInConfig } from './authentication-config.js';

export { flags } from './server-flags.js';
export type { MemberConfig } from './member-config.js';
export { UsageError } from './parser/parse.js';

export interface Config {
  readonly bindAddress: string;
  readonly port: number;
  /** Undefined: there is no folder; nothing is read or kept. */
  readonly dataDir: string | undefined;
  readonly inMemory: boolean;
  /** Where the admin's kubeconfig is written at the start; undefined: nowhere. */
  readonly kubeconfigPath: string | undefined;
  /** Named by --kubeconfig. */
  readonly isKubeconfigChosen: boolean;
  readonly storageLayout: 'frontdesk' | 'kubernetes';
  readonly serviceIpRanges: readonly string[];
  readonly nodePortRange: readonly [number, number];
  readonly clientCaFile: string | undefined;
  readonly servingFiles: { readonly certificate: string; readonly key: string } | undefined;
  /** Of --cert-dir: used when they are there. */
  readonly certDirFiles: { readonly certificate: string; readonly key: string } | undefined;
  readonly tokenFile: string | undefined;
  readonly authorization: AuthorizationConfig;
  readonly anonymous: 'public-paths' | 'all' | 'none';
  /** Of users whom others know, or who act as others. */
  readonly signIn: SignInConfig;
  readonly accountTokens: AccountTokensConfig;
  readonly frontProxy: FrontProxyConfig;
  /** Whether they let in. */
  readonly bootstrapTokens: boolean;
  /** Of what lies in the store. */
  readonly encryption: { readonly path: string | undefined; readonly isReloaded: boolean };
  readonly audit: AuditConfig;
  readonly inFlight: { readonly readingMax: number; readonly writingMax: number };
  /** Whether requests are shared out by priority levels. */
  readonly isFair: boolean;
  readonly connectionsMax: number;
  /** Of one connection; 0: HTTP/2 is not offered. */
  readonly http2StreamsMax: number;
  readonly requestTimeoutMs: number;
  readonly watchTimeoutMinMs: number;
  /** What keys begin with, e.g. `/registry`. */
  readonly keyRoot: string;
  /** 0: never. */
  readonly compactEveryMs: number;
  /** 0: Events stay. */
  readonly eventTtlMs: number;
  /** The etcd that keeps the objects; undefined: a store in this process. */
  readonly etcd: EtcdConfig | undefined;
  readonly store: MemberConfig;
  readonly admissionPlugins: AdmissionConfig;
  /** `namespace/name` of a Service -> where webhooks behind it are answered. */
  readonly webhookServiceUrls: Readonly<Record<string, string>>;
  /** Whether somebody may have the right to act as others for single actions. */
  readonly constrainedImpersonation: boolean;
  /** Whether StorageVersionMigrations are served, and done. */
  readonly storageMigration: boolean;
  /** Whether containers may be privileged. */
  readonly allowPrivileged: boolean;
  /** As in --controllers. */
  readonly controllers: readonly string[];
}

/** Of service accounts. */
export interface AccountTokensConfig {
  readonly issuers: readonly string[];
  readonly audiences: readonly string[];
  readonly keyFiles: readonly string[];
  readonly signingKeyFile: string | undefined;
  /** 0: any time. */
  readonly secondsMax: number;
  readonly extendsExpiration: boolean;
  readonly jwksUrl: string | undefined;
}

/** Names of headers are in lower case. */
export interface FrontProxyConfig {
  /** Undefined: no proxy is believed. */
  readonly caFile: string | undefined;
  readonly allowedNames: readonly string[];
  readonly userHeaders: readonly string[];
  readonly uidHeaders: readonly string[];
  readonly groupHeaders: readonly string[];
  readonly extraPrefixes: readonly string[];
}

/** Of a server that has its process to itself. */
export interface ProcessConfig {
  readonly readyFormat: 'text' | 'json';
  readonly exitWith: ExitWith;
  /** Undefined: no page. */
  readonly console: { readonly mayControl: boolean; readonly port: number } | undefined;
  readonly tracingConfigFile: string | undefined;
}

/** What the server does not outlive. */
export interface ExitWith {
  readonly parent: boolean;
  readonly stdin: boolean;
}

/** A client that leaves ends all its streams in one turn of the event loop: of 1,000 that takes 80 to 100 ms. */
const http2StreamsUsual = 500;

type Environment = Readonly<Record<string, string | undefined>>;

/** Throws UsageError. */
export function parseFlags(argv: readonly string[], env: Environment = {}): Config & ProcessConfig {
  const { flags: values, words } = parseArguments(flags, argv, env);
  const [word] = words;
  if (word !== undefined) throw new UsageError(`unexpected argument: ${JSON.stringify(word)}`);
  return configOfProcess(values);
}

/** Throws UsageError. */
export function configOfProcess(values: FlagValues<typeof flags>): Config & ProcessConfig {
  return {
    ...configOf(values),
    readyFormat: must(values, 'ready-format'),
    console: values.console && {
      mayControl: values.console === 'control',
      port: must(values, 'console-port'),
    },
    tracingConfigFile: values['tracing-config-file'],
    exitWith: { parent: must(values, 'exit-with-parent'), stdin: must(values, 'exit-with-stdin') },
  };
}

/** What the values must not contradict is checked here. Throws UsageError. */
export function configOf(values: FlagValues<typeof flags>): Config {
  const dataDir = values['data-dir'];
  const store = memberConfig(values);
  if (must(values, 'in-memory') && store.peers.listenUrls.length > 0) {
    // It would come back without its votes.
    throw new UsageError('a member of a cluster keeps its log: --in-memory cannot be one');
  }
  return {
    bindAddress: must(values, 'bind-address'),
    port: must(values, 'secure-port'),
    dataDir,
    inMemory: must(values, 'in-memory'),
    kubeconfigPath: values.kubeconfig ?? (dataDir && join(dataDir, 'kubeconfig')),
    isKubeconfigChosen: values.kubeconfig !== undefined,
    storageLayout: must(values, 'storage-layout'),
    serviceIpRanges: must(values, 'service-cluster-ip-range'),
    nodePortRange: must(values, 'service-node-port-range'),
    clientCaFile: values['client-ca-file'],
    servingFiles: servingFiles(values),
    certDirFiles: filesOfCertDir(values['cert-dir']),
    tokenFile: values['token-auth-file'],
    authorization: authorizationConfig(values),
    anonymous: anonymousMode(values['anonymous-auth'], values['authorization-mode'] ?? []),
    signIn: signInConfig(values),
    accountTokens: accountTokens(values),
    frontProxy: frontProxy(values),
    bootstrapTokens: must(values, 'enable-bootstrap-token-auth'),
    encryption: {
      path: values['encryption-provider-config'],
      isReloaded: must(values, 'encryption-provider-config-automatic-reload'),
    },
    audit: auditConfig(values),
    inFlight: {
      readingMax: must(values, 'max-requests-inflight'),
      writingMax: must(values, 'max-mutating-requests-inflight'),
    },
    isFair: must(values, 'enable-priority-and-fairness'),
    connectionsMax: must(values, 'max-connections'),
    http2StreamsMax: must(values, 'disable-http2-serving')
      ? 0
      : must(values, 'http2-max-streams-per-connection') || http2StreamsUsual,
    requestTimeoutMs: must(values, 'request-timeout'),
    watchTimeoutMinMs: must(values, 'min-request-timeout') * 1000,
    admissionPlugins: admissionConfig(values),
    webhookServiceUrls: urlsOfServices(values['webhook-service-url']),
    constrainedImpersonation: isGateOn('ConstrainedImpersonation', values['feature-gates']),
    storageMigration: servesStorageMigration(values['runtime-config'], values['feature-gates']),
    allowPrivileged: must(values, 'allow-privileged'),
    controllers: must(values, 'controllers'),
    keyRoot: must(values, 'etcd-prefix'),
    compactEveryMs: must(values, 'etcd-compaction-interval'),
    eventTtlMs: must(values, 'event-ttl'),
    etcd: etcdConfig(values, store),
    store,
  };
}

type Values = FlagValues<typeof flags>;

const accountTokens = (values: Values): AccountTokensConfig => ({
  issuers: must(values, 'service-account-issuer'),
  audiences: values['api-audiences'] ?? must(values, 'service-account-issuer'),
  keyFiles: values['service-account-key-file'] ?? [],
  signingKeyFile: values['service-account-signing-key-file'],
  secondsMax: must(values, 'service-account-max-token-expiration') / 1000,
  extendsExpiration: must(values, 'service-account-extend-token-expiration'),
  jwksUrl: values['service-account-jwks-uri'],
});

const frontProxy = (values: Values): FrontProxyConfig => ({
  caFile: values['requestheader-client-ca-file'],
  allowedNames: values['requestheader-allowed-names'] ?? [],
  userHeaders: must(values, 'requestheader-username-headers'),
  uidHeaders: must(values, 'requestheader-uid-headers'),
  groupHeaders: must(values, 'requestheader-group-headers'),
  extraPrefixes: must(values, 'requestheader-extra-headers-prefix'),
});

function servingFiles(values: Values): Config['servingFiles'] {
  const certificate = values['tls-cert-file'];
  const key = values['tls-private-key-file'];
  if (certificate === undefined && key === undefined) return undefined;
  if (certificate === undefined || key === undefined) {
    throw new UsageError('--tls-cert-file and --tls-private-key-file need each other');
  }
  return { certificate, key };
}

function filesOfCertDir(folder: string | undefined): Config['certDirFiles'] {
  if (folder === undefined) return undefined;
  return { certificate: join(folder, 'apiserver.crt'), key: join(folder, 'apiserver.key') };
}

const urlsOfServices = (items: readonly string[] = []): Config['webhookServiceUrls'] =>
  Object.fromEntries(
    items.map((item) => [item.slice(0, item.indexOf('=')), item.slice(item.indexOf('=') + 1)]),
  );

/** Where everybody may do everything, not everybody is let in. */
function anonymousMode(
  flag: boolean | undefined,
  modes: readonly AuthorizationMode[],
): Config['anonymous'] {
  if (flag === undefined) return modes.includes('AlwaysAllow') ? 'public-paths' : 'all';
  return flag ? 'all' : 'none';
}
