// Builds the settings of `frontdesk etcd` from flags, environment variables or a config file, and
// validates them as etcd does.
import {
  requireFlag,
  parseArguments,
  UsageError,
  envVariableName,
  type FlagValues,
  type Parsed,
} from '../../runtime/options/flag-parser.ts';
import { checkTls, memberConfig, type MemberConfig } from '../../cluster/flags/member-config.ts';
import {
  envPrefix,
  normalizeArgs,
  etcdVariables,
  unknownVariables,
  readConfigFileArgs,
  type Environment,
} from './arguments.ts';
import { supportedFlags } from './flags.ts';
import { isIgnoredFlag, unsupportedFlags } from './unsupported-flags.ts';
import { withTlsLimits } from './tls-flags.ts';
import type { MemberOptions, EtcdApiOptions } from '../../store/index.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'panic' | 'fatal';

export interface EtcdSettings {
  readonly dataDir: string;
  readonly member: MemberConfig;
  readonly store: Partial<MemberOptions>;
  readonly api: Partial<EtcdApiOptions>;
  /** URLs that serve everything except gRPC. If empty, the client URLs serve both. */
  readonly httpUrls: readonly string[];
  readonly log: LogSettings;
  /** Warnings to log at startup, such as unknown variables and ignored flags. */
  readonly warnings: readonly Warning[];
}

export interface LogSettings {
  readonly level: LogLevel;
  /** `stderr`, `stdout` or file paths. */
  readonly outputs: readonly string[];
  readonly format: 'json' | 'console';
}

export interface Warning {
  readonly message: string;
  readonly fields: Readonly<Record<string, string>>;
}

/** A flag that cannot be parsed. etcd exits with 2 for these, and with 1 for conflicting values. */
export class FlagError extends UsageError {}

type Values = FlagValues<typeof supportedFlags>;

export const allFlags = { ...supportedFlags, ...unsupportedFlags };

/** Returns true if a variable sets a flag. Others, such as ETCD_VERSION, change nothing. */
export function hasFlagVariables(env: Environment): boolean {
  const variables = etcdVariables(env);
  return Object.keys(allFlags).some((name) => variableOf(name) in variables);
}

/** Returns undefined for --version. Throws FlagError or UsageError. */
export function readSettings(argv: readonly string[], env: Environment): EtcdSettings | undefined {
  const variables = etcdVariables(env);
  const words = normalizeArgs(argv);
  const values = parse(words, variables);
  if (values['version'] === true) return undefined;
  const path = values['config-file'];
  if (path === undefined) {
    const isSet = (name: string): boolean =>
      variables[variableOf(name)] !== undefined || hasFlag(words, name);
    return buildSettings(values, isSet, collectWarnings(env, variables, words));
  }
  const file = readConfigFileArgs(path, { isKnown, isDuration });
  const unknown = file.unknown.map((key) => warning('unrecognized key in the file', { key, path }));
  return buildSettings(parse(file.args, {}), (name) => hasFlag(file.args, name), [
    ...unknown,
    ...ignoredFlagWarnings(file.args),
  ]);
}

const variableOf = (name: string): string => envVariableName(name, envPrefix);
const hasFlag = (words: readonly string[], name: string): boolean =>
  words.some((word) => word === `--${name}` || word.startsWith(`--${name}=`));
const isKnown = (name: string): boolean => Object.hasOwn(allFlags, name);
const isDuration = (name: string): boolean =>
  Object.entries(allFlags).some(
    ([flagName, { value }]) => flagName === name && value === 'DURATION',
  );

function parse(words: readonly string[], variables: Environment): Values {
  let parsed: Parsed<typeof allFlags>;
  try {
    parsed = parseArguments(allFlags, words, variables, envPrefix);
  } catch (error) {
    throw error instanceof UsageError ? new FlagError(error.message) : error;
  }
  const [word] = parsed.positionals;
  // A stray positional argument is not a FlagError, so that the exit code is 1.
  if (word !== undefined) throw new UsageError(`${JSON.stringify(word)} is not a valid flag`);
  return parsed.flags;
}

function collectWarnings(
  env: Environment,
  variables: Environment,
  words: readonly string[],
): Warning[] {
  const shadowed = Object.keys(allFlags).filter(
    (name) => variables[variableOf(name)] !== undefined && hasFlag(words, name),
  );
  return [
    ...unknownVariables(env, Object.keys(allFlags)).map((name) =>
      warning('unrecognized environment variable', {
        'environment-variable': `${name}=${env[name] ?? ''}`,
      }),
    ),
    ...shadowed.map((name) =>
      warning('environment variable is shadowed by its flag', {
        'environment-variable': variableOf(name),
      }),
    ),
    ...ignoredFlagWarnings(words),
    ...Object.keys(variables)
      .map((name) => name.slice(envPrefix.length).toLowerCase().replaceAll('_', '-'))
      .filter((name) => isIgnoredFlag(name) && !hasFlag(words, name))
      .map((flag) => warning('flag is accepted and not used', { flag })),
  ];
}

const ignoredFlagWarnings = (words: readonly string[]): Warning[] =>
  Object.keys(unsupportedFlags)
    .filter((name) => isIgnoredFlag(name) && hasFlag(words, name))
    .map((flag) => warning('flag is accepted and not used', { flag }));

const warning = (message: string, fields: Warning['fields']): Warning => ({ message, fields });

function buildSettings(
  values: Values,
  isSet: (name: string) => boolean,
  warnings: readonly Warning[],
): EtcdSettings {
  const name = requireFlag(values, 'name');
  if (isSet('listen-client-urls') && !isSet('advertise-client-urls')) {
    throw new UsageError(
      '--advertise-client-urls is required when --listen-client-urls is set explicitly',
    );
  }
  const member = withTlsLimits(memberConfig(values), values);
  const httpUrls = values['listen-client-http-urls'] ?? [];
  checkTls('client', httpUrls, member.clients.tls);
  const duplicateUrl = member.clients.listenUrls.find((url) => httpUrls.includes(url));
  if (duplicateUrl !== undefined)
    throw new UsageError(
      `cannot bind both --listen-client-urls and --listen-client-http-urls on the same url ${duplicateUrl}`,
    );
  return {
    dataDir: values['data-dir'] ?? `${name}.etcd`,
    member,
    store: {
      strictReconfigCheck: requireFlag(values, 'strict-reconfig-check'),
      initialTickAdvance: requireFlag(values, 'initial-election-tick-advance'),
      waitsForDisk: !requireFlag(values, 'unsafe-no-fsync'),
      forceNewCluster: requireFlag(values, 'force-new-cluster'),
      authToken: requireFlag(values, 'auth-token'),
      bcryptCost: requireFlag(values, 'bcrypt-cost'),
      authTokenTtlMs: requireFlag(values, 'auth-token-ttl') * 1000,
    },
    api: {
      watchProgressIntervalMs: requireFlag(values, 'watch-progress-notify-interval'),
      maxConcurrentStreams: requireFlag(values, 'max-concurrent-streams'),
      hasGateway: requireFlag(values, 'enable-grpc-gateway'),
      hostWhitelist: requireFlag(values, 'host-whitelist'),
    },
    httpUrls,
    log: {
      level: requireFlag(values, 'log-level'),
      outputs: requireFlag(values, 'log-outputs').map((output) =>
        output === 'default' ? 'stderr' : output,
      ),
      format: requireFlag(values, 'log-format'),
    },
    warnings,
  };
}
