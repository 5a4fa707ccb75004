// Validates the names and quantities of a ResourceList (`limits`, `requests`, `capacity`, `hard`).
import {
  formatQuantity,
  isIntegerQuantity,
  quantityValue,
  type Quantity,
} from '../../apimachinery/quantity.js';
import { isJsonObject } from '../../apimachinery/kube-object.js';
import { type Fact, skipsAbsent } from './validators.js';
import type { Place } from './validation-context.js';
import { isNegative, quantityOf } from './quantities.js';
import {
  isContainerResourceName,
  isHugePages,
  isResourceName,
  isWholeNumbered,
} from './resource-names.js';
import { format } from './value-validators.js';

/** Requires a non-negative quantity, and an integer for resources that cannot be divided. */
export function checkAmount(name: string, amount: Quantity, at: Place): void {
  const refuse = (why: string): void => {
    at.invalid('', formatQuantity(amount), why);
  };
  if (isNegative(amount)) refuse('must be greater than or equal to 0');
  // The quantity is checked first, because checking the name is slower.
  if (!isIntegerQuantity(amount) && isWholeNumbered(name)) refuse('must be an integer');
}

/** Builds a ResourceList validator. `validateName` checks each resource name. */
export const resourceList = (name: Fact): Fact =>
  skipsAbsent((list, at) => {
    if (!isJsonObject(list)) return;
    for (const key of Object.keys(list)) {
      const amount = quantityOf(list[key]);
      if (amount === undefined) continue;
      if (at.isFull) return;
      at.enter(`[${key}]`);
      name(key, at);
      checkAmount(key, amount, at);
      if (isHugePages(key) && !isMultipleOfPage(key, amount)) {
        const shown = formatQuantity(amount);
        at.invalid('', shown, `${shown} is not positive integer multiple of ${key}`);
      }
      at.leave();
    }
  });

export const resourceName = format(isResourceName);
export const containerResourceName = format(isContainerResourceName);

function isMultipleOfPage(name: string, amount: Quantity): boolean {
  const page = quantityOf(name.slice('hugepages-'.length));
  if (page === undefined || page.nano <= 0n || !isIntegerQuantity(page)) return false;
  return quantityValue(amount) % quantityValue(page) === 0n;
}
