// Validates the names and quantities of a ResourceList (`limits`, `requests`, `capacity`, `hard`).
import {
  formatQuantity,
  isIntegerQuantity,
  quantityValue,
  type Quantity,
} from '../../apimachinery/quantity.ts';
import { isJsonObject } from '../../apimachinery/kube-object.ts';
import { type FieldValidator, skipsAbsent } from './validators.ts';
import type { ValidationContext } from './validation-context.ts';
import { isNegative, asQuantity } from './quantities.ts';
import {
  validateContainerResourceName,
  isHugePages,
  validateResourceName,
  isIntegerResource,
} from './resource-names.ts';
import { stringFormat } from './value-validators.ts';
import { validateQualifiedName } from '../../apimachinery/validation/names.ts';
import type { ErrorNotes } from '../../apimachinery/validation/field-error.ts';

/** Requires a non-negative quantity, and an integer for resources that cannot be divided. */
export function checkResourceQuantity(
  name: string,
  quantity: Quantity,
  ctx: ValidationContext,
): void {
  const reject = (detail: string): void => {
    ctx.invalid('', formatQuantity(quantity), detail);
  };
  if (isNegative(quantity)) reject('must be greater than or equal to 0');
  // The quantity is checked first, because checking the name is slower.
  if (!isIntegerQuantity(quantity) && isIntegerResource(name)) reject('must be an integer');
}

/** Builds a ResourceList validator. `validateName` checks each resource name. */
export const resourceList = (validateName: FieldValidator): FieldValidator =>
  skipsAbsent((list, ctx) => {
    if (!isJsonObject(list)) return;
    for (const key of Object.keys(list)) {
      const quantity = asQuantity(list[key]);
      if (quantity === undefined) continue;
      if (ctx.isFull) return;
      ctx.enter(`[${key}]`);
      validateName(key, ctx);
      checkResourceQuantity(key, quantity, ctx);
      if (isHugePages(key) && !isMultipleOfPage(key, quantity)) {
        const formatted = formatQuantity(quantity);
        ctx.invalid('', formatted, `${formatted} is not positive integer multiple of ${key}`);
      }
      ctx.leave();
    }
  });

export const resourceName = stringFormat(validateResourceName, adviseResourceName);
export const containerResourceName = stringFormat(
  validateContainerResourceName,
  (name) =>
    adviseResourceName(name) ?? {
      hint: 'use cpu, memory, ephemeral-storage, or a name such as nvidia.com/gpu',
    },
);

export function adviseResourceName(name: string): ErrorNotes | undefined {
  return validateQualifiedName(name).length > 0 ? validateQualifiedName.advise?.(name) : undefined;
}

function isMultipleOfPage(name: string, quantity: Quantity): boolean {
  const page = asQuantity(name.slice('hugepages-'.length));
  if (page === undefined || page.nano <= 0n || !isIntegerQuantity(page)) return false;
  return quantityValue(quantity) % quantityValue(page) === 0n;
}
