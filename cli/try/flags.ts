// The flags of `frontdesk try`. They have their own file so that help does not load the server.
import {
  boolean,
  durationIn,
  integerIn,
  nonEmpty,
  oneOf,
} from '../../cluster/flags/parser/value-parsers.js';
import { flags } from '../../cluster/flags/server-flags.js';
import { clientFlags } from '../client/flags.js';
import { reportFlag } from '../output/report-flag.js';

const text = (value: string, help: string) => ({
  value,
  default: undefined,
  help,
  parse: nonEmpty,
});
/** Helm reads the commas that join the repeated values. */
const repeated = (value: string, help: string) => ({
  ...text(value, `${help} Repeatable.`),
  isRepeated: true,
});
const phase = oneOf('install', 'upgrade', 'restart', 'drain', 'uninstall');

export const tryFlags = {
  kustomize: { ...text('DIR', 'Like PATH, for a kustomization.'), shorthand: 'k' },
  filename: {
    ...clientFlags.filename,
    help: 'Manifests to apply first: a file, directory or URL, or - for standard input. Repeatable or comma-separated.',
  },
  config: text(
    'FILE',
    'File with projects and settings. Without PATH, -f, -k or a command, it is .frontdesk.yaml.',
  ),
  'each-values': {
    ...repeated(
      'GLOB',
      "Values files, relative to each chart's directory. Each is a case of its own.",
    ),
    // A glob may contain commas.
    separator: '\0',
    parse: (list: string) => list.split('\0').map(nonEmpty),
  },
  'changed-since': text('REF', 'Skip the projects that have not changed since this git commit.'),
  parallel: {
    ...text(
      'COUNT',
      'Number of cases that run at a time. Defaults to the number of cores, at most 8.',
    ),
    parse: integerIn(1, 256),
  },
  values: repeated('FILE', 'Values file of the chart, for both versions, or - for standard input.'),
  set: repeated('KEY=VALUE', 'Value of the chart, for both versions.'),
  'set-string': repeated('KEY=VALUE', 'Like --set, for a value that must stay a string.'),
  'release-name': text('NAME', "Name of the Helm release. Defaults to the chart's name."),
  phases: {
    ...repeated(
      'LIST',
      'Phases to run after install: upgrade, restart, drain and uninstall. Defaults to all with PATH, -k or --before.',
    ),
    parse: (list: string) => list.split(',').map(phase),
  },
  'upgrade-from': text('OLD', 'Old version of PATH, to install and then upgrade.'),
  'upgrade-from-ref': text('REF', 'Like --upgrade-from, with the version in this git commit.'),
  'upgrade-values': repeated('FILE', 'Values file of the chart, only for the upgrade.'),
  'upgrade-set': repeated('KEY=VALUE', 'Value of the chart, only for the upgrade.'),
  'upgrade-set-string': repeated('KEY=VALUE', 'Like --set-string, only for the upgrade.'),
  before: text(
    'COMMAND',
    'Shell command that installs the old version. The command after -- is then the upgrade.',
  ),
  recursive: clientFlags.recursive,
  namespace: {
    ...clientFlags.namespace,
    help: 'Namespace to create first, and to make the default for the manifests and the command.',
  },
  output: {
    ...clientFlags.output,
    help: "Output format: text (the default), or json, junit, sarif or github, which move the command's output to stderr.",
    parse: oneOf('text', 'json', 'junit', 'sarif', 'github'),
  },
  report: reportFlag,
  'fail-on-warning': {
    value: '',
    default: 'false',
    help: 'Exit with code 1 if there is a warning that --ignore does not accept.',
    parse: boolean,
  },
  'fail-on-note': {
    value: '',
    default: 'false',
    help: 'Exit with code 1 if there is a note or a warning that --ignore does not accept.',
    parse: boolean,
  },
  ignore: {
    value: 'RULE[:KIND/NAME]',
    default: undefined,
    help: 'Accept the findings of a rule or the notes of an assumption, for all objects or for one. Repeatable or comma-separated.',
    isRepeated: true,
    parse: (list: string) => list.split(','),
  },
  timeout: {
    value: 'DURATION',
    default: '1m',
    help: 'Maximum time for the cluster to settle after the command has exited.',
    parse: durationIn(0, 3600_000),
  },
  'kubernetes-version': {
    value: 'RELEASE',
    default: undefined,
    help: 'Report what an older release, such as 1.31, would reject or drop. Without it, the report gives the lowest release that works.',
    parse: (release: string) => release,
  },
  'api-versions': {
    ...text(
      'GROUP/VERSION[/KIND]',
      "An API that your cluster has, for a chart's .Capabilities.APIVersions. Repeatable or comma-separated.",
    ),
    isRepeated: true,
    parse: (list: string) => list.split(','),
  },
  'simulated-nodes': {
    value: 'COUNT',
    default: '3',
    help: 'Number of simulated nodes.',
    parse: integerIn(1, 5000),
  },
  'simulation-strict': flags['simulation-strict'],
  'pod-behavior-file': flags['pod-behavior-file'],
};
