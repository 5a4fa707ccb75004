// Validates the options of test-controller and fills in their defaults, for both the library and
// the command line. Each value is first turned into the text of its flag, so that `timeout: 5000`
// and `--timeout 5s` go through the same parser. types.ts documents the options.
import type { ExecRule } from '../../../apiserver/apimachinery/test-control-types.js';
import { parseRelease } from '../../../apiserver/releases/release.js';
import {
  boolean,
  durationIn,
  integerIn,
  list,
  nonEmpty,
  oneOf,
} from '../../../cluster/flags/parser/value-parsers.js';
import { releaseFromEnvironment } from '../../../cluster/flags/runtime-config.js';
import { errorMessage } from '../../../runtime/error-message.js';
import { UsageError } from '../../../runtime/flag-parser.js';
import {
  aFunction,
  aSignal,
  aString,
  checkOptionTypes,
  oneOfTypes,
  stringOrStrings,
  strings,
  type OptionType,
} from '../../../runtime/option-validation.js';
import { dayMs } from '../../../runtime/time-units.js';
import type { OptionNamer } from '../../option-table.js';
import { parseAcceptRules, type AcceptRule } from '../model/acceptance.js';
import {
  allFaultTypes,
  defaultFaultTypes,
  faultTypes,
  type FaultType,
} from '../model/fault-types.js';
import { parseExecRule, parseIgnoreRule } from '../model/rule-flags.js';
import type { IgnoreRule } from '../model/scenario.js';
import type { TestControllerOptions } from '../model/types.js';

export type OptionName = keyof TestControllerOptions;

/** The options with their defaults and parsed values. See `TestControllerOptions`. */
export interface ResolvedOptions {
  readonly nameOf: OptionNamer;
  readonly command: readonly string[];
  /** Comma-separated paths. */
  readonly filename: string | undefined;
  /** Comma-separated paths. */
  readonly sample: string | undefined;
  readonly kustomize: string | undefined;
  /** A string selects one of several Deployments. */
  readonly asPod: boolean | string;
  /** Each is `VOLUME=DIRECTORY`. */
  readonly fillVolume: readonly string[];
  readonly webhooks: boolean;
  readonly scenario: string | undefined;
  readonly namespace: string;
  readonly serviceAccount: { namespace: string | undefined; name: string } | undefined;
  /**
   * Undefined if the user has named none. The sets `default` and `all` are replaced by their
   * faults.
   */
  readonly faults: readonly FaultType[] | undefined;
  readonly upgradeFrom: string | undefined;
  readonly replay: string | undefined;
  readonly accept: readonly AcceptRule[];
  readonly ignore: readonly IgnoreRule[];
  readonly exec: readonly ExecRule[];
  readonly optionalPermission: readonly string[];
  readonly failOnWarning: boolean;
  readonly failOnNote: boolean;
  readonly parallel: number | undefined;
  readonly timeBudgetMs: number | undefined;
  readonly timeoutMs: number | undefined;
  readonly quietPeriodMs: number;
  readonly kubernetesVersion: string | undefined;
  readonly simulatedNodes: number;
  readonly podBehaviorFile: string | undefined;
}

// Each of these also accepts the text of its flag, such as the value of an environment variable.
const aSwitch = oneOfTypes('true or false', 'boolean', 'string');
const aCount = oneOfTypes('a number', 'number', 'string');
const aDuration = oneOfTypes('a duration or milliseconds', 'string', 'number');

const optionTypes: Readonly<Record<OptionName, OptionType>> = {
  command: strings,
  filename: stringOrStrings,
  kustomize: aString,
  asPod: aSwitch,
  fillVolume: stringOrStrings,
  webhooks: aSwitch,
  sample: stringOrStrings,
  scenario: aString,
  namespace: aString,
  serviceAccount: aString,
  faults: stringOrStrings,
  upgradeFrom: aString,
  replay: aString,
  accept: stringOrStrings,
  ignore: stringOrStrings,
  exec: stringOrStrings,
  optionalPermission: stringOrStrings,
  failOnWarning: aSwitch,
  failOnNote: aSwitch,
  parallel: aCount,
  timeBudget: aDuration,
  timeout: aDuration,
  quietPeriod: aDuration,
  kubernetesVersion: aString,
  simulatedNodes: aCount,
  podBehaviorFile: aString,
  onProgress: aFunction,
  signal: aSignal,
};

/** Whether the flag works without a value, as `--as-pod` does. It then takes one only after `=`. */
export const isSwitch = (option: OptionName): boolean => optionTypes[option] === aSwitch;

