// Builds the settings of `frontdesk etcd` from flags, environment variables or a config file, and
// validates them as etcd does.
import {
  must,
  parseArguments,
  UsageError,
  variableOf,
  type FlagValues,
} from '../../apiserver/flags/parser/parse.js';
import { checkTls, memberConfig, type MemberConfig } from '../../apiserver/flags/member-config.js';
import {
  envPrefix,
  normalWords,
  ownVariables,
  unknownVariables,
  wordsOfFile,
  type Environment,
} from './arguments.js';
import { usedFlags } from './flags.js';
import { isWithoutEffect, otherFlags } from './unsupported-flags.js';
import { withTlsLimits } from './tls-flags.js';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'panic' | 'fatal';

export interface EtcdSettings {
  readonly dataDir: string;
  readonly member: MemberConfig;
  readonly strictReconfigCheck: boolean;
  readonly initialTickAdvance: boolean;
  readonly waitsForDisk: boolean;
  readonly forceNewCluster: boolean;
  readonly api: ApiSettings;
  readonly auth: {
    readonly token: string;
    readonly bcryptCost: number;
    readonly ttlSeconds: number;
  };
  readonly log: LogSettings;
  /** Warnings to log at startup, such as unknown variables and ignored flags. */
  readonly warnings: readonly Warning[];
}

export interface ApiSettings {
  readonly watchProgressMs: number;
  readonly streamsMax: number;
  readonly hasGateway: boolean;
  readonly hostWhitelist: readonly string[];
  /** URLs that serve everything except gRPC. If empty, the client URLs serve both. */
  readonly httpUrls: readonly string[];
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

type Values = FlagValues<typeof usedFlags>;

export const allFlags = { ...usedFlags, ...otherFlags };

/** Returns undefined for --version. Throws FlagError or UsageError. */
export function readSettings(argv: readonly string[], env: Environment): EtcdSettings | undefined {
  const own = ownVariables(env);
  const words = normalWords(argv);
  const given = parse(words, own);
  if (given['version'] === true) return undefined;
  const path = given['config-file'];
  if (path === undefined) {
    const isSet = (name: string): boolean => own[variable(name)] !== undefined || isIn(words, name);
    return settingsOf(given, isSet, warningsOf(env, own, words));
  }
  const file = wordsOfFile(path, { isKnown, isDuration });
  const unknown = file.unknown.map((key) => warning('unrecognized key in the file', { key, path }));
  return settingsOf(parse(file.words, {}), (name) => isIn(file.words, name), [
    ...unknown,
    ...ineffective(file.words),
  ]);
}

const variable = (name: string): string => variableOf(name, envPrefix);
const isIn = (words: readonly string[], name: string): boolean =>
  words.some((word) => word === `--${name}` || word.startsWith(`--${name}=`));
const isKnown = (name: string): boolean => Object.hasOwn(allFlags, name);
const isDuration = (name: string): boolean =>
  Object.entries(allFlags).some(([own, { value }]) => own === name && value === 'DURATION');

function parse(words: readonly string[], own: Environment): Values {
  try {
    const { flags, words: rest } = parseArguments(allFlags, words, own, envPrefix);
    const [word] = rest;
    if (word !== undefined) throw new UsageError(`${JSON.stringify(word)} is not a valid flag`);
    // The parsed table includes every supported flag with its type.
    return flags;
  } catch (error) {
    if (error instanceof UsageError && !error.message.endsWith('is not a valid flag')) {
      throw new FlagError(error.message);
    }
    throw error;
  }
}

function warningsOf(env: Environment, own: Environment, words: readonly string[]): Warning[] {
  const shadowed = Object.keys(allFlags).filter(
    (name) => own[variable(name)] !== undefined && isIn(words, name),
  );
  return [
    ...unknownVariables(env, Object.keys(allFlags)).map((name) =>
      warning('unrecognized environment variable', {
        'environment-variable': `${name}=${env[name] ?? ''}`,
      }),
    ),
    ...shadowed.map((name) =>
      warning('environment variable is shadowed by its flag', {
        'environment-variable': variable(name),
      }),
    ),
    ...ineffective(words),
    ...Object.keys(own)
      .map((name) => name.slice(envPrefix.length).toLowerCase().replaceAll('_', '-'))
      .filter((name) => isWithoutEffect(name) && !isIn(words, name))
      .map((flag) => warning('flag is accepted and not used', { flag })),
  ];
}

const ineffective = (words: readonly string[]): Warning[] =>
  Object.keys(otherFlags)
    .filter((name) => isWithoutEffect(name) && isIn(words, name))
    .map((flag) => warning('flag is accepted and not used', { flag }));

const warning = (message: string, fields: Warning['fields']): Warning => ({ message, fields });

function settingsOf(
  values: Values,
  isSet: (name: string) => boolean,
  warnings: readonly Warning[],
): EtcdSettings {
  const name = must(values, 'name');
  if (isSet('listen-client-urls') && !isSet('advertise-client-urls')) {
    throw new UsageError(
      '--advertise-client-urls is required when --listen-client-urls is set explicitly',
    );
  }
  const member = withTlsLimits(memberConfig(values), values);
  const api = apiSettings(values);
  checkTls('client', api.httpUrls, member.clients.tls);
  const twice = member.clients.listenUrls.find((url) => api.httpUrls.includes(url));
  if (twice !== undefined)
    throw new UsageError(
      `cannot bind both --listen-client-urls and --listen-client-http-urls on the same url ${twice}`,
    );
  return {
    dataDir: values['data-dir'] ?? `${name}.etcd`,
    member,
    strictReconfigCheck: must(values, 'strict-reconfig-check'),
    initialTickAdvance: must(values, 'initial-election-tick-advance'),
    waitsForDisk: !must(values, 'unsafe-no-fsync'),
    forceNewCluster: must(values, 'force-new-cluster'),
    api,
    auth: {
      token: must(values, 'auth-token'),
      bcryptCost: must(values, 'bcrypt-cost'),
      ttlSeconds: must(values, 'auth-token-ttl'),
    },
    log: {
      level: must(values, 'log-level'),
      outputs: must(values, 'log-outputs').map((to) => (to === 'default' ? 'stderr' : to)),
      format: must(values, 'log-format'),
    },
    warnings,
  };
}

const apiSettings = (values: Values): ApiSettings => ({
  watchProgressMs: must(values, 'watch-progress-notify-interval'),
  streamsMax: must(values, 'max-concurrent-streams'),
  hasGateway: must(values, 'enable-grpc-gateway'),
  hostWhitelist: must(values, 'host-whitelist'),
  httpUrls: values['listen-client-http-urls'] ?? [],
});
