// Validators for single values: formats, ranges, enums, sizes and selectors. The messages for name
// formats come from apiserver/apimachinery/validation/names.ts.
import {
  validateCanonicalCidr,
  validateCanonicalIp,
  validateCidr,
  validateInterfaceAddress,
  validateIp,
  validateLegacyIp,
  validateLegacyCidr,
} from '../../apimachinery/ip.ts';
import { stringOrEmpty, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import { validateAnnotations, validateLabels } from '../../apimachinery/validation/object-meta.ts';
import * as names from '../../apimachinery/validation/names.ts';
import { formatQuantity } from '../../apimachinery/quantity.ts';
import { validateLabelSelector } from '../../apimachinery/selectors/label-selector.ts';
import {
  allOf,
  type FieldValidator,
  mustBeNonEmpty,
  skipsAbsent,
  fromRelease,
  ifNonEmpty,
} from './validators.ts';
import { asStringMap, getString } from '../../apimachinery/field-accessors.ts';
import { isNegative, asQuantity } from './quantities.ts';
import {
  type ErrorNotes,
  type FieldError,
  invalid,
} from '../../apimachinery/validation/field-error.ts';

/** @param advise Explains an invalid value, if `check` builds on a format that has advice. */
export function stringFormat(check: names.NameCheck, advise = check.advise): FieldValidator {
  const validator: FieldValidator = (value, ctx) => {
    if (ctx.isFull) return;
    const text = stringOrEmpty(value);
    for (const detail of check(text)) ctx.invalid('', text, detail, advise?.(text));
  };
  // An unset field is validated as '', so it can be skipped if '' is valid.
  return check('').length === 0 ? skipsAbsent(validator) : validator;
}

export const dnsLabel = stringFormat(names.validateDns1123Label);
export const dns1035Label = stringFormat(names.validateDns1035Label);
export const subdomain = stringFormat(names.validateDns1123Subdomain);
export const qualifiedName = stringFormat(names.validateQualifiedName);
export const domainPath = mustBeNonEmpty(stringFormat(names.validateDomainPrefixedPath));
export const pathSegment = stringFormat(names.validatePathSegment);
export const labelValue = stringFormat(names.validateLabelValue);
export const portName = stringFormat(names.validatePortName);
export const envVarName = stringFormat(names.validateEnvVarName);
export const configMapKey = stringFormat(names.validateConfigMapKey);
export const strictIp = stringFormat(validateIp);
export const strictCidr = stringFormat(validateCidr);
export const ip = fromRelease('StrictIPCIDRValidation', strictIp, stringFormat(validateLegacyIp));
export const cidr = fromRelease(
  'StrictIPCIDRValidation',
  strictCidr,
  stringFormat(validateLegacyCidr),
);
export const canonicalIp = stringFormat(validateCanonicalIp);
export const canonicalCidr = stringFormat(validateCanonicalCidr);
export const interfaceAddress = stringFormat(validateInterfaceAddress);

/**
 * Creates a factory for validators that consist of a predicate and an error message. An unset field
 * is tested as its zero value.
 */
const predicateValidator =
  <Value extends Json>(read: (value: Json | undefined) => Value) =>
  (predicate: (value: Value) => boolean, detail: string, notes?: ErrorNotes): FieldValidator => {
    const validator: FieldValidator = (value, ctx) => {
      const actual = read(value);
      if (!predicate(actual)) ctx.invalid('', actual, detail, notes);
    };
    return predicate(read(undefined)) ? skipsAbsent(validator) : validator;
  };

const numberWhere = predicateValidator((value) =>
  typeof value === 'number' || typeof value === 'bigint' ? Number(value) : 0,
);
export const stringWhere = predicateValidator(stringOrEmpty);
export const listWhere = predicateValidator((value) => (Array.isArray(value) ? value : []));

export const atLeast = (
  min: number,
  detail = `must be greater than or equal to ${min}`,
): FieldValidator => numberWhere((value) => value >= min, detail);
export const atMost = (
  max: number,
  detail = `must be less than or equal to ${max}`,
): FieldValidator => numberWhere((value) => value <= max, detail);
export function between(min: number, max: number, detail?: string): FieldValidator {
  const isInRange = (value: number): boolean => value >= min && value <= max;
  const predicate = `must be between ${min} and ${max}`;
  return detail === undefined
    ? numberWhere(isInRange, `${predicate}, inclusive`, { predicate })
    : numberWhere(isInRange, detail);
}

/** Rejects a list that has other items in addition to the wildcard `*`. */
export const wildcardAlone = (noun: string): FieldValidator =>
  listWhere(
    (values) => values.length <= 1 || !values.includes('*'),
    `if '*' is present, must not specify other ${noun}`,
  );

export const notNegative = atLeast(0);
export const portNumber = between(1, 65_535);

/** A port that has a number or a name. In quotes, a number is read as a name. */
export const portReference = stringFormat(names.validatePortName, (text) =>
  /^[1-9]\d{0,4}$/.test(text)
    ? {
        predicate: 'is read as the name of a port',
        hint: 'remove the quotes to make it a number',
        corrections: [Number(text)],
      }
    : undefined,
);

export const portNumberOrName: FieldValidator = (value, ctx) => {
  (typeof value === 'string' ? portReference : portNumber)(value, ctx);
};

/**
 * Always reports a Forbidden error. Use `ifSet(forbidden(detail))` for a field that must be unset.
 */
export const forbidden =
  (detail: string, notes?: ErrorNotes): FieldValidator =>
  (_value, ctx) => {
    ctx.forbidden('', detail, notes);
  };

/** Like `forbidden`, but reports an Invalid error. */
export const alwaysInvalid =
  (detail: string, notes?: ErrorNotes): FieldValidator =>
  (value, ctx) => {
    ctx.invalid('', value, detail, notes);
  };

/** Validates an enum. Pass the values in the order of kube-apiserver's message (usually sorted). */
export const oneOf =
  (...supported: readonly string[]): FieldValidator =>
  (value, ctx) => {
    if (!supported.includes(stringOrEmpty(value)))
      ctx.unsupported('', stringOrEmpty(value), supported);
  };

export const protocol = ifNonEmpty(oneOf('SCTP', 'TCP', 'UDP'));

export const maxBytes = (max: number): FieldValidator =>
  skipsAbsent((value, ctx) => {
    if (Buffer.byteLength(stringOrEmpty(value)) > max) ctx.tooLong('', max);
  });

export const maxItems = (max: number): FieldValidator =>
  skipsAbsent((value, ctx) => {
    if (Array.isArray(value) && value.length > max) ctx.tooMany('', value.length, max);
  });

const csiDriverNameFormat = allOf(
  maxBytes(63),
  stringFormat(
    (name) => names.validateDns1123Subdomain(name.toLowerCase()),
    names.validateDns1123Subdomain.advise,
  ),
);
export const csiDriverName = fromRelease(35, mustBeNonEmpty(csiDriverNameFormat), [
  mustBeNonEmpty(),
  csiDriverNameFormat,
]);

export const quantityNotNegative: FieldValidator = (value, ctx) => {
  const quantity = asQuantity(value);
  if (quantity !== undefined && isNegative(quantity))
    ctx.invalid('', formatQuantity(quantity), 'must be greater than or equal to 0');
};

export const positiveQuantity =
  (detail: string): FieldValidator =>
  (value, ctx) => {
    const quantity = asQuantity(value);
    if (quantity !== undefined && quantity.nano <= 0n)
      ctx.invalid('', formatQuantity(quantity), detail);
  };

/** Validates label keys and values, also in a `nodeSelector` or a Service's selector. */
export const labels = skipsAbsent((value, ctx) => {
  ctx.errors.push(...validateLabels(asStringMap(value), ctx.path()));
});

export const annotations = skipsAbsent((value, ctx) => {
  ctx.errors.push(...validateAnnotations(asStringMap(value), ctx.path()));
});

export const labelSelector = skipsAbsent((value, ctx) => {
  ctx.errors.push(...validateLabelSelector(value, ctx.path()));
});

/** Validates `name` and `generateName` of a kind whose name follows from the fields `reads`. */
export const validateFixedName = (
  object: JsonObject,
  expected: string,
  detail: string,
  reads: readonly string[],
): FieldError[] =>
  ['generateName', 'name'].flatMap((field) => {
    const name = getString(object, 'metadata', field);
    return name === '' || name === expected
      ? []
      : invalid(`metadata.${field}`, name, detail, { reads });
  });
