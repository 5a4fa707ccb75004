// The flags of a sweep, which are also the options of `testController()`. Help loads this file, so it
// must not import the server.
import type { FlagValues } from '../../runtime/flag-parser.js';
import { dayMs } from '../../runtime/time-units.js';
import {
  boolean,
  durationIn,
  integerIn,
  list,
  nonEmpty,
  oneOf,
} from '../../cluster/flags/parser/value-parsers.js';
import { flags } from '../../cluster/flags/server-flags.js';
import { parseAcceptRule } from './acceptance.js';
import { allFaultTypes, defaultFaultTypes, faultTypes, type FaultType } from './fault-types.js';

function parseFaultTypes(text: string): readonly FaultType[] {
  const names = list(text).map(oneOf(...faultTypes, 'default', 'all'));
  if (names.length === 0) throw new Error('name at least one fault');
  const sets = { default: defaultFaultTypes, all: allFaultTypes };
  return names.flatMap((name) => (name === 'default' || name === 'all' ? sets[name] : name));
}

function parseServiceAccount(text: string): { namespace: string | undefined; name: string } {
  const [, namespace, name] = /^(?:([^/:]+)[/:])?([^/:]+)$/.exec(text) ?? [];
  if (name === undefined) throw new Error('expected NAME or NAMESPACE/NAME');
  return { namespace, name };
}

export const sweepFlags = {
  filename: {
    shorthand: 'f',
    value: 'FILE|DIR',
    default: undefined,
    help: 'Manifests to install before the controller starts, such as CRDs and RBAC. Repeatable.',
    isRepeated: true,
    parse: nonEmpty,
  },
  kustomize: {
    shorthand: 'k',
    value: 'DIR',
    default: undefined,
    help: 'Kustomization to render and install, such as config/default. Needs kubectl or kustomize.',
    parse: nonEmpty,
  },
  'as-pod': {
    value: '',
    default: undefined,
    help: "Run the command in place of the Deployment's container, with its ServiceAccount, arguments, variables, volumes and webhooks. With several Deployments, use --as-pod=NAMESPACE/NAME.",
    parse: (text: string): string | boolean =>
      ['true', 'false'].includes(text) ? boolean(text) : nonEmpty(text),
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
    help: 'Manifests to apply as one step. Repeatable. The last step deletes all samples.',
    isRepeated: true,
    parse: nonEmpty,
  },
  scenario: {
    value: 'FILE',
    default: undefined,
    help: 'File with the steps to run, in place of --sample.',
    parse: nonEmpty,
  },
  namespace: {
    shorthand: 'n',
    value: 'NAME',
    default: 'default',
    help: "Namespace to create first, for manifests that name none and for the controller's kubeconfig.",
    parse: nonEmpty,
  },
  'service-account': {
    value: '[NAMESPACE/]NAME',
    default: undefined,
    help: 'Run the controller with the permissions of this ServiceAccount, not as an administrator.',
    parse: parseServiceAccount,
  },
  faults: {
    value: 'LIST',
    default: undefined,
    help: `Faults to apply: default, all, or any of ${faultTypes.join(', ')}. Without this flag, --as-pod selects all.`,
    isRepeated: true,
    parse: parseFaultTypes,
  },
  'upgrade-from': {
    value: 'COMMAND',
    default: undefined,
    help: 'Shell command of an older version. After each step, the controller takes over from it.',
    parse: nonEmpty,
  },
  replay: {
    value: 'RUN',
    default: undefined,
    help: 'After the clean runs, perform only the run with this ID.',
    parse: nonEmpty,
  },
  parallel: {
    value: 'COUNT',
    default: undefined,
    help: 'Number of active runs; above 1, runs that only wait do not count. Defaults to 1, to 8 in the sandbox of --as-pod, and to twice the number of cores (at most 8) with a {port} placeholder.',
    parse: integerIn(1, 64),
  },
  'time-budget': {
    value: 'DURATION',
    default: undefined,
    help: 'Stop after this time. An unfinished sweep is inconclusive.',
    parse: durationIn(1, dayMs),
  },
  timeout: {
    value: 'DURATION',
    default: undefined,
    help: 'Time that the controller has to finish a step. Defaults to 70s, and to 11m after a stalled watch.',
    parse: durationIn(100, dayMs),
  },
  'quiet-period': {
    value: 'DURATION',
    default: '3s',
    help: 'Time without a change after which a step of a clean run is finished.',
    parse: durationIn(100, 3600_000),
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
    isRepeated: true,
    parse: (text: string) => list(text).map(parseAcceptRule),
  },
  'simulated-nodes': {
    value: 'COUNT',
    default: '3',
    help: 'Number of simulated nodes.',
    parse: integerIn(1, 5000),
  },
  'pod-behavior-file': flags['pod-behavior-file'],
};

export type SweepFlags = FlagValues<typeof sweepFlags>;
