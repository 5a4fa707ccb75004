// Validates the options of `frontdesk try`, for both the library and the command line, and turns
// them into `TrySettings`. For example, `timeout: '1m'` becomes `timeoutMs: 60000`, and `values` is
// rejected unless `path` is a chart.
import { existsSync } from 'node:fs';
import { defaultRelease, type GateSettings } from '../../../apiserver/releases/release.ts';
import { featureGates, releaseWithGates } from '../../../cluster/flags/feature-gates.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { formatOptionValue } from '../../../runtime/options/option-validation.ts';
import { parseOptions, parseOptionValue, type OptionNamer } from '../../option-table.ts';
import { requireSourceDirectories } from '../../repository/downloads/download-options.ts';
import { formatOf, isUrl } from '../../repository/model/project-format.ts';
import { KnownSecrets } from '../../repository/secrets/known-secrets.ts';
import { ignorableNames } from '../rules/all-rules.ts';
import { parseIgnorePattern, type IgnorePattern } from '../rules/shared/ignore-pattern.ts';
import type { Reading } from '../../repository/files/readings.ts';
import type { TryOptions, TryPhase } from '../types.ts';
import { parseApi, type Api } from '../../repository/helm/api-versions.ts';
import { allPhases, defaultPhases, tryOptionTable } from './option-table.ts';
import { requireLocalProject } from './sources.ts';
import type { UrlPrefix } from '../../repository/downloads/url-prefix.ts';
import { isStandardInput, listOf, valuesFilesOf } from './values-files.ts';

/** The settings that a run over a repository adds to the options of a case. */
export interface CaseSettings {
  /** The value of --base. */
  readonly base?: string | undefined;
  /** Whether no release is left out despite `changedFrom`, as after a change to a file of `-f`. */
  readonly installsAllReleases?: boolean;
  /** With --only-changed, the path of the project's version to compare with. */
  readonly changedFrom?: string | undefined;
}

/** The options of a run, validated and with their defaults. */
export interface TrySettings extends TryOptions, CaseSettings {
  /** The value of `-f`, in which commas separate the paths. */
  readonly filename: string | undefined;
  readonly command: readonly string[];
  /**
   * Whether Pods start at once, and the command runs in real time and may share the terminal.
   * Otherwise Pods take a realistic time to start, which is skipped while a program waits for it.
   */
  readonly runsInRealTime: boolean;
  /** All trials of a run share it. */
  readonly secrets: KnownSecrets;
  /** All trials add the names of the charts that were rendered without the remote parts of their schema. */
  readonly partialSchemas: Set<string>;
  readonly phases: readonly TryPhase[];
  /** The phases as the user has given them. */
  readonly namedPhases: readonly TryPhase[] | undefined;
  /** Whether the old version is only set-up, as it is with --base for a Flux or Argo CD project. */
  readonly assumesBaseWorks?: boolean;
  /** Set while the old version is loaded. A mistake that its tool accepts must not fail its fix. */
  readonly isOldVersion?: boolean;
  /** The directories of --source, by `NAMESPACE/NAME`. */
  readonly localSources: ReadonlyMap<string, string>;
  readonly onRead?: ((reading: Reading) => void) | undefined;
  /**
   * If set, the user's command may share the terminal. Its output goes to stdout (1) or stderr (2).
   */
  readonly terminal?: 1 | 2;
  /**
   * With `terminal`, receives each line of the command's output, which is piped for that purpose.
   */
  readonly onTerminalLine?: ((line: string) => void) | undefined;
  /** The values files of `upgradeFrom`, if they are not those of `values`. */
  readonly oldValues?: readonly string[];
  /** Whether the new version is also installed without `upgradeFrom`, in another cluster. */
  readonly checksFreshInstallation?: boolean;
  /** Whether a delivery that fails in the old version is no error, because the change may repair it. */
  readonly toleratesOldFailures: boolean;

  /** The HelmReleases that are not installed, as `describeObject` names them. */
  readonly leftOutReleases?: ReadonlySet<string>;
  /** The parsed values of `featureGates`. */
  readonly gates: GateSettings;
  /** The parsed values of `ignore`. */
  readonly patterns: readonly IgnorePattern[];
  /** The parsed values of `apiVersions`. */
  readonly apis: readonly Api[];
  /** The parsed values of `downloadFrom`. */
  readonly downloadPrefixes: readonly UrlPrefix[];
  /** When the run began, in Unix time. A range that another case has resolved since then is reused. */
  readonly startedAtMs: number;
  readonly timeoutMs: number;
  readonly simulatedNodes: number;
  /** Receives each line of progress. */
  readonly log: (line: string) => void;
}

