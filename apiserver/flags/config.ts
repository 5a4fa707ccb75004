// Builds the validated server configuration from flags, environment variables or library options.
// The flags are defined in server-flags.ts.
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
  /** If undefined, the server has no data directory and persists nothing. */
  readonly dataDir: string | undefined;
  readonly inMemory: boolean;
  /** The path that the admin kubeconfig is written to at startup. If undefined, none is written. */
  readonly kubeconfigPath: string | undefined;
  /** True if --kubeconfig was set explicitly. */
  readonly isKubeconfigChosen: boolean;
  readonly storageLayout: 'frontdesk' | 'kubernetes';
  readonly serviceIpRanges: readonly string[];
  readonly nodePortRange: readonly [number, number];
  readonly clientCaFile: string | undefined;
  readonly servingFiles: { readonly certificate: string; readonly key: string } | undefined;
  /** The files in --cert-dir. They are used if both exist. */
  readonly certDirFiles: { readonly certificate: string; readonly key: string } | undefined;
  readonly tokenFile: string | undefined;
  readonly authorization: AuthorizationConfig;
  readonly anonymous: 'public-paths' | 'all' | 'none';
  /** The configuration of OIDC and webhook authentication. */
  readonly signIn: SignInConfig;
  readonly accountTokens: AccountTokensConfig;
  readonly frontProxy: FrontProxyConfig;
  /** Whether bootstrap token authentication is enabled. */
  readonly bootstrapTokens: boolean;
  /** The configuration of encryption at rest. */
  readonly encryption: { readonly path: string | undefined; readonly isReloaded: boolean };
  readonly audit: AuditConfig;
  readonly inFlight: { readonly readingMax: number; readonly writingMax: number };
  /** Whether API Priority and Fairness (APF) is enabled. */
  readonly isFair: boolean;
  readonly connectionsMax: number;
  /** The stream limit per connection. 0 disables HTTP/2. */
  readonly http2StreamsMax: number;
  readonly requestTimeoutMs: number;
  readonly watchTimeoutMinMs: number;
  /** The prefix of all storage keys, such as `/registry`. */
  readonly keyRoot: string;
  /** The compaction interval. 0 disables compaction. */
  readonly compactEveryMs: number;
  /** The time to live of Events. 0 retains them forever. */
  readonly eventTtlMs: number;
  /** The external etcd. If undefined, the server uses its embedded store. */
  readonly etcd: EtcdConfig | undefined;
  readonly store: MemberConfig;
  readonly admissionPlugins: AdmissionConfig;
  /** Maps a Service's `namespace/name` to the URL at which its webhooks are called. */
  readonly webhookServiceUrls: Readonly<Record<string, string>>;
  /** Whether constrained impersonation (KEP-5284) is enabled. */
  readonly constrainedImpersonation: boolean;
  /** Whether StorageVersionMigrations are served and executed. */
  readonly storageMigration: boolean;
  /** Whether containers may be privileged. */
  readonly allowPrivileged: boolean;
  /** The items of --controllers. */
  readonly controllers: readonly string[];
}

/** The configuration of ServiceAccount tokens. */
export interface AccountTokensConfig {
  readonly issuers: readonly string[];
  readonly audiences: readonly string[];
  readonly keyFiles: readonly string[];
  readonly signingKeyFile: string | undefined;
  /** The maximum token lifetime. 0 means no limit. */
  readonly secondsMax: number;
  readonly extendsExpiration: boolean;
  readonly jwksUrl: string | undefined;
}

/** The configuration of request header authentication. Header names are in lower case. */
export interface FrontProxyConfig {
  /** If undefined, identity headers are not trusted. */
  readonly caFile: string | undefined;
  readonly allowedNames: readonly string[];
  readonly userHeaders: readonly string[];
  readonly uidHeaders: readonly string[];
  readonly groupHeaders: readonly string[];
  readonly extraPrefixes: readonly string[];
}

/** Settings that apply only when the server runs as its own process. */
export interface ProcessConfig {
  readonly readyFormat: 'text' | 'json';
  readonly exitWith: ExitWith;
  /** If undefined, the web console is disabled. */
  readonly console: { readonly mayControl: boolean; readonly port: number } | undefined;
  readonly tracingConfigFile: string | undefined;
}

/** Whether the server stops when its parent process exits or its stdin closes. */
export interface ExitWith {
  readonly parent: boolean;
  readonly stdin: boolean;
}

/**
 * When a client disconnects, all its streams close in one event-loop iteration. That takes 80 to
 * 100 ms for 1,000 streams.
 */
const http2StreamsUsual = 500;

type Environment = Readonly<Record<string, string | undefined>>;

/** @throws UsageError for an unknown, invalid or conflicting flag. */
export function parseFlags(argv: readonly string[], env: Environment = {}): Config & ProcessConfig {
  const { flags: values, words } = parseArguments(flags, argv, env);
  const [word] = words;
  if (word !== undefined) throw new UsageError(`unexpected argument: ${JSON.stringify(word)}`);
  return configOfProcess(values);
}

/** @throws UsageError if the flags conflict. */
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

/**
 * Builds the configuration and validates combinations of flags.
 * @throws UsageError if the flags conflict.
 */
export function configOf(values: FlagValues<typeof flags>): Config {
  const dataDir = values['data-dir'];
  const store = memberConfig(values);
  if (must(values, 'in-memory') && store.peers.listenUrls.length > 0) {
    // After a restart, the member would have lost its Raft votes.
    throw new UsageError(
      '--in-memory cannot be used with --listen-peer-urls: a cluster member must persist its Raft log',
    );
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
    throw new UsageError('--tls-cert-file and --tls-private-key-file must be specified together');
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

/** With AlwaysAllow, anonymous requests are limited to public paths by default. */
function anonymousMode(
  flag: boolean | undefined,
  modes: readonly AuthorizationMode[],
): Config['anonymous'] {
  if (flag === undefined) return modes.includes('AlwaysAllow') ? 'public-paths' : 'all';
  return flag ? 'all' : 'none';
}
