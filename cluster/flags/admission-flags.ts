// Flags that select and configure admission plugins.
import {
  requireFlag,
  UsageError,
  type FlagTable,
  type FlagValues,
} from '../../runtime/options/flag-parser.ts';
import { admissionPlugins, integerIn } from './parser/value-parsers.ts';
import { fileFlag, listFlag } from './parser/flag-builders.ts';

const maxSeconds = 2 ** 31 - 1;

export const admissionFlags = {
  'enable-admission-plugins': listFlag(
    admissionPlugins,
    'Admission plugins to enable in addition to the defaults. See docs/reference/compatibility.md for the list.',
  ),
  'disable-admission-plugins': listFlag(
    admissionPlugins,
    'Admission plugins to disable even though they are enabled by default.',
  ),
  'admission-control-config-file': fileFlag(
    'AdmissionConfiguration file (apiserver.config.k8s.io/v1) that configures admission plugins such as PodSecurity.',
  ),
  'default-not-ready-toleration-seconds': {
    value: 'SECONDS',
    default: '300',
    help: 'Default tolerationSeconds for the node.kubernetes.io/not-ready taint.',
    parse: integerIn(0, maxSeconds),
  },
  'default-unreachable-toleration-seconds': {
    value: 'SECONDS',
    default: '300',
    help: 'Default tolerationSeconds for the node.kubernetes.io/unreachable taint.',
    parse: integerIn(0, maxSeconds),
  },
} as const satisfies FlagTable;

export interface AdmissionConfig {
  readonly enabled: readonly string[];
  readonly disabled: readonly string[];
  readonly configFile: string | undefined;
  /** The default tolerationSeconds for the not-ready and unreachable node taints. */
  readonly tolerationSeconds: { readonly notReady: number; readonly unreachable: number };
}

/** @throws UsageError if a plugin is both enabled and disabled. */
export function admissionConfig(values: FlagValues<typeof admissionFlags>): AdmissionConfig {
  const enabled = values['enable-admission-plugins'] ?? [];
  const disabled = values['disable-admission-plugins'] ?? [];
  const [contradictory] = enabled.filter((name) => disabled.includes(name));
  if (contradictory !== undefined) {
    throw new UsageError(
      `${contradictory} is in --enable-admission-plugins and in --disable-admission-plugins`,
    );
  }
  return {
    enabled,
    disabled,
    configFile: values['admission-control-config-file'],
    tolerationSeconds: {
      notReady: requireFlag(values, 'default-not-ready-toleration-seconds'),
      unreachable: requireFlag(values, 'default-unreachable-toleration-seconds'),
    },
  };
}
