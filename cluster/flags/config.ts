// Builds the validated server configuration from flags, environment variables or library options.
// The flags are defined in server-flags.ts.
import { join } from 'node:path';
import { isIgnoredGate, releaseWithGates } from './feature-gates.ts';
import {
  envVariableName,
  requireFlag,
  parseArguments,
  UsageError,
  type FlagValues,
} from '../../runtime/options/flag-parser.ts';
import { auditConfig, type AuditConfig } from './audit-flags.ts';
import { admissionConfig, type AdmissionConfig } from './admission-flags.ts';
import { servesStorageMigration } from './runtime-config.ts';
import { etcdConfig, type EtcdConfig } from './etcd-config.ts';
import { authorizationConfig, type AuthorizationConfig } from './authorization-flags.ts';
import type { AuthorizationMode } from './parser/value-parsers.ts';
import {
  aggregationConfig,
  kubeletConfig,
  type AggregationConfig,
  type KubeletConfig,
} from './proxy-flags.ts';
import { frontProxyConfig, type FrontProxyConfig } from './request-header-flags.ts';
import { flags } from './server-flags.ts';
import { describeSharedFlags } from './flag-classes.ts';
import { flagsForClusterAddress } from './cluster-address.ts';
import { isSecure } from './parser/url-parsers.ts';
import { checkStorePorts } from './store-ports.ts';
import { memberConfig, type MemberConfig } from './member-config.ts';
import { authenticationConfig, type AuthenticationConfig } from './authentication-config.ts';
import type { Release } from '../../apiserver/releases/release.ts';

export { flags } from './server-flags.ts';
export type { MemberConfig } from './member-config.ts';
export { UsageError } from '../../runtime/options/flag-parser.ts';

export interface Config {
  readonly bindAddress: string;
  /** If undefined, the bind address is advertised. */
  readonly advertiseAddress: string | undefined;
  readonly clusterAddress: string | undefined;
  readonly port: number;
  /** How long the server keeps serving, while it is not ready, before it stops. */
  readonly shutdownDelayMs: number;
  /** If undefined, the server has no data directory and persists nothing. */
  readonly dataDir: string | undefined;
  readonly inMemory: boolean;
  /** The path that the admin kubeconfig is written to at startup. If undefined, none is written. */
  readonly kubeconfigPath: string | undefined;
  /** True if --kubeconfig was set explicitly. */
  readonly isKubeconfigExplicit: boolean;
  readonly storageLayout: 'frontdesk' | 'kubernetes';
  readonly serviceIpRanges: readonly string[];
  readonly nodePortRange: readonly [number, number];
  readonly clientCaFile: string | undefined;
  /** Further names and addresses for the generated serving certificate. */
  readonly tlsSans: readonly string[];
  readonly servingFiles: { readonly certificate: string; readonly key: string } | undefined;
  /** The files in --cert-dir. They are used if both exist. */
  readonly certDirFiles: { readonly certificate: string; readonly key: string } | undefined;
  readonly tokenFile: string | undefined;
  readonly authorization: AuthorizationConfig;
  readonly anonymous: 'public-paths' | 'all' | 'none';
  readonly authentication: AuthenticationConfig;
  readonly accountTokens: ServiceAccountTokenConfig;
  readonly frontProxy: FrontProxyConfig;
  readonly bootstrapTokens: boolean;
  readonly encryption: { readonly path: string | undefined; readonly automaticReload: boolean };
  readonly audit: AuditConfig;
  readonly inFlight: { readonly maxReadOnlyInFlight: number; readonly maxMutatingInFlight: number };
  /** Whether API Priority and Fairness (APF) is enabled. */
  readonly isApfEnabled: boolean;
  readonly maxConnections: number | undefined;
  /** The stream limit per connection. 0 disables HTTP/2. */
  readonly maxHttp2Streams: number;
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
  /** The flags on which the members of a cluster should agree. See flag-classes.ts. */
  readonly sharedFlags: Readonly<Record<string, string>>;
  /** The parsed flags, including secrets. Show them only through public-flags.ts. */
  readonly flagValues: FlagValues<typeof flags>;
  readonly admissionPlugins: AdmissionConfig;
  /** Maps a Service's `namespace/name` to the URL at which its webhooks are called. */
  readonly webhookServiceUrls: Readonly<Record<string, string>>;
  readonly kubelet: KubeletConfig;
  /** Undefined if aggregation is off. */
  readonly aggregation: AggregationConfig | undefined;
  /** The Kubernetes release, with its feature gates. */
  readonly release: Release;
  /** The flags and feature gates that were given and have no effect. The server warns of them. */
  readonly ignoredSettings: readonly string[];
  /** The items of --runtime-config. */
  readonly runtimeConfig: readonly string[];
  /** Whether constrained impersonation (KEP-5284) is enabled. */
  readonly constrainedImpersonation: boolean;
  /** Whether StorageVersionMigrations are served and executed. */
  readonly storageMigration: boolean;
  readonly allowPrivileged: boolean;
  /** Set by --enable-garbage-collector=false, which only `frontdesk kube-apiserver` has. */
  readonly ignoresPropagationPolicy?: boolean;
  /** The items of --controllers. */
  readonly controllers: readonly string[];
  readonly simulation: SimulationConfig;
  readonly testControls: {
    readonly servesRoutes: boolean;
    /** 0 means no lag. */
    readonly watchLagMs: number;
    readonly rulesFile: string | undefined;
  };
}

