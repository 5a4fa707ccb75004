// What the administrator says of pod security for all namespaces (PodSecurityConfiguration): standards for those whose labels say
// nothing, and who is exempt.
import { child, text, texts } from '../../../kinds/validation/field-accessors.js';
import { checkFields, struct, texts as fieldsOfText } from '../../../apimachinery/config-file.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import type { AdmissionRequest } from '../../chain.js';
import { labelErrors, prefix } from './labels.js';

export interface Settings {
  /** As a namespace's labels would say it. */
  readonly defaults: Readonly<Record<string, string>>;
  /** Why the standards do not count; undefined: they do. */
  exemptionOf(request: AdmissionRequest, pod: JsonObject): string | undefined;
  isExempt(namespace: string): boolean;
}

export const noSettings: Settings = {
  defaults: {},
  exemptionOf: () => undefined,
  isExempt: () => false,
};

const versions = ['v1', 'v1beta1', 'v1alpha1'].map(
  (version) => `pod-security.admission.config.k8s.io/${version}`,
);

const standards = ['enforce', 'audit', 'warn'].flatMap((mode) => [mode, `${mode}-version`]);
const names = { list: 'string' } as const;

/** A standard that is mistyped would be none. */
const shape = struct('PodSecurityConfiguration', {
  defaults: struct('PodSecurityDefaults', fieldsOfText(...standards)),
  exemptions: struct('PodSecurityExemptions', {
    ...{ usernames: names, namespaces: names, runtimeClasses: names },
  }),
});

/** Throws an Error that says what is wrong. */
export function readSettings(configuration: JsonObject): Settings {
  const { apiVersion, kind } = configuration;
  if (kind !== 'PodSecurityConfiguration' || !versions.some((version) => version === apiVersion))
    throw new Error(`expected a PodSecurityConfiguration of ${versions.join(', ')}`);
  checkFields(configuration, shape);
  const defaults = Object.fromEntries(
    Object.entries(child(configuration, 'defaults') ?? {})
      .filter(([, value]) => value !== '')
      .map(([name, value]) => [prefix + name, typeof value === 'string' ? value : '']),
  );
  const [error] = labelErrors(defaults);
  if (error !== undefined) throw new Error(`defaults: ${error.field}: ${error.message}`);
  const [users, namespaces, classes] = ['usernames', 'namespaces', 'runtimeClasses'].map(
    (field) => new Set(texts(configuration, 'exemptions', field)),
  );
  const isExempt = (namespace: string): boolean => namespaces?.has(namespace) === true;
  return {
    defaults,
    isExempt,
    exemptionOf: ({ namespace = '', user }, pod) => {
      if (isExempt(namespace)) return 'namespace';
      if (users?.has(user.name) === true) return 'user';
      const runtimeClass = text(pod, 'spec', 'runtimeClassName');
      return runtimeClass !== '' && classes?.has(runtimeClass) === true
        ? 'runtimeClass'
        : undefined;
    },
  };
}