/** @throws UsageError for an unknown, invalid or conflicting option. */
export function resolveOptions(options: TryOptions, nameOf: OptionNamer): TrySettings {
  rejectNonObject(options);
  const parsed = parseOptions(tryOptionTable, options, nameOf);
  const { command = [], ignore = [] } = options;
  const filename = listOf(options.filename).join(',') || undefined;
  const hasPath = (options.path ?? options.kustomize) !== undefined;
  if (!hasPath && filename === undefined && command.length === 0)
    throw new UsageError(
      `nothing to try: give ${nameOf('path')}, ${nameOf('filename')} or ${nameOf('command')}`,
    );
  const hasPhases = hasPath || (options.before ?? options.phases) !== undefined;
  const wantsDefaultPhases = hasPhases && options.phases === undefined;
  const phases = choosePhases(options, wantsDefaultPhases ? 'default' : parsed.phases, nameOf);
  rejectInvalidCombinations(options, phases, nameOf);
  const parseIgnore = (text: string): IgnorePattern => parseIgnorePattern(text, ignorableNames);
  requireSourceDirectories(parsed.source, nameOf);
  const secrets = new KnownSecrets();
  return {
    ...options,
    secrets,
    partialSchemas: new Set(),
    filename,
    command,
    runsInRealTime: command.length > 0 && !hasPhases,
    phases,
    namedPhases: options.phases,
    localSources: new Map(parsed.source.map(({ name, directory }) => [name, directory])),
    patterns: ignore.map((text) => parseOptionValue('ignore', text, parseIgnore, nameOf)),
    apis: listOf(options.apiVersions)
      .flatMap((list) => list.split(','))
      .map((text) => parseOptionValue('apiVersions', text, parseApi, nameOf)),
    downloadPrefixes: parsed.downloadFrom,
    startedAtMs: systemClock.now(),
    gates: parseGates(options.featureGates, parsed.kubernetesVersion, nameOf),
    toleratesOldFailures: options.onlyNewFindings === true,
    timeoutMs: parsed.timeout,
    simulatedNodes: parsed.simulatedNodes,
    kubernetesVersion: parsed.kubernetesVersion,
    log: (line) => options.onProgress?.(secrets.redact(line)),
  };
}

/** With --base, the caller has asked about a change, and so about each chart that it concerns. */
export const asksForCharts = ({ download, downloadPrefixes, base }: TrySettings): boolean =>
  download === true || downloadPrefixes.length > 0 || base !== undefined;

/** A project must not make the server connect to a URL. A user's command may serve its own webhook. */
export const skipsWebhooks = ({ command }: TrySettings): boolean => command.length === 0;

/** @throws UsageError for a gate that the release lacks, or a value that frontdesk does not support. */
export function parseGates(
  texts: TryOptions['featureGates'],
  release: string | undefined,
  nameOf: OptionNamer,
): GateSettings {
  const items = listOf(texts).flatMap((text) =>
    parseOptionValue('featureGates', text, featureGates, nameOf),
  );
  return releaseWithGates(release ?? defaultRelease.name, items).gates;
}

/** `usualOption` is the one to name in the error. The caller may know of another old version. */
export function requireOldVersion(
  { onlyNewFindings, upgradeFrom, before }: TryOptions,
  nameOf: OptionNamer,
  usualOption: string,
): void {
  if (onlyNewFindings !== true || (upgradeFrom ?? before) !== undefined) return;
  throw new UsageError(
    `${nameOf('onlyNewFindings')} needs an old version, such as that of ${nameOf(usualOption)}`,
    'onlyNewFindings',
  );
}

function rejectNonObject(options: unknown): void {
  if (typeof options !== 'object' || options === null)
    throw new UsageError(`tryInstall expects an options object, not ${formatOptionValue(options)}`);
}

