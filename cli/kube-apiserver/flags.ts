// The flags of `frontdesk kube-apiserver`. The implemented ones are shared with `serve`, and
// unsupported-flags.ts has the rest.
import {
  buildProcessConfig,
  flags,
  UsageError,
  type Config,
  type ProcessConfig,
} from '../../cluster/flags/config.ts';
import {
  parseArguments,
  valuesOf,
  type Flag,
  type FlagTable,
} from '../../runtime/options/flag-parser.ts';
import { admissionPlugins, boolean, list } from '../../cluster/flags/parser/value-parsers.ts';
import { processFlags } from '../../cluster/flags/process-flags.ts';
import { clusterFlags, etcdApiFlags, storeFlags } from '../../cluster/flags/store-flags.ts';
import { unsupportedFlags, warnedFlags } from './unsupported-flags.ts';
import { parseRelease } from '../../apiserver/releases/release.ts';
import { kubernetesVersionFlag } from '../../cluster/flags/runtime-config.ts';

/**
 * Flags of `serve` that kube-apiserver lacks: store, data directory, console and webhook routing.
 */
const frontdeskOnlyFlags = new Set([
  ...Object.keys({ ...storeFlags, ...clusterFlags, ...etcdApiFlags, ...processFlags }),
  ...['data-dir', 'in-memory', 'kubeconfig', 'storage-layout', 'max-connections'],
  'webhook-service-url',
  'tls-san',
]);

/** As in kube-apiserver, a bare boolean flag means true and does not consume the next argument. */
const asSwitch = (flag: Flag<unknown>): Flag<unknown> =>
  flag.value === 'BOOL' ? { ...flag, value: '' } : flag;

const sharedFlags: FlagTable = Object.fromEntries(
  Object.entries<Flag<unknown>>(flags)
    .filter(([name]) => !frontdeskOnlyFlags.has(name))
    .map(([name, flag]) => [name, asSwitch(flag)]),
);

/**
 * The controllers that run inside kube-apiserver. The others belong to kube-controller-manager, and
 * test suites do not expect the objects that they create.
 */
const defaultControllers = 'compactor,event-cleaner,flowschema-status-controller';

const highestInFlightLimit = 100_000;

/** `resolveInFlightLimits` gives 0 its meaning. */
const allowingZero = (flag: Flag<number>): Flag<number> => ({
  ...flag,
  parse: (text) => (text === '0' ? 0 : flag.parse(text)),
});

/** As in kube-apiserver, APF adds the two limits, so 0 means no limit only without APF. */
function resolveInFlightLimits({ inFlight, isApfEnabled }: Config): Config['inFlight'] {
  const { maxReadOnlyInFlight, maxMutatingInFlight } = inFlight;
  if (!isApfEnabled)
    return {
      maxReadOnlyInFlight: maxReadOnlyInFlight || highestInFlightLimit,
      maxMutatingInFlight: maxMutatingInFlight || highestInFlightLimit,
    };
  if (maxReadOnlyInFlight + maxMutatingInFlight === 0)
    throw new UsageError(
      '--max-requests-inflight and --max-mutating-requests-inflight must add up to something positive',
    );
  return inFlight;
}

/** In kube-apiserver, an empty string is the default of these flags and of each that names a file. */
const emptyByDefault =
  /^(?:advertise-address|audit-log-path|emulated-version|tls-min-version|service-account-jwks-uri|oidc-(?:issuer-url|client-id))$/;

/** Makes an empty value of those flags mean that the flag is not set. */
const unsetIfEmpty = (table: FlagTable): FlagTable =>
  Object.fromEntries(
    Object.entries(table).map(([name, flag]) => {
      if (flag.value !== 'FILE' && !emptyByDefault.test(name)) return [name, flag];
      const parse = (text: string): unknown => (text === '' ? undefined : flag.parse(text));
      return [name, { ...flag, parse }];
    }),
  );

/** These plugins no longer exist, but suites for older Kubernetes releases still disable them. */
const removedPlugins = ['PersistentVolumeLabel', 'PodSecurityPolicy', 'SecurityContextDeny'];

const disabledPluginsFlag: Flag<readonly string[]> = {
  ...flags['disable-admission-plugins'],
  parse: (text) =>
    admissionPlugins(
      list(text)
        .filter((name) => !removedPlugins.includes(name))
        .join(),
    ),
};

const garbageCollectorFlag: Flag<boolean> = {
  value: '',
  default: 'true',
  help: "Add the garbage collector's finalizers to a deleted object, as its propagation policy requires. Set it to false only if no garbage collector runs.",
  parse: boolean,
};

export const kubeApiserverFlags: FlagTable = unsetIfEmpty({
  ...unsupportedFlags,
  ...sharedFlags,
  'max-requests-inflight': allowingZero(flags['max-requests-inflight']),
  'max-mutating-requests-inflight': allowingZero(flags['max-mutating-requests-inflight']),
  'disable-admission-plugins': disabledPluginsFlag,
  'enable-garbage-collector': garbageCollectorFlag,
  'emulated-version': {
    ...kubernetesVersionFlag,
    default: undefined,
    help: 'The same as --kubernetes-version, as RELEASE or kube=RELEASE.',
    parse: (text) => parseRelease(text.replace(/^kube=/, '')),
  },
  'allow-privileged': { ...asSwitch(flags['allow-privileged']), default: 'false' },
  controllers: { ...flags.controllers, default: defaultControllers },
  'tracing-config-file': processFlags['tracing-config-file'],
});

/** The only variables that are read, so that an unchanged test suite gets nodes, faults and a release. */
const testVariables =
  /^FRONTDESK_(?:SIMULAT|POD_BEHAVIOR_|WATCH_LAG|TEST_RULES_|ENABLE_TEST_|KUBERNETES_VERSION$)/;

/** Throws a UsageError, with kube-apiserver's message where that is short. */
export function readConfig(
  argv: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Config & ProcessConfig {
  const variables = Object.entries(env).filter(([name]) => testVariables.test(name));
  const parse = (table: FlagTable) => parseArguments(table, argv, Object.fromEntries(variables));
  const parsed = parse(kubeApiserverFlags);
  // Workloads on simulated nodes also need the garbage collector, ServiceAccounts and so on. The
  // arguments are then parsed again, with `*` as the default of --controllers.
  const { flags: provided, positionals } =
    parsed.flags['simulated-nodes'] === 0
      ? parsed
      : parse({ ...kubeApiserverFlags, controllers: flags.controllers });
  if (positionals.length > 0)
    throw new UsageError(
      `"kube-apiserver" does not take any arguments, got ${JSON.stringify(positionals)}`,
    );
  const defaultValues = valuesOf(flags, new Map(defaults));
  const emulated = provided['emulated-version'];
  const release = typeof emulated === 'string' ? { 'kubernetes-version': emulated } : {};
  const config = buildProcessConfig({ ...defaultValues, ...provided, ...release });
  if (config.etcd === undefined) throw new UsageError('--etcd-servers must be specified');
  const ignoredFlags = Object.keys(warnedFlags).filter((name) => provided[name] !== undefined);
  return {
    ...config,
    inFlight: resolveInFlightLimits(config),
    ignoredSettings: [...config.ignoredSettings, ...ignoredFlags.map((name) => `--${name}`)],
    ignoresPropagationPolicy: provided['enable-garbage-collector'] === false,
  };
}

/** The defaults of `serve` without --data-dir, so that files are written only where a flag says. */
const defaults = Object.entries(flags).flatMap(([name, flag]): [string, string][] =>
  flag.default === undefined || name === 'data-dir' ? [] : [[name, flag.default]],
);
