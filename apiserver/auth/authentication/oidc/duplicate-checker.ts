// Reports a Duplicate field error for each repeated value in a list.
import { duplicate, type FieldError } from '../../../apimachinery/validation/field-error.ts';

export class DuplicateChecker {
  readonly #seen = new Set<string>();
  readonly #errors: FieldError[];

  constructor(errors: FieldError[]) {
    this.#errors = errors;
  }

  /** Returns true if the value has not been seen before. Otherwise, it records an error. */
  isNew(value: string, field: string): boolean {
    if (this.#seen.has(value)) {
      this.#errors.push(duplicate(field, value));
      return false;
    }
    this.#seen.add(value);
    return true;
  }
}