/** Returns `install` and the wanted phases, in their order. `default` leaves out those that cannot run. */
function choosePhases(
  { command = [], before }: TryOptions,
  wanted: readonly TryPhase[] | 'default',
  nameOf: OptionNamer,
): TryPhase[] {
  // Only the user knows how to upgrade or remove what a command has installed. With `before`, which
  // installs the old version, the command itself is the upgrade.
  const impossible: TryPhase[] = [];
  if (command.length > 0) impossible.push('uninstall');
  if (command.length > 0 && before === undefined) impossible.push('upgrade');
  if (wanted === 'default') return defaultPhases.filter((name) => !impossible.includes(name));
  const refused = wanted.find((name) => impossible.includes(name));
  if (refused !== undefined) {
    const reason = refused === 'upgrade' ? `needs ${nameOf('before')}` : 'cannot run';
    throw new UsageError(`the phase ${refused} ${reason} with ${nameOf('command')}`, 'phases');
  }
  const implied: TryPhase[] = needsUpgrade(wanted) ? ['install', 'upgrade'] : ['install'];
  return allPhases.filter((name) => implied.includes(name) || wanted.includes(name));
}

export const needsUpgrade = (phases: readonly TryPhase[]): boolean =>
  phases.includes('upgrade') || phases.includes('rollback');

type OptionName = keyof TryOptions;

const exclusiveOptions: readonly (readonly OptionName[])[] = [
  ['path', 'kustomize', 'command'],
  ['upgradeFrom', 'before'],
];
const upgradeOptions: readonly OptionName[] = [
  'upgradeFrom',
  'upgradeValues',
  'upgradeSet',
  'upgradeSetString',
  'before',
];
export const chartOptions: readonly OptionName[] = [
  'values',
  'set',
  'setString',
  'releaseName',
  'upgradeValues',
  'upgradeSet',
  'upgradeSetString',
];

/** Rejects the options that would have no effect, and paths that do not exist. */
function rejectInvalidCombinations(
  options: TryOptions,
  phases: readonly TryPhase[],
  nameOf: OptionNamer,
): void {
  const isGiven = (name: OptionName): boolean => [options[name] ?? []].flat().length > 0;
  const rejectIfGiven = (names: readonly OptionName[], problem: string): void => {
    const name = names.find(isGiven);
    if (name !== undefined) throw new UsageError(`${nameOf(name)} ${problem}`, name);
  };
  for (const names of exclusiveOptions) {
    const [first, ...others] = names.filter(isGiven);
    if (first !== undefined) rejectIfGiven(others, `cannot be combined with ${nameOf(first)}`);
  }
  const { upgradeFrom } = options;
  const path = options.path ?? options.kustomize;
  const downloadOptions: OptionName[] = options.download ? ['download'] : ['downloadFrom'];
  if (path === undefined)
    rejectIfGiven(['upgradeFrom', 'source', ...downloadOptions], `needs ${nameOf('path')}`);
  if (!phases.includes('upgrade')) rejectIfGiven(upgradeOptions, 'needs the phase upgrade');
  for (const project of [path, upgradeFrom])
    if (project !== undefined) requireLocalProject(project);

  const isChart = options.path !== undefined && formatOf(options.path) === 'chart';
  if (!isChart) rejectIfGiven(chartOptions, `needs a chart as ${nameOf('path')}`);
  if (!isChart && phases.includes('rollback'))
    throw new UsageError(`the phase rollback needs a chart as ${nameOf('path')}`, 'phases');
  const isOldVersionChart = upgradeFrom !== undefined && formatOf(upgradeFrom) === 'chart';
  if (isChart !== isOldVersionChart)
    rejectIfGiven(['upgradeFrom'], `must be a chart if ${nameOf('path')} is one, and only then`);
  rejectInvalidHelmValues(options, nameOf);
}

/** Returns `a.b` and `c` for `a.b=1,c=2`. */
const keysOf = (assignments: TryOptions['set']): string[] =>
  listOf(assignments).flatMap((list) => list.match(/(?<=^|,)[^,=]+(?==)/g) ?? []);

function rejectInvalidHelmValues(options: TryOptions, nameOf: OptionNamer): void {
  const files = valuesFilesOf(options.values, options.upgradeValues);
  const missing = files.find((file) => !isUrl(file) && !isStandardInput(file) && !existsSync(file));
  if (missing !== undefined) throw new UsageError(`${missing} does not exist`);
  const manifests = listOf(options.filename).flatMap((list) => list.split(','));
  if (files.some(isStandardInput) && manifests.some(isStandardInput))
    throw new UsageError('standard input can hold either manifests or values, but not both');
  // Helm applies --set-string after --set, in whatever order they are given.
  const overridden = keysOf(options.upgradeSet).find((it) =>
    keysOf(options.setString).includes(it),
  );
  if (overridden !== undefined)
    throw new UsageError(
      `${nameOf('upgradeSet')} cannot change ${overridden}, which ${nameOf('setString')} sets; use ${nameOf('upgradeSetString')}`,
      'upgradeSet',
    );
}
