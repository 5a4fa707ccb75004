// Tracks the current field path during validation and collects field errors. Field arguments are
// relative to that path: at `spec.ports[1]`, `at.required('name')` reports `spec.ports[1].name`,
// and '' reports the path itself. The path string is built only when an error is reported.
import {
  duplicate,
  type FieldError,
  fieldNotFound,
  forbiddenField,
  invalid,
  required,
  tooLong,
  tooMany,
  unsupported,
  violationsMax,
} from '../../apimachinery/validation/field-error.js';
import type { Json } from '../../apimachinery/kube-object.js';

type Step = string | number;

export class Place<Scope = unknown> {
  readonly errors: FieldError[];
  /** Extra data for validators, such as the old object or the enclosing Pod. Most need none. */
  readonly scope: Scope;
  readonly #root: string;
  readonly #steps: Step[];
  /** Values seen so far in the enclosing list, by field name. Used by `unique`. */
  seen: Map<Step, Set<Json | undefined>> | undefined;

  constructor(scope: Scope, root = '', errors: FieldError[] = [], steps: Step[] = []) {
    this.scope = scope;
    this.errors = errors;
    this.#root = root;
    this.#steps = steps;
  }

  /** Returns a context with the same path and error list but a different scope. */
  with<Inner>(scope: Inner): Place<Inner> {
    return new Place(scope, this.#root, this.errors, this.#steps);
  }

  /** True once the error limit is exceeded. Further errors are dropped. */
  get isFull(): boolean {
    return this.errors.length > violationsMax;
  }

  enter(step: Step): void {
    this.#steps.push(step);
  }

  leave(): void {
    this.#steps.pop();
  }

  /** Removes the last `steps` path segments and returns them. */
  leaveAll(steps: number): readonly Step[] {
    return this.#steps.splice(-steps);
  }

  /** The last path segment: a field name or a list index. */
  get step(): Step {
    return this.#steps.at(-1) ?? '';
  }

  /** Runs a validator on the value of a child field. */
  check<Value extends Json | undefined>(
    field: string,
    value: Value,
    fact: (value: Value, at: Place<Scope>) => void,
  ): void {
    this.enter(field);
    fact(value, this);
    this.leave();
  }

  /** Validates each item of the list at the current path. */
  items<Item extends Json>(
    items: readonly Item[],
    check: (item: Item, at: Place<Scope>, index: number) => void,
  ): void {
    const around = this.seen;
    this.seen = undefined;
    for (const [index, item] of items.entries()) {
      if (this.isFull) break;
      this.enter(index);
      check(item, this, index);
      this.leave();
    }
    this.seen = around;
  }

  /** Validates each item of the list in a child field. */
  each<Item extends Json>(
    field: string,
    items: readonly Item[],
    check: (item: Item, at: Place<Scope>, index: number) => void,
  ): void {
    this.enter(field);
    this.items(items, check);
    this.leave();
  }

  /**
   * Adds an error unless the limit is exceeded. Errors are created lazily, because one
   * comma-separated string can fail a check a million times.
   */
  #tell(make: () => FieldError): void {
    if (!this.isFull) this.errors.push(make());
  }

  path(field = ''): string {
    let path = this.#root;
    for (const step of this.#steps)
      path = join(path, typeof step === 'number' ? `[${step}]` : step);
    return join(path, field);
  }

  required(field = '', why?: string): void {
    this.#tell(() => required(this.path(field), why));
  }

  invalid(field: string, value: Json | undefined, why: string): void {
    this.#tell(() => invalid(this.path(field), value, why));
  }

  /** Like `invalid`, but leaves the value out of the message. */
  wrong(field: string, why: string): void {
    this.#tell(() => ({
      reason: 'FieldValueInvalid',
      field: this.path(field),
      message: `Invalid value: ${why}`,
    }));
  }

  forbidden(field: string, why: string): void {
    this.#tell(() => forbiddenField(this.path(field), why));
  }

  /**
   * Lists `supported` in the order provided. kube-apiserver sorts most of its lists, but not all.
   */
  unsupported(field: string, value: Json | undefined, supported: readonly string[]): void {
    this.#tell(() => unsupported(this.path(field), value, supported));
  }

  duplicate(field: string, value: Json | undefined, why?: string): void {
    this.#tell(() => explained(duplicate(this.path(field), value), why));
  }

  notFound(field: string, value: Json | undefined, why?: string): void {
    this.#tell(() => explained(fieldNotFound(this.path(field), value), why));
  }

  tooLong(field: string, bytesMax: number): void {
    this.#tell(() => tooLong(this.path(field), bytesMax));
  }

  tooMany(field: string, count: number, max: number): void {
    this.#tell(() => tooMany(this.path(field), count, max));
  }
}

const explained = (error: FieldError, why: string | undefined): FieldError =>
  why === undefined ? error : { ...error, message: `${error.message}: ${why}` };

const join = (path: string, step: string): string =>
  path === '' || step === '' || step.startsWith('[') ? path + step : `${path}.${step}`;
