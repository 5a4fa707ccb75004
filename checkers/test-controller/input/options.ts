// The options of test-controller, for both the library and the command line. model/types.ts
// documents them for the library's users.
import { parseRelease } from '../../../apiserver/releases/release.ts';
import { switchFlag, textFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import {
  boolean,
  durationIn,
  integerIn,
  list,
  nonEmpty,
} from '../../../cluster/flags/parser/value-parsers.ts';
import { releaseFromEnvironment } from '../../../cluster/flags/runtime-config.ts';
import { flags } from '../../../cluster/flags/server-flags.ts';
import {
  aFunction,
  aSignal,
  aString,
  oneOfTypes,
  stringOrStrings,
  strings,
} from '../../../runtime/options/option-validation.ts';
import { dayMs } from '../../../runtime/time/time-units.ts';
import {
  aDuration,
  parseOptions,
  separateValues,
  type Option,
  type OptionNamer,
  type OptionTable,
  type ParsedOptions,
} from '../../option-table.ts';
import { faultChoices } from '../faults/catalog.ts';
import { parseFaults, selectFaults, type FaultSelection } from '../faults/selection.ts';
import { parseExecRule, parseIgnoreRule, parsePodProgramRule } from '../model/rule-flags.ts';
import type { TestControllerOptions } from '../model/types.ts';
import { parseAcceptRules } from './accept-rules.ts';

import { UsageError, type Flag } from '../../../runtime/options/flag-parser.ts';

// Each of these also accepts the text of its flag, such as the value of an environment variable.
const aSwitch = oneOfTypes('true or false', 'boolean', 'string');
const aCount = oneOfTypes('a number', 'number', 'string');

/** The flag passes its text on, so that the row's parser checks it as it does for the library. */
const rawFlag = (value: string, help: string): Flag<string> => ({
  ...textFlag(value, help),
  parse: String,
});

/** A duration is parsed to milliseconds. */
export const optionTable = {
  command: { type: strings },
  filename: {
    type: stringOrStrings,
    flag: {
      ...rawFlag(
        'FILE|DIR',
        'Manifests to install before the controller starts, such as CRDs and RBAC. A directory includes its subdirectories. Repeatable.',
      ),
      shorthand: 'f',
      isRepeated: true,
    },
    parseEach: nonEmpty,
  },
  kustomize: {
    type: aString,
    flag: {
      ...rawFlag(
        'DIR',
        'Kustomization to render and install, such as config/default. Needs kubectl or kustomize.',
      ),
      shorthand: 'k',
    },
    parse: nonEmpty,
  },
  asPod: {
    type: aSwitch,
    flag: rawFlag(
      '',
      "Run the command in place of the Deployment's container, with its ServiceAccount, arguments, variables, volumes and webhooks. With several Deployments, use --as-pod=NAMESPACE/NAME.",
    ),
    parse: parsePodSelection,
  },
  fillVolume: {
    type: stringOrStrings,
    flag: {
      ...rawFlag(
        'VOLUME=DIR',
        "With --as-pod, copy a directory's files to an empty volume, in place of an init container. Repeatable.",
      ),
      isRepeated: true,
    },
    parseEach: nonEmpty,
  },
  webhooks: {
    type: aSwitch,
    flag: switchFlag(
      'Without --as-pod, send the webhooks of the manifests to the command, on port 9443 or {port:webhook}.',
    ),
    parse: boolean,
  },
  sample: {
    type: stringOrStrings,
    flag: {
      ...rawFlag(
        'FILE|DIR',
        'Manifests to apply as one step. A directory with a kustomization is rendered. Repeatable. The last step deletes all samples.',
      ),
      isRepeated: true,
    },
    parseEach: nonEmpty,
  },
  scenario: {
    type: aString,
    flag: rawFlag('FILE', 'File with the steps to run, in place of --sample.'),
    parse: nonEmpty,
  },
  namespace: {
    type: aString,
    flag: {
      ...rawFlag(
        'NAME',
        "Namespace to create first, for manifests that name none and for the controller's kubeconfig.",
      ),
      shorthand: 'n',
      default: 'default',
    },
    parse: nonEmpty,
  },
  serviceAccount: {
    type: aString,
    flag: rawFlag(
      '[NAMESPACE/]NAME',
      'Run the controller with the permissions of this ServiceAccount, not as an administrator.',
    ),
    parse: parseServiceAccount,
  },
  faults: {
    type: stringOrStrings,
    flag: {
      ...rawFlag(
        'LIST',
        `Faults to apply: default, all, or any of ${faultChoices.map(({ name }) => name).join(', ')}. Without this flag, --as-pod selects all.`,
      ),
      isRepeated: true,
    },
    parseEach: parseFaults,
  },
  quick: {
    type: aSwitch,
    flag: switchFlag(
      'For pull requests: perform one run of each group of similar runs, and end most runs after the step of their fault.',
    ),
    parse: boolean,
  },
  upgradeFrom: {
    type: aString,
    flag: rawFlag(
      'COMMAND',
      'Shell command of an older version. After each step, the controller takes over from it.',
    ),
    parse: nonEmpty,
  },
  replay: {
    type: aString,
    flag: rawFlag('RUN', 'After the clean runs, perform only the run with this ID.'),
    parse: nonEmpty,
  },
  accept: {
    type: stringOrStrings,
    flag: {
      ...rawFlag(
        'TYPE[=PATTERN]',
        'Accept the warnings or notes of a type, or those whose message starts with the pattern. Repeatable.',
      ),
      ...separateValues,
    },
    parseEach: parseAcceptRules,
  },
  ignore: {
    type: stringOrStrings,
    flag: {
      ...rawFlag(
        'KIND[/NAME][:FIELD]',
        'Do not compare these objects or this field, as in App:status.lastCheck. * is any text. Repeatable.',
      ),
      ...separateValues,
    },
    parseEach: (text) => list(text).map(parseIgnoreRule),
  },
  exec: {
    type: stringOrStrings,
    flag: {
      ...rawFlag(
        'RULE',
        "Result of the commands that the controller runs in Pods, as in '{match: {command: pg_isready*}, stdout: ok}'. Repeatable.",
      ),
      ...separateValues,
    },
    parseEach: parseExecRule,
  },
  podProgram: {
    type: stringOrStrings,
    flag: {
      ...rawFlag(
        'RULE',
        'Local program to run in place of each matching container, as in \'{match: {image: "*/etcd:*"}, program: etcd}\'. Needs Linux. Repeatable.',
      ),
      ...separateValues,
    },
    parseEach: parsePodProgramRule,
  },
  optionalPermission: {
    type: stringOrStrings,
    flag: {
      ...rawFlag(
        "'VERB RESOURCE'",
        "Request that RBAC may deny without a finding, such as 'list namespaces'. Repeatable.",
      ),
      ...separateValues,
    },
    parseEach: parsePermissions,
  },
  failOnWarning: {
    type: aSwitch,
    flag: switchFlag('Exit with 1 if there is a warning.'),
    parse: boolean,
  },
  failOnNote: {
    type: aSwitch,
    flag: switchFlag('Exit with 1 if there is a note or a warning.'),
    parse: boolean,
  },
  parallel: {
    type: aCount,
    flag: rawFlag(
      'COUNT',
      'Number of active runs; above 1, runs that only wait do not count. Defaults to 1, to 8 in the sandbox of --as-pod, and to twice the number of cores (at most 8) with a {port} placeholder or --pod-program.',
    ),
    parse: integerIn(1, 64),
  },
  timeBudget: {
    type: aDuration,
    flag: rawFlag('DURATION', 'Stop after this time. An unfinished sweep is inconclusive.'),
    parse: durationIn(1, dayMs),
  },
  timeout: {
    type: aDuration,
    flag: rawFlag(
      'DURATION',
      'Time that the controller has to finish a step. Defaults to 70s, and to 11m after a stalled watch.',
    ),
    parse: durationIn(100, dayMs),
  },
  quietPeriod: {
    type: aDuration,
    flag: {
      ...rawFlag(
        'DURATION',
        'Time without a change after which a step of a clean run is finished.',
      ),
      default: '3s',
    },
    parse: durationIn(100, 3600_000),
  },
  kubernetesVersion: {
    type: aString,
    flag: { ...flags['kubernetes-version'], default: undefined },
    parse: parseRelease,
  },
  simulatedNodes: {
    type: aCount,
    flag: { ...rawFlag('COUNT', 'Number of simulated nodes.'), default: '3' },
    parse: integerIn(1, 5000),
  },
  podBehaviorFile: {
    type: aString,
    flag: flags['pod-behavior-file'],
    parse: nonEmpty,
  },
  onProgress: { type: aFunction },
  signal: { type: aSignal },
} satisfies OptionTable<TestControllerOptions>;

/** Whether the flag works without a value, as `--as-pod` does. It then takes one only after `=`. */
export const isSwitch = ({ type }: Option): boolean => type === aSwitch;

export interface ResolvedOptions extends ParsedOptions<typeof optionTable> {
  readonly nameOf: OptionNamer;
  readonly command: readonly string[];
  /** A string selects one of several Deployments. */
  readonly asPod: boolean | string;
  readonly selection: FaultSelection;
}

/** @throws UsageError for an unknown or invalid option. */
export function resolveOptions(
  options: TestControllerOptions,
  nameOf: OptionNamer,
): ResolvedOptions {
  const parsed = parseOptions(optionTable, options, nameOf);
  const { asPod = false, kubernetesVersion = releaseFromEnvironment(process.env) } = parsed;
  const selection = selectFaults({ ...parsed, asPod });
  if (selection.isQuick && selection.testsEveryWrite)
    throw new UsageError(
      `${nameOf('quick')} leaves out the runs that every-write adds; use only one`,
    );
  return { ...parsed, nameOf, command: options.command, asPod, kubernetesVersion, selection };
}

function parsePodSelection(text: string): boolean | string {
  return text === 'true' || text === 'false' ? boolean(text) : nonEmpty(text);
}

function parsePermissions(text: string): readonly string[] {
  const permissions = list(text);
  if (permissions.length > 0 && permissions.every((it) => /^\S+ \S+$/.test(it))) return permissions;
  throw new Error('expected a verb and a resource, such as "list namespaces"');
}

/** Parses `NAME`, `NAMESPACE/NAME` or `NAMESPACE:NAME`. */
function parseServiceAccount(text: string): { namespace: string | undefined; name: string } {
  const [, namespace, name] = /^(?:([^/:]+)[/:])?([^/:]+)$/.exec(text) ?? [];
  if (name === undefined) throw new Error('expected NAME or NAMESPACE/NAME');
  return { namespace, name };
}
