// Validators for IntOrString fields that hold a count or a percentage of the replicas, such as
// maxUnavailable and maxSurge.
import type { Json } from '../../apimachinery/kube-object.js';
import { validatePercent } from '../../apimachinery/validation/names.js';
import { skipsAbsent } from './validators.js';
import { stringFormat, notNegative } from './value-validators.js';

const percent = stringFormat(validatePercent);

export const intOrPercent = skipsAbsent((value, ctx) => {
  (typeof value === 'string' ? percent : notNegative)(value, ctx);
});

/** Returns undefined if the value is not a percentage. */
const parsePercent = (value: Json | undefined): number | undefined =>
  typeof value === 'string' && validatePercent(value).length === 0
    ? Number.parseInt(value, 10)
    : undefined;

export const atMost100Percent = skipsAbsent((value, ctx) => {
  if ((parsePercent(value) ?? 0) > 100) ctx.invalid('', value, 'must not be greater than 100%');
});

export const isZeroIntOrPercent = (value: Json | undefined): boolean =>
  (typeof value === 'number' ? value : (parsePercent(value) ?? (Number(value) || 0))) === 0;
