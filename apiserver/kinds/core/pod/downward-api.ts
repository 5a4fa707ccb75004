// Validates downward API references (`fieldRef` and `resourceFieldRef`) in environment variables
// and volumes.
import { defaults, whenEmpty } from '../../validation/defaults.js';
import { type Fact, facts, type Rule } from '../../validation/validators.js';
import { text } from '../../validation/field-accessors.js';
import { canonical } from '../../validation/quantities.js';
import { qualifiedName } from '../../validation/value-validators.js';

const variableFields = [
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
const fileFields = [
  'metadata.annotations',
  'metadata.labels',
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
];
const known = new Set([...variableFields, ...fileFields, 'spec.restartPolicy', 'status.phase']);

const computed = ['cpu', 'ephemeral-storage', 'memory'];
const resources = ['limits', 'requests'].flatMap((kind) =>
  computed.map((name) => `${kind}.${name}`),
);
const hugePages = /^(?:limits|requests)\.hugepages-/;

/** Defaults for any object that contains a `fieldRef` or `resourceFieldRef`. */
export const fieldRefDefaults = defaults({
  fieldRef: defaults({ apiVersion: whenEmpty('v1') }),
  resourceFieldRef: defaults({ divisor: (divisor) => canonical(divisor || '0') }),
});

const fieldRef = (allowed: readonly string[]): Fact =>
  facts((reference, at) => {
    const field = text(reference, 'fieldPath');
    const version = text(reference, 'apiVersion');
    const bracket = field.endsWith("']") ? field.lastIndexOf("['") : -1;
    const base = bracket < 0 ? field : field.slice(0, bracket);
    const key = field.slice(bracket + 2, -2);
    if (field === '') at.required('fieldPath');
    else if (version !== 'v1' || !known.has(base)) {
      const why =
        version === 'v1'
          ? `field label not supported: ${field}`
          : `unsupported pod version: ${version}`;
      at.invalid('fieldPath', field, `error converting fieldPath: ${why}`);
    } else if (bracket < 0) {
      if (!allowed.includes(base)) at.unsupported('fieldPath', base, allowed);
    } else if (base === 'metadata.annotations') qualifiedName(key.toLowerCase(), at);
    else if (base === 'metadata.labels') qualifiedName(key, at);
    else at.invalid('', base, 'does not support subscript');
  });

const checkResource: Rule = (reference, at) => {
  const resource = text(reference, 'resource');
  if (resource === '') at.required('resource');
  else if (!resources.includes(resource) && !hugePages.test(resource))
    at.unsupported('resource', resource, resources);
};

const scales = ['k', 'M', 'G', 'T', 'P', 'E', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];
const bytes = ['1', ...scales.map((scale) => `1${scale}`)];

/**
 * Each entry has a resource pattern, its name in error messages, its allowed divisors, and how the
 * message lists them.
 */
const divisors: readonly (readonly [RegExp, string, readonly string[], shown: string])[] = [
  [/\.cpu$/, 'cpu', ['1m', '1'], '1m and 1'],
  [/\.memory$/, 'memory', bytes, bytes.join(', ')],
  [/\.ephemeral-storage$/, 'local ephemeral storage', bytes, bytes.join(', ')],
  [hugePages, 'hugepages', bytes, bytes.join(', ')],
];

const checkDivisor: Rule = (reference, at) => {
  const divisor = text(reference, 'divisor');
  if (divisor === '' || divisor === '0') return;
  const resource = text(reference, 'resource');
  const row = divisors.find(([pattern]) => pattern.test(resource));
  if (row === undefined || row[2].includes(divisor)) return;
  const why = `only divisor's values ${row[3]} are supported with the ${row[1]} resource`;
  at.invalid('divisor', resource, why);
};

/** The references that an environment variable may use. */
export const variableRefs = {
  fieldRef: fieldRef(variableFields),
  resourceFieldRef: facts(checkResource, checkDivisor),
};

/**
 * The references that a volume item may use. A volume belongs to no container, so
 * `resourceFieldRef` must name one.
 */
export const fileRefs = {
  fieldRef: fieldRef(fileFields),
  resourceFieldRef: facts((reference, at) => {
    if (text(reference, 'containerName') === '') at.required('containerName');
    else checkResource(reference, at);
  }, checkDivisor),
};
