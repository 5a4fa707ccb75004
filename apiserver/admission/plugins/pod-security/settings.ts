// Parses the cluster-wide PodSecurityConfiguration: default standards for unlabeled namespaces, and
// exemptions.
import { getObject, getString, getStrings } from '../../../apimachinery/field-accessors.ts';
import { checkFields, struct, stringFields } from '../../../apimachinery/config-file.ts';
import { stringOrEmpty, type JsonObject } from '../../../apimachinery/kube-object.ts';
import type { AdmissionRequest } from '../../chain.ts';
import { labelErrors, podSecurityLabelPrefix } from './labels.ts';

export interface PodSecuritySettings {
  /** The defaults, in the form of namespace labels. */
  readonly defaults: Readonly<Record<string, string>>;
  /** Returns the kind of exemption that applies, or undefined if there is none. */
  findExemption(request: AdmissionRequest, pod: JsonObject): string | undefined;
  isExempt(namespace: string): boolean;
  hasExemptRuntimeClass(pod: JsonObject): boolean;
}

export const defaultPodSecuritySettings: PodSecuritySettings = {
  defaults: {},
  findExemption: () => undefined,
  isExempt: () => false,
  hasExemptRuntimeClass: () => false,
};

const versions = ['v1', 'v1beta1', 'v1alpha1'].map(
  (version) => `pod-security.admission.config.k8s.io/${version}`,
);

const standards = ['enforce', 'audit', 'warn'].flatMap((mode) => [mode, `${mode}-version`]);
const names = { list: 'string' } as const;

/** Unknown fields are rejected, because a misspelled mode would silently enforce nothing. */
const schema = struct('PodSecurityConfiguration', {
  defaults: struct('PodSecurityDefaults', stringFields(...standards)),
  exemptions: struct('PodSecurityExemptions', {
    usernames: names,
    namespaces: names,
    runtimeClasses: names,
  }),
});

/** Throws if the configuration is invalid. */
export function parsePodSecurityConfiguration(configuration: JsonObject): PodSecuritySettings {
  const { apiVersion, kind } = configuration;
  if (kind !== 'PodSecurityConfiguration' || !versions.some((version) => version === apiVersion))
    throw new Error(`expected a PodSecurityConfiguration of ${versions.join(', ')}`);
  checkFields(configuration, schema);
  const defaults = Object.fromEntries(
    Object.entries(getObject(configuration, 'defaults') ?? {})
      .filter(([, value]) => value !== '')
      .map(([name, value]) => [podSecurityLabelPrefix + name, stringOrEmpty(value)]),
  );
  const [error] = labelErrors(defaults);
  if (error !== undefined) throw new Error(`defaults: ${error.field}: ${error.message}`);
  const exempted = (field: string) => new Set(getStrings(configuration, 'exemptions', field));
  const users = exempted('usernames');
  const namespaces = exempted('namespaces');
  const classes = exempted('runtimeClasses');
  const hasExemptRuntimeClass = (pod: JsonObject): boolean => {
    const runtimeClass = getString(pod, 'spec', 'runtimeClassName');
    return runtimeClass !== '' && classes.has(runtimeClass);
  };
  return {
    defaults,
    isExempt: (namespace) => namespaces.has(namespace),
    hasExemptRuntimeClass,
    findExemption: ({ namespace = '', user }, pod) => {
      if (namespaces.has(namespace)) return 'namespace';
      if (users.has(user.name)) return 'user';
      return hasExemptRuntimeClass(pod) ? 'runtimeClass' : undefined;
    },
  };
}
