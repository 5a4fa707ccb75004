// Validators for IntOrString fields that hold a count or a percentage of the replicas, such as
// maxUnavailable and maxSurge.
import type { Json } from '../../apimachinery/kube-object.ts';
import { validatePercent } from '../../apimachinery/validation/names.ts';
import { skipsAbsent } from './validators.ts';
import { stringFormat, notNegative } from './value-validators.ts';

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
