// Validators for single values: formats, ranges, enums, sizes and selectors. The messages for name
// formats come from apiserver/apimachinery/validation/names.ts.
import {
  isCanonicalCidr,
  isCanonicalIp,
  isCidr,
  isInterfaceAddress,
  isIp,
} from '../../apimachinery/ip.js';
import type { Json } from '../../apimachinery/kube-object.js';
import { validateAnnotations, validateLabels } from '../../apimachinery/validation/object-meta.js';
import * as names from '../../apimachinery/validation/names.js';
import { formatQuantity } from '../../apimachinery/quantity.js';
import { validateLabelSelector } from '../../apimachinery/selectors/label-selector.js';
import { all, type Fact, required, skipsAbsent } from './validators.js';
import { asText, textMapOf } from './field-accessors.js';
import { isNegative, quantityOf } from './quantities.js';

/** Builds a string validator from a function that returns error messages. */
export function format(isFine: names.NameCheck): Fact {
  const fact: Fact = (value, at) => {
    if (at.isFull) return;
    for (const why of isFine(asText(value))) at.invalid('', asText(value), why);
  };
  return isFine('').length === 0 ? skipsAbsent(fact) : fact;
}

export const dnsLabel = format(names.isDns1123Label);
export const dns1035Label = format(names.isDns1035Label);
export const subdomain = format(names.isDns1123Subdomain);
export const qualifiedName = format(names.isQualifiedName);
export const domainPath = format(names.isDomainPrefixedPath);
export const pathSegment = format(names.isPathSegment);
export const labelValue = format(names.isLabelValue);
export const portName = format(names.isPortName);
export const envVarName = format(names.isEnvVarName);
export const configMapKey = format(names.isConfigMapKey);
export const ip = format(isIp);
export const cidr = format(isCidr);
export const canonicalIp = format(isCanonicalIp);
export const canonicalCidr = format(isCanonicalCidr);
export const interfaceAddress = format(isInterfaceAddress);

/**
 * Creates a factory for validators that consist of a predicate and an error message. An unset field
 * is tested as its zero value.
 */
const conditionOf =
  <Value extends Json>(read: (value: Json | undefined) => Value) =>
  (holds: (value: Value) => boolean, why: string): Fact => {
    const fact: Fact = (value, at) => {
      const given = read(value);
      if (!holds(given)) at.invalid('', given, why);
    };
    return holds(read(undefined)) ? skipsAbsent(fact) : fact;
  };

const numberThat = conditionOf((value) =>
  typeof value === 'number' || typeof value === 'bigint' ? Number(value) : 0,
);
export const textThat = conditionOf(asText);
export const listThat = conditionOf((value) => (Array.isArray(value) ? value : []));

export const atLeast = (min: number, why = `must be greater than or equal to ${min}`): Fact =>
  numberThat((value) => value >= min, why);
export const atMost = (max: number, why = `must be less than or equal to ${max}`): Fact =>
  numberThat((value) => value <= max, why);
export const between = (
  min: number,
  max: number,
  why = `must be between ${min} and ${max}, inclusive`,
): Fact => numberThat((value) => value >= min && value <= max, why);

/** Rejects a list that has other items in addition to the wildcard `*`. */
export const starAlone = (what: string): Fact =>
  listThat(
    (values) => values.length <= 1 || !values.includes('*'),
    `if '*' is present, must not specify other ${what}`,
  );

export const notNegative = atLeast(0);
export const portNumber = between(1, 65_535);

/** Validates an IntOrString port: a port number or a port name. */
export const port: Fact = (value, at) => {
  (typeof value === 'string' ? portName : portNumber)(value, at);
};

/**
 * Always reports a Forbidden error. Use `ifSet(forbidden(detail))` for a field that must be unset.
 */
export const forbidden =
  (why: string): Fact =>
  (_value, at) => {
    at.forbidden('', why);
  };

/** Like `forbidden`, but reports an Invalid error. */
export const refused =
  (why: string): Fact =>
  (value, at) => {
    at.invalid('', value, why);
  };

/** Validates an enum. Pass the values in the order of kube-apiserver's message (usually sorted). */
export const oneOf =
  (...supported: readonly string[]): Fact =>
  (value, at) => {
    if (!supported.includes(asText(value))) at.unsupported('', asText(value), supported);
  };

export const bytesMax = (max: number): Fact =>
  skipsAbsent((value, at) => {
    if (asText(value).length > max) at.tooLong('', max);
  });

export const itemsMax = (max: number): Fact =>
  skipsAbsent((value, at) => {
    if (Array.isArray(value) && value.length > max) at.tooMany('', value.length, max);
  });

/** Validates the name under which a CSI driver registers. */
export const csiDriverName = all(
  required(),
  bytesMax(63),
  format((name) => names.isDns1123Subdomain(name.toLowerCase())),
);

export const quantityNotNegative: Fact = (value, at) => {
  const quantity = quantityOf(value);
  if (quantity !== undefined && isNegative(quantity))
    at.invalid('', formatQuantity(quantity), 'must be greater than or equal to 0');
};

export const positiveQuantity =
  (why: string): Fact =>
  (value, at) => {
    const quantity = quantityOf(value);
    if (quantity !== undefined && quantity.nano <= 0n)
      at.invalid('', formatQuantity(quantity), why);
  };

/** Validates label keys and values, also in a `nodeSelector` or a Service's selector. */
export const labels = skipsAbsent((value, at) => {
  at.errors.push(...validateLabels(textMapOf(value), at.path()));
});

export const annotations = skipsAbsent((value, at) => {
  at.errors.push(...validateAnnotations(textMapOf(value), at.path()));
});

export const labelSelector = skipsAbsent((value, at) => {
  at.errors.push(...validateLabelSelector(value, at.path()));
});