/** The options that have a flag. The cast is safe because `optionTypes` has no other keys. */
export const flagOptions = (Object.keys(optionTypes) as OptionName[]).filter(
  (option) => !['command', 'onProgress', 'signal'].includes(option),
);

/** Returns the values of an option as they would follow its flag, one for each repetition. */
export function textsOf(options: TestControllerOptions, option: OptionName): string[] {
  const values: unknown[] = [options[option] ?? []].flat();
  const isMilliseconds = (value: unknown): boolean =>
    typeof value === 'number' && optionTypes[option] === aDuration;
  return values.map((value) => `${String(value)}${isMilliseconds(value) ? 'ms' : ''}`);
}

type Parser<T> = (text: string) => T;

/** @throws UsageError for an unknown or invalid option. */
export function resolveOptions(
  options: TestControllerOptions,
  nameOf: OptionNamer,
): ResolvedOptions {
  checkOptionTypes(options, optionTypes);
  const parseEach = <T>(option: OptionName, parser: Parser<T>): T[] =>
    textsOf(options, option).map((text) => {
      try {
        return parser(text);
      } catch (error) {
        const problem = `invalid value ${JSON.stringify(text)} for ${nameOf(option)}`;
        throw new UsageError(`${problem}: ${errorMessage(error)}`, option);
      }
    });
  const parseOne = <T>(option: OptionName, parser: Parser<T>): T | undefined =>
    parseEach(option, parser)[0];
  const parsePaths = (option: OptionName): string | undefined =>
    parseEach(option, nonEmpty).join(',') || undefined;
  const faults = parseEach('faults', parseFaultTypes).flat();
  return {
    nameOf,
    command: options.command,
    filename: parsePaths('filename'),
    sample: parsePaths('sample'),
    kustomize: parseOne('kustomize', nonEmpty),
    asPod: parseOne('asPod', parsePodSelection) ?? false,
    fillVolume: parseEach('fillVolume', nonEmpty),
    webhooks: parseOne('webhooks', boolean) ?? false,
    scenario: parseOne('scenario', nonEmpty),
    namespace: parseOne('namespace', nonEmpty) ?? 'default',
    serviceAccount: parseOne('serviceAccount', parseServiceAccount),
    faults: faults.length === 0 ? undefined : faults,
    upgradeFrom: parseOne('upgradeFrom', nonEmpty),
    replay: parseOne('replay', nonEmpty),
    accept: parseEach('accept', parseAcceptRules).flat(),
    ignore: parseEach('ignore', (text) => list(text).map(parseIgnoreRule)).flat(),
    exec: parseEach('exec', parseExecRule),
    optionalPermission: parseEach('optionalPermission', parsePermissions).flat(),
    failOnWarning: parseOne('failOnWarning', boolean) ?? false,
    failOnNote: parseOne('failOnNote', boolean) ?? false,
    parallel: parseOne('parallel', integerIn(1, 64)),
    timeBudgetMs: parseOne('timeBudget', durationIn(1, dayMs)),
    timeoutMs: parseOne('timeout', durationIn(100, dayMs)),
    quietPeriodMs: parseOne('quietPeriod', durationIn(100, 3600_000)) ?? 3000,
    kubernetesVersion:
      parseOne('kubernetesVersion', parseRelease) ?? releaseFromEnvironment(process.env),
    simulatedNodes: parseOne('simulatedNodes', integerIn(1, 5000)) ?? 3,
    podBehaviorFile: parseOne('podBehaviorFile', nonEmpty),
  };
}

const parsePodSelection = (text: string): boolean | string =>
  text === 'true' || text === 'false' ? boolean(text) : nonEmpty(text);

function parseFaultTypes(text: string): readonly FaultType[] {
  const names = list(text).map(oneOf(...faultTypes, 'default', 'all'));
  if (names.length === 0) throw new Error('name at least one fault');
  const sets = { default: defaultFaultTypes, all: allFaultTypes };
  return names.flatMap((name) => (name === 'default' || name === 'all' ? sets[name] : name));
}

function parsePermissions(text: string): readonly string[] {
  const permissions = list(text);
  if (permissions.length > 0 && permissions.every((it) => /^\S+ \S+$/.test(it))) return permissions;
  throw new Error('expected a verb and a resource, such as "list namespaces"');
}

/** Parses `NAME`, `NAMESPACE/NAME` or `NAMESPACE:NAME`. */
function parseServiceAccount(text: string): ResolvedOptions['serviceAccount'] {
  const [, namespace, name] = /^(?:([^/:]+)[/:])?([^/:]+)$/.exec(text) ?? [];
  if (name === undefined) throw new Error('expected NAME or NAMESPACE/NAME');
  return { namespace, name };
}
