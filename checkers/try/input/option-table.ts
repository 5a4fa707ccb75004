// The options of `try`, from which its flags and the type checks of the library derive. types.ts
// and cases/types.ts document them for the library. `--help` loads this file, so options.ts
// parses the values that need the engine.
import { parseRelease } from '../../../apiserver/releases/release.ts';
import { listFlag, switchFlag, textFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import {
  durationIn,
  integerIn,
  nonEmpty,
  oneOf,
} from '../../../cluster/flags/parser/value-parsers.ts';
import { flags as serverFlags } from '../../../cluster/flags/server-flags.ts';
import {
  aFunction,
  aSignal,
  aString,
  oneOfTypes,
  stringOrStrings,
  strings,
} from '../../../runtime/options/option-validation.ts';
import { aDuration, separateValues, type OptionTable } from '../../option-table.ts';
import { downloadOptionTable } from '../../repository/downloads/download-options.ts';
import type { TryRepositoryOptions } from '../cases/types.ts';
import type { TryOptions, TryPhase } from '../types.ts';

export const allPhases: readonly TryPhase[] = [
  'install',
  'upgrade',
  'restart',
  'drain',
  'rollback',
  'uninstall',
];
export const defaultPhases = allPhases.filter((name) => name !== 'rollback');

const aBoolean = oneOfTypes('true or false', 'boolean');
const parsePhase = oneOf(...allPhases);
export const parseTimeout = durationIn(0, 3600_000);
const parseNodeCount = integerIn(1, 5000);
const splitAtCommas = (list: string): string[] => list.split(',');

const text = (value: string, help: string) => ({ type: aString, flag: textFlag(value, help) });

/** Helm reads the commas that join the repeated values. */
const repeated = (value: string, help: string) => ({
  type: stringOrStrings,
  flag: { ...textFlag(value, `${help} Repeatable.`), isRepeated: true },
});

const onOrOff = (help: string) => ({ type: aBoolean, flag: switchFlag(help) });

/** The options of one case. */
export const tryOptionTable = {
  path: { type: aString },
  command: { type: strings },
  kustomize: {
    type: aString,
    flag: { ...textFlag('DIR', 'Like PATH, for a kustomization.'), shorthand: 'k' },
  },
  filename: {
    type: stringOrStrings,
    flag: {
      ...textFlag(
        'FILE|DIR|-',
        'Manifests to apply first: a file, directory or URL, or - for standard input. Repeatable or comma-separated.',
      ),
      shorthand: 'f',
      isRepeated: true,
    },
  },
  recursive: {
    type: aBoolean,
    flag: {
      ...switchFlag('Also read the subdirectories of a directory given with -f.'),
      shorthand: 'R',
    },
  },
  namespace: {
    type: aString,
    flag: {
      ...textFlag(
        'NAME',
        'Namespace to create first, and to make the default for the manifests and the command.',
      ),
      shorthand: 'n',
      parse: (name) => (name === '' ? undefined : name),
    },
  },
  values: repeated('FILE', 'Values file of the chart, for both versions, or - for standard input.'),
  set: repeated('KEY=VALUE', 'Value of the chart, for both versions.'),
  setString: repeated('KEY=VALUE', 'Like --set, for a value that must stay a string.'),
  releaseName: text('NAME', "Name of the Helm release. Defaults to the chart's name."),
  phases: {
    type: strings,
    flag: listFlag(
      (list) => splitAtCommas(list).map(parsePhase),
      'Phases to run after install: upgrade, restart, drain, rollback and uninstall. Defaults to all but rollback with PATH, -k or --before. Repeatable.',
    ),
    parseEach: parsePhase,
  },
  upgradeFrom: text('OLD', 'Old version of PATH, to install and then upgrade.'),
  upgradeValues: repeated('FILE', 'Values file of the chart, only for the upgrade.'),
  upgradeSet: repeated('KEY=VALUE', 'Value of the chart, only for the upgrade.'),
  upgradeSetString: repeated('KEY=VALUE', 'Like --set-string, only for the upgrade.'),
  before: text(
    'COMMAND',
    'Shell command that installs the old version. The command after -- is then the upgrade.',
  ),
  failOnWarning: onOrOff(
    'Whether a warning fails the run. By default, each one does, unless it is about what you have not asked to check, such as a remote chart without --download.',
  ),
  failOnNote: onOrOff(
    'Exit with code 1 if there is a note or a warning that --ignore does not accept.',
  ),
  onlyNewFindings: onOrOff(
    'List the findings that the old version has too, but do not fail for them.',
  ),
  ignore: {
    type: strings,
    flag: {
      ...listFlag(
        splitAtCommas,
        'Accept the findings of a rule or the notes of an assumption, for all objects or for one. Repeatable or comma-separated.',
      ),
      value: 'RULE[:KIND/NAME]',
    },
  },
  timeout: {
    type: aDuration,
    flag: {
      value: 'DURATION',
      default: '1m',
      help: 'Maximum time for the cluster to settle after the command has exited, and for each download.',
      parse: parseTimeout,
    },
    parse: parseTimeout,
  },
  kubernetesVersion: {
    type: aString,
    flag: {
      ...textFlag(
        'RELEASE',
        'Report what an older release, such as 1.31, would reject or drop. Without it, the report gives the lowest release that works.',
      ),
      parse: String,
    },
    parse: parseRelease,
  },
  apiVersions: {
    type: stringOrStrings,
    flag: {
      ...listFlag(
        splitAtCommas,
        "An API that your cluster has, for a chart's .Capabilities.APIVersions. Repeatable or comma-separated.",
      ),
      value: 'GROUP/VERSION[/KIND]',
    },
  },
  featureGates: { type: stringOrStrings, flag: serverFlags['feature-gates'] },
  simulatedNodes: {
    type: oneOfTypes('a number', 'number'),
    flag: {
      value: 'COUNT',
      default: '3',
      help: 'Number of simulated nodes.',
      parse: parseNodeCount,
    },
    parse: parseNodeCount,
  },
  simulationStrict: { type: aBoolean, flag: serverFlags['simulation-strict'] },
  podBehaviorFile: { type: aString, flag: serverFlags['pod-behavior-file'] },
  confineToRepository: onOrOff(
    'Refuse a link, a base or a dependency that leads out of the repository. It is on by default. Turn it off only for a project that you trust.',
  ),
  ...downloadOptionTable,
  onProgress: { type: aFunction },
  signal: { type: aSignal },
} satisfies OptionTable<TryOptions>;

/** The options that choose and schedule the cases. They are not passed on to each case. */
export const repositoryOptionTable = {
  paths: { type: stringOrStrings },
  config: text(
    'FILE',
    'File with projects and settings. Default: .frontdesk.yaml, of which PATH, -f and -k use only the cluster settings, and a command nothing.',
  ),
  eachValues: {
    type: stringOrStrings,
    flag: {
      ...textFlag(
        'GLOB',
        "Values files, relative to each chart's directory. Each is a case of its own. Repeatable.",
      ),
      ...separateValues,
      parse: (list) => separateValues.parse(list).map(nonEmpty),
    },
  },
  base: text(
    'REF',
    'Judge only the change since this git commit, and report each changed file that was not checked.',
  ),
  changedSince: text('REF', 'Skip the projects that have not changed since this git commit.'),
  onlyChanged: onOrOff(
    'With --changed-since, install only the HelmReleases that the change concerns.',
  ),
  upgradeFromRef: text('REF', 'Like --upgrade-from, with the version in this git commit.'),
  parallel: {
    type: {
      description: 'an integer of at least 1',
      accepts: (value) => Number.isInteger(value) && Number(value) >= 1,
    },
    flag: {
      ...textFlag(
        'COUNT',
        'Number of cases that run at a time. Defaults to the number of cores, at most 8.',
      ),
      parse: integerIn(1, 256),
    },
  },
} satisfies OptionTable<Omit<TryRepositoryOptions, keyof TryOptions>>;