export interface SimulationConfig {
  /** 0 disables the simulation. */
  readonly nodeCount: number;
  readonly isStrict: boolean;
  readonly timing: 'instant' | 'realistic';
  readonly behaviorFile: string | undefined;
}

export interface ServiceAccountTokenConfig {
  readonly issuers: readonly string[];
  readonly audiences: readonly string[];
  readonly keyFiles: readonly string[];
  readonly signingKeyFile: string | undefined;
  /** The maximum token lifetime. 0 means no limit. */
  readonly maxExpirationSeconds: number;
  readonly extendsExpiration: boolean;
  readonly jwksUrl: string | undefined;
}

/** Settings that apply only when the server runs as its own process. */
export interface ProcessConfig {
  readonly readyFormat: 'text' | 'json';
  readonly exitWith: ExitWith;
  readonly crds: readonly string[];
  readonly objects: readonly string[];
  /** If undefined, the web console is disabled. */
  readonly console: { readonly mayControl: boolean; readonly port: number } | undefined;
  readonly tracingConfigFile: string | undefined;
  /** The value of --join. */
  readonly join: string | undefined;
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
const defaultMaxHttp2Streams = 500;

function maxHttp2Streams(values: FlagValues<typeof flags>): number {
  if (requireFlag(values, 'disable-http2-serving')) return 0;
  return requireFlag(values, 'http2-max-streams-per-connection') || defaultMaxHttp2Streams;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** @throws UsageError for an unknown, invalid or conflicting flag. */
export function parseFlags(argv: readonly string[], env: Environment = {}): Config & ProcessConfig {
  const { flags: values, positionals } = parseArguments(flags, argv, env);
  const [positional] = positionals;
  if (positional !== undefined)
    throw new UsageError(`unexpected argument: ${JSON.stringify(positional)}`);
  // A variable that was left in the environment must not inject faults into a real server.
  for (const name of ['watch-lag', 'test-rules-file'] as const)
    if (values[name] && values['enable-test-controls'] !== true)
      throw new UsageError(`--${name} (${envVariableName(name)}) requires --enable-test-controls`);
  const address = values['cluster-address'];
  if (address === undefined) return buildProcessConfig(values);
  return buildProcessConfig(
    parseArguments(flagsForClusterAddress(address, values), argv, env).flags,
  );
}

/** @throws UsageError if the flags conflict. */
export function buildProcessConfig(values: FlagValues<typeof flags>): Config & ProcessConfig {
  return {
    ...buildConfig(values),
    crds: values.crds ?? [],
    objects: values.objects ?? [],
    readyFormat: requireFlag(values, 'ready-format'),
    console: values.console && {
      mayControl: values.console === 'control',
      port: requireFlag(values, 'console-port'),
    },
    tracingConfigFile: values['tracing-config-file'],
    join: joinValue(values),
    exitWith: {
      parent: requireFlag(values, 'exit-with-parent'),
      stdin: requireFlag(values, 'exit-with-stdin'),
    },
  };
}

/**
 * Builds the configuration and validates combinations of flags.
 * @throws UsageError if the flags conflict.
 */
export function buildConfig(values: FlagValues<typeof flags>): Config {
  const dataDir = values['data-dir'];
  checkStorePorts(values);
  // Without certificate files, https peer URLs use the cluster's CA.
  const hasPeerTls = values['listen-peer-urls']?.some(isSecure) === true;
  const store = memberConfig({ ...values, 'peer-auto-tls': hasPeerTls });
  if (requireFlag(values, 'in-memory') && store.peers.listenUrls.length > 0) {
    // After a restart, the member would have lost its Raft votes.
    throw new UsageError(
      '--in-memory cannot be used with --listen-peer-urls: a cluster member must persist its Raft log',
    );
  }
  return {
    bindAddress: requireFlag(values, 'bind-address'),
    advertiseAddress: advertiseAddress(values),
    clusterAddress: values['cluster-address'],
    port: requireFlag(values, 'secure-port'),
    shutdownDelayMs: requireFlag(values, 'shutdown-delay-duration'),
    dataDir,
    inMemory: requireFlag(values, 'in-memory'),
    kubeconfigPath: values.kubeconfig ?? (dataDir && join(dataDir, 'kubeconfig')),
    isKubeconfigExplicit: values.kubeconfig !== undefined,
    storageLayout: requireFlag(values, 'storage-layout'),
    serviceIpRanges: requireFlag(values, 'service-cluster-ip-range'),
    nodePortRange: requireFlag(values, 'service-node-port-range'),
    clientCaFile: values['client-ca-file'],
    tlsSans: tlsSans(values),
    servingFiles: servingFiles(values),
    certDirFiles: certDirFiles(values['cert-dir']),
    tokenFile: values['token-auth-file'],
    authorization: authorizationConfig(values),
    anonymous: anonymousMode(values['anonymous-auth'], values['authorization-mode'] ?? []),
    authentication: authenticationConfig(values),
    accountTokens: accountTokenConfig(values),
    frontProxy: frontProxyConfig(values),
    bootstrapTokens: requireFlag(values, 'enable-bootstrap-token-auth'),
    encryption: {
      path: values['encryption-provider-config'],
      automaticReload: requireFlag(values, 'encryption-provider-config-automatic-reload'),
    },
    audit: auditConfig(values),
    ...requestLimits(values),
    admissionPlugins: admissionConfig(values),
    webhookServiceUrls: parseServiceUrls(values['webhook-service-url']),
    kubelet: kubeletConfig(values),
    aggregation: aggregationConfig(values),
    ...releaseConfig(values),
    allowPrivileged: requireFlag(values, 'allow-privileged'),
    controllers: requireFlag(values, 'controllers'),
    simulation: simulationConfig(values),
    testControls: testControlsConfig(values),
    keyRoot: requireFlag(values, 'etcd-prefix'),
    compactEveryMs: requireFlag(values, 'etcd-compaction-interval'),
    eventTtlMs: requireFlag(values, 'event-ttl'),
    etcd: etcdConfig(values, store),
    store,
    sharedFlags: store.peers.listenUrls.length > 0 ? sharedFlags(values) : {},
    flagValues: values,
  };
}

/** A flag whose default is computed must not differ from the same value given explicitly. */
function sharedFlags(values: Values): Config['sharedFlags'] {
  const { modes } = authorizationConfig(values);
  return describeSharedFlags({
    ...values,
    'authorization-mode': modes,
    'anonymous-auth': anonymousMode(values['anonymous-auth'], modes) === 'all',
    'api-audiences': accountTokenConfig(values).audiences,
  });
}

function releaseConfig(
  values: FlagValues<typeof flags>,
): Pick<
  Config,
  'release' | 'ignoredSettings' | 'runtimeConfig' | 'constrainedImpersonation' | 'storageMigration'
> {
  const version = requireFlag(values, 'kubernetes-version');
  const gates = values['feature-gates'] ?? [];
  const ignored = gates.filter((item) => isIgnoredGate(version, item));
  const release = releaseWithGates(
    version,
    gates.filter((item) => !ignored.includes(item)),
  );
  const runtimeConfig = values['runtime-config'] ?? [];
  return {
    release,
    ignoredSettings: ignored.map((item) => `--feature-gates=${item}`),
    runtimeConfig,
    constrainedImpersonation: release.isEnabled('ConstrainedImpersonation'),
    storageMigration: servesStorageMigration(runtimeConfig, release),
  };
}

type Values = FlagValues<typeof flags>;

function joinValue(values: Values): string | undefined {
  if (values.join === undefined) return undefined;
  if (values['etcd-servers'])
    throw new UsageError(
      "--join cannot be used with --etcd-servers: use etcdctl for etcd's members",
    );
  if (!values['listen-peer-urls']?.length)
    throw new UsageError('--join needs --listen-peer-urls or --cluster-address');
  return values.join;
}

/** As in kube-apiserver, a wildcard address means the default. */
function advertiseAddress({ 'advertise-address': address }: Values): string | undefined {
  return address === '0.0.0.0' || address === '::' ? undefined : address;
}

const requestLimits = (values: Values) => ({
  inFlight: {
    maxReadOnlyInFlight: requireFlag(values, 'max-requests-inflight'),
    maxMutatingInFlight: requireFlag(values, 'max-mutating-requests-inflight'),
  },
  isApfEnabled: requireFlag(values, 'enable-priority-and-fairness'),
  maxConnections: values['max-connections'],
  maxHttp2Streams: maxHttp2Streams(values),
  requestTimeoutMs: requireFlag(values, 'request-timeout'),
  watchTimeoutMinMs: requireFlag(values, 'min-request-timeout') * 1000,
});

const simulationConfig = (values: Values): SimulationConfig => ({
  nodeCount: requireFlag(values, 'simulated-nodes'),
  isStrict: requireFlag(values, 'simulation-strict'),
  timing: requireFlag(values, 'simulation-timing'),
  behaviorFile: values['pod-behavior-file'],
});

const testControlsConfig = (values: Values): Config['testControls'] => ({
  servesRoutes: requireFlag(values, 'enable-test-controls'),
  watchLagMs: Math.ceil(requireFlag(values, 'watch-lag')),
  rulesFile: values['test-rules-file'],
});

const accountTokenConfig = (values: Values): ServiceAccountTokenConfig => ({
  issuers: requireFlag(values, 'service-account-issuer'),
  audiences: values['api-audiences'] ?? requireFlag(values, 'service-account-issuer'),
  keyFiles: values['service-account-key-file'] ?? [],
  signingKeyFile: values['service-account-signing-key-file'],
  maxExpirationSeconds: requireFlag(values, 'service-account-max-token-expiration') / 1000,
  extendsExpiration: requireFlag(values, 'service-account-extend-token-expiration'),
  jwksUrl: values['service-account-jwks-uri'],
});

function tlsSans(values: Values): Config['tlsSans'] {
  const hosts = values['tls-san'] ?? [];
  for (const name of ['tls-cert-file', 'cert-dir'] as const)
    if (hosts.length > 0 && values[name] !== undefined)
      throw new UsageError(
        `--tls-san cannot be used with --${name}: add the names to that certificate`,
      );
  return hosts;
}

function servingFiles(values: Values): Config['servingFiles'] {
  const certificate = values['tls-cert-file'];
  const key = values['tls-private-key-file'];
  if (certificate === undefined && key === undefined) return undefined;
  if (certificate === undefined || key === undefined) {
    throw new UsageError('--tls-cert-file and --tls-private-key-file must be specified together');
  }
  return { certificate, key };
}

function certDirFiles(directory: string | undefined): Config['certDirFiles'] {
  if (directory === undefined) return undefined;
  return { certificate: join(directory, 'apiserver.crt'), key: join(directory, 'apiserver.key') };
}

const parseServiceUrls = (items: readonly string[] = []): Config['webhookServiceUrls'] =>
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
