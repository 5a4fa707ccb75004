// Validates downward API references (`fieldRef` and `resourceFieldRef`) in environment variables
// and volumes.
import type { ErrorNotes } from '../../../apimachinery/validation/field-error.ts';
import { defaults, whenEmpty } from '../../validation/defaults.ts';
import {
  type FieldValidator,
  objectValidator,
  type ObjectValidator,
} from '../../validation/validators.ts';
import { getString } from '../../../apimachinery/field-accessors.ts';
import { canonicalQuantity } from '../../validation/quantities.ts';
import { qualifiedName } from '../../validation/value-validators.ts';

const envVarFields = [
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
  'spec.nodeName',
  'spec.serviceAccountName',
  'status.hostIP',
  'status.hostIPs',
  'status.podIP',
  'status.podIPs',
];
const volumeFields = [
  'metadata.annotations',
  'metadata.labels',
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
];
/** The fields that kube-apiserver recognizes at all. Others get a different error message. */
const convertibleFields = new Set([
  ...envVarFields,
  ...volumeFields,
  'spec.restartPolicy',
  'spec.schedulerName',
  'status.phase',
]);

const computeResources = ['cpu', 'ephemeral-storage', 'memory'];
const resources = ['limits', 'requests'].flatMap((kind) =>
  computeResources.map((name) => `${kind}.${name}`),
);
const hugePages = /^(?:limits|requests)\.hugepages-/;

/** Defaults for any object that contains a `fieldRef` or `resourceFieldRef`. */
export const fieldRefDefaults = defaults({
  fieldRef: defaults({ apiVersion: whenEmpty('v1') }),
  resourceFieldRef: defaults({ divisor: (divisor) => canonicalQuantity(divisor || '0') }),
});

const fieldRef = (allowed: readonly string[]): FieldValidator =>
  objectValidator((reference, ctx) => {
    const field = getString(reference, 'fieldPath');
    const version = getString(reference, 'apiVersion');
    // A path may end in a subscript, as in `metadata.labels['app']`.
    const bracket = field.endsWith("']") ? field.slice(0, -2).indexOf("['") : -1;
    const reject = (detail: string, notes?: ErrorNotes): void => {
      ctx.invalid('fieldPath', field, `error converting fieldPath: ${detail}`, notes);
    };
    if (field === '') ctx.required('fieldPath');
    else if (version !== 'v1')
      reject(`unsupported pod version: ${version}`, { reads: ['apiVersion'] });
    else if (bracket > 0) {
      const base = field.slice(0, bracket);
      const key = field.slice(bracket + 2, -2);
      if (base === 'metadata.annotations') qualifiedName(key.toLowerCase(), ctx);
      else if (base === 'metadata.labels') qualifiedName(key, ctx);
      else reject(`field label does not support subscript: ${field}`);
    } else {
      // `spec.host` is the former name of `spec.nodeName`.
      const name = field === 'spec.host' ? 'spec.nodeName' : field;
      if (!convertibleFields.has(name)) reject(`field label not supported: ${field}`);
      else if (!allowed.includes(name)) ctx.unsupported('fieldPath', name, allowed);
    }
  });

const checkResource: ObjectValidator = (reference, ctx) => {
  const resource = getString(reference, 'resource');
  if (resource === '') ctx.required('resource');
  else if (!resources.includes(resource) && !hugePages.test(resource))
    ctx.unsupported('resource', resource, resources);
};

const scales = ['k', 'M', 'G', 'T', 'P', 'E', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];
const byteDivisors = ['1', ...scales.map((scale) => `1${scale}`)];

/**
 * Each entry has a resource pattern, its name in error messages, its allowed divisors, and how the
 * message lists them.
 */
const divisors: readonly (readonly [
  resource: RegExp,
  name: string,
  allowed: readonly string[],
  allowedText: string,
])[] = [
  [/^(?:limits|requests)\.cpu$/, 'cpu', ['1m', '1'], '1m and 1'],
  [/^(?:limits|requests)\.memory$/, 'memory', byteDivisors, byteDivisors.join(', ')],
  [
    /^(?:limits|requests)\.ephemeral-storage$/,
    'local ephemeral storage',
    byteDivisors,
    byteDivisors.join(', '),
  ],
  [hugePages, 'hugepages', byteDivisors, byteDivisors.join(', ')],
];

const checkDivisor: ObjectValidator = (reference, ctx) => {
  const divisor = getString(reference, 'divisor');
  if (divisor === '' || divisor === '0') return;
  const resource = getString(reference, 'resource');
  const entry = divisors.find(([pattern]) => pattern.test(resource));
  if (entry === undefined) return;
  const [, name, allowed, allowedText] = entry;
  if (allowed.includes(divisor)) return;
  const detail = `only divisor's values ${allowedText} are supported with the ${name} resource`;
  ctx.invalid('divisor', resource, detail);
};

/** The references that an environment variable may use. */
export const envVarDownwardRefs = {
  fieldRef: fieldRef(envVarFields),
  resourceFieldRef: objectValidator(checkResource, checkDivisor),
};

/**
 * The references that a volume item may use. A volume belongs to no container, so
 * `resourceFieldRef` must name one.
 */
export const volumeDownwardRefs = {
  fieldRef: fieldRef(volumeFields),
  resourceFieldRef: objectValidator((reference, ctx) => {
    if (getString(reference, 'containerName') === '') ctx.required('containerName');
    else checkResource(reference, ctx);
  }, checkDivisor),
};
