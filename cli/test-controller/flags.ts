// The flags of `frontdesk test-controller`. They have their own file so that help does not load the
// server. `resolveOptions` checks their values, as it does for the library.
import { faultTypes } from '../../checkers/test-controller/model/fault-types.js';
import { boolean, oneOf } from '../../cluster/flags/parser/value-parsers.js';
import { flags } from '../../cluster/flags/server-flags.js';
import { reportFlag } from '../output/report-flag.js';

/** For a repeated flag whose values may contain commas. No argument can contain a null character. */
const separateValues = {
  isRepeated: true,
  separator: '\0',
  parse: (text: string): string[] => text.split('\0'),
};

export const testControllerFlags = {
  filename: {
    shorthand: 'f',
    value: 'FILE|DIR',
    default: undefined,
    help: 'Manifests to install before the controller starts, such as CRDs and RBAC. A directory includes its subdirectories. Repeatable.',
    isRepeated: true,
    parse: String,
  },
  kustomize: {
    shorthand: 'k',
    value: 'DIR',
    default: undefined,
    help: 'Kustomization to render and install, such as config/default. Needs kubectl or kustomize.',
    parse: String,
  },
  'as-pod': {
    value: '',
    default: undefined,
    help: "Run the command in place of the Deployment's container, with its ServiceAccount, arguments, variables, volumes and webhooks. With several Deployments, use --as-pod=NAMESPACE/NAME.",
    parse: String,
  },
  'fill-volume': {
    value: 'VOLUME=DIR',
    default: undefined,
    help: "With --as-pod, copy a directory's files to an empty volume, in place of an init container. Repeatable.",
    isRepeated: true,
    parse: String,
  },
  webhooks: {
    value: '',
    default: 'false',
    help: 'Without --as-pod, send the webhooks of the manifests to the command, on port 9443 or {port:webhook}.',
    parse: boolean,
  },
  sample: {
    value: 'FILE|DIR',
    default: undefined,
    help: 'Manifests to apply as one step. A directory with a kustomization is rendered. Repeatable. The last step deletes all samples.',
    isRepeated: true,
    parse: String,
  },
  scenario: {
    value: 'FILE',
    default: undefined,
    help: 'File with the steps to run, in place of --sample.',
    parse: String,
  },
  namespace: {
    shorthand: 'n',
    value: 'NAME',
    default: 'default',
    help: "Namespace to create first, for manifests that name none and for the controller's kubeconfig.",
    parse: String,
  },
  'service-account': {
    value: '[NAMESPACE/]NAME',
    default: undefined,
    help: 'Run the controller with the permissions of this ServiceAccount, not as an administrator.',
    parse: String,
  },
  faults: {
    value: 'LIST',
    default: undefined,
    help: `Faults to apply: default, all, or any of ${faultTypes.join(', ')}. Without this flag, --as-pod selects all.`,
    isRepeated: true,
    parse: String,
  },
  'upgrade-from': {
    value: 'COMMAND',
    default: undefined,
    help: 'Shell command of an older version. After each step, the controller takes over from it.',
    parse: String,
  },
  replay: {
    value: 'RUN',
    default: undefined,
    help: 'After the clean runs, perform only the run with this ID.',
    parse: String,
  },
  parallel: {
    value: 'COUNT',
    default: undefined,
    help: 'Number of active runs; above 1, runs that only wait do not count. Defaults to 1, to 8 in the sandbox of --as-pod, and to twice the number of cores (at most 8) with a {port} placeholder.',
    parse: String,
  },
  'time-budget': {
    value: 'DURATION',
    default: undefined,
    help: 'Stop after this time. An unfinished sweep is inconclusive.',
    parse: String,
  },
  timeout: {
    value: 'DURATION',
    default: undefined,
    help: 'Time that the controller has to finish a step. Defaults to 70s, and to 11m after a stalled watch.',
    parse: String,
  },
  'quiet-period': {
    value: 'DURATION',
    default: '3s',
    help: 'Time without a change after which a step of a clean run is finished.',
    parse: String,
  },
  'fail-on-warning': {
    value: '',
    default: undefined,
    help: 'Exit with 1 if there is a warning.',
    parse: boolean,
  },
  'fail-on-note': {
    value: '',
    default: undefined,
    help: 'Exit with 1 if there is a note or a warning.',
    parse: boolean,
  },
  accept: {
    value: 'TYPE[=PATTERN]',
    default: undefined,
    help: 'Accept the warnings or notes of a type, or those whose message starts with the pattern. Repeatable.',
    ...separateValues,
  },
  'optional-permission': {
    value: "'VERB RESOURCE'",
    default: undefined,
    help: "Request that RBAC may deny without a finding, such as 'list namespaces'. Repeatable.",
    ...separateValues,
  },
  ignore: {
    value: 'KIND[/NAME][:FIELD]',
    default: undefined,
    help: 'Do not compare these objects or this field, as in App:status.lastCheck. * is any text. Repeatable.',
    ...separateValues,
  },
  exec: {
    value: 'RULE',
    default: undefined,
    help: "Result of the commands that the controller runs in Pods, as in '{match: {command: pg_isready*}, stdout: ok}'. Repeatable.",
    ...separateValues,
  },
  'kubernetes-version': { ...flags['kubernetes-version'], default: undefined },
  'simulated-nodes': {
    value: 'COUNT',
    default: '3',
    help: 'Number of simulated nodes.',
    parse: String,
  },
  'pod-behavior-file': flags['pod-behavior-file'],
  output: {
    shorthand: 'o',
    value: 'FORMAT',
    default: 'text',
    help: 'Output format: text, json or junit. Progress goes to stderr.',
    parse: oneOf('text', 'json', 'junit'),
  },
  report: reportFlag,
};
