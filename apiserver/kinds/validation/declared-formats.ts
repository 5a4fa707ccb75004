// From Kubernetes 1.37 on, declarative validation (KEP-5073) checks the fields that have a
// `+k8s:beta` tag in k8s.io/api, and its errors replace those of the hand-written rules. Each
// validator here has that wording from 1.37 on, and the earlier one before.
import { stringOrEmpty } from '../../apimachinery/kube-object.ts';
import { fieldError } from '../../apimachinery/validation/field-error.ts';
import {
  validateCaselessLongName,
  validateLongName,
  validateShortName,
} from '../../apimachinery/validation/names.ts';
import {
  fromRelease,
  mustBeNonEmpty,
  type FieldValidator,
  type ValidatorSpec,
} from './validators.ts';
import { csiDriverName, dnsLabel, stringFormat, subdomain } from './value-validators.ts';

/** Like `mustBeNonEmpty`, but the error loses its detail in 1.37. */
export const declaredRequired = (detail: string, spec: ValidatorSpec = []): FieldValidator =>
  fromRelease(37, mustBeNonEmpty(spec), mustBeNonEmpty(detail, spec));

export const declaredLabel = fromRelease(37, stringFormat(validateShortName), dnsLabel);
export const declaredSubdomain = fromRelease(37, stringFormat(validateLongName), subdomain);

const driverNameLength: FieldValidator = (name, ctx) => {
  if (stringOrEmpty(name).length <= 63) return;
  const detail = 'may not be more than 63 characters';
  ctx.errors.push(fieldError('FieldValueTooLong', ctx.path(), undefined, detail));
};

export const declaredDriverName = fromRelease(
  37,
  mustBeNonEmpty(driverNameLength, stringFormat(validateCaselessLongName)),
  csiDriverName,
);
