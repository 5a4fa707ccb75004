// Tracks the current field path during validation and collects field errors. Field arguments are
// relative to that path: at `spec.ports[1]`, `ctx.required('name')` reports
// `spec.ports[1].name`, and '' reports the path itself. The path string is built only when an error
// is reported.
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
  maxFieldErrors,
} from '../../apimachinery/validation/field-error.js';
import type { Json } from '../../apimachinery/kube-object.js';
import { type Release, defaultRelease } from '../../releases/release.js';

type PathSegment = string | number;

export class ValidationContext<Scope = unknown> {
  readonly errors: FieldError[];
  /** Extra data for validators, such as the old object or the enclosing Pod. Most need none. */
  readonly scope: Scope;
  /** Decides the rules that not every Kubernetes release has. */
  release: Release = defaultRelease;
  readonly #root: string;
  readonly #steps: PathSegment[];
  /** Values seen so far in the enclosing list, by field name. Used by `unique`. */
  seen: Map<PathSegment, Set<Json | undefined>> | undefined;

  constructor(scope: Scope, root = '', errors: FieldError[] = [], steps: PathSegment[] = []) {
    this.scope = scope;
    this.errors = errors;
    this.#root = root;
    this.#steps = steps;
  }

  /** The scope of an update validator, which is the object (or its spec) before the update. */
  get old(): Scope {
    return this.scope;
  }

  /** Returns a context with the same path and error list but a different scope. */
  withScope<Inner>(scope: Inner): ValidationContext<Inner> {
    return new ValidationContext(scope, this.#root, this.errors, this.#steps).inRelease(
      this.release,
    );
  }

  inRelease(release: Release = defaultRelease): this {
    this.release = release;
    return this;
  }

  /** True once the error limit is exceeded. Further errors are dropped. */
  get isFull(): boolean {
    return this.errors.length > maxFieldErrors;
  }

  enter(step: PathSegment): void {
    this.#steps.push(step);
  }

  leave(): void {
    this.#steps.pop();
  }

  /** Removes the last `steps` path segments and returns them. */
  leaveAll(steps: number): readonly PathSegment[] {
    return this.#steps.splice(-steps);
  }

  /** The last path segment: a field name or a list index. */
  get step(): PathSegment {
    return this.#steps.at(-1) ?? '';
  }

  /** Runs a validator on the value of a child field. */
  check<Value extends Json | undefined>(
    field: string,
    value: Value,
    validator: (value: Value, ctx: ValidationContext<Scope>) => void,
  ): void {
    this.enter(field);
    validator(value, this);
    this.leave();
  }

  /** Validates each item of the list at the current path. */
  items<Item extends Json>(
    items: readonly Item[],
    check: (item: Item, ctx: ValidationContext<Scope>, index: number) => void,
  ): void {
    const outerSeen = this.seen;
    this.seen = undefined;
    let index = 0;
    for (const item of items) {
      if (this.isFull) break;
      this.enter(index);
      check(item, this, index++);
      this.leave();
    }
    this.seen = outerSeen;
  }

  /** Validates each item of the list in a child field. */
  each<Item extends Json>(
    field: string,
    items: readonly Item[],
    check: (item: Item, ctx: ValidationContext<Scope>, index: number) => void,
  ): void {
    this.enter(field);
    this.items(items, check);
    this.leave();
  }

  /**
   * Adds an error unless the limit is exceeded. Errors are created lazily, because one
   * comma-separated string can fail a check a million times.
   */
  #report(createError: () => FieldError): void {
    if (!this.isFull) this.errors.push(createError());
  }

  path(field = ''): string {
    let path = this.#root;
    for (const step of this.#steps)
      path = join(path, typeof step === 'number' ? `[${step}]` : step);
    return join(path, field);
  }

  required(field = '', detail?: string): void {
    this.#report(() => required(this.path(field), detail));
  }

  invalid(field: string, value: Json | undefined, detail: string): void {
    this.#report(() => invalid(this.path(field), value, detail));
  }

  /** Like `invalid`, but leaves the value out of the message. */
  invalidWithoutValue(field: string, detail: string): void {
    this.#report(() => ({
      reason: 'FieldValueInvalid',
      field: this.path(field),
      message: `Invalid value: ${detail}`,
    }));
  }

  forbidden(field: string, detail: string): void {
    this.#report(() => forbiddenField(this.path(field), detail));
  }

  /**
   * Lists `supported` in the order provided. kube-apiserver sorts most of its lists, but not all.
   */
  unsupported(field: string, value: Json | undefined, supported: readonly string[]): void {
    this.#report(() => unsupported(this.path(field), value, supported));
  }

  duplicate(field: string, value: Json | undefined, detail?: string): void {
    this.#report(() => withDetail(duplicate(this.path(field), value), detail));
  }

  notFound(field: string, value: Json | undefined, detail?: string): void {
    this.#report(() => withDetail(fieldNotFound(this.path(field), value), detail));
  }

  tooLong(field: string, maxBytes: number): void {
    this.#report(() => tooLong(this.path(field), maxBytes));
  }

  tooMany(field: string, count: number, max: number): void {
    this.#report(() => tooMany(this.path(field), count, max));
  }
}

const withDetail = (error: FieldError, detail: string | undefined): FieldError =>
  detail === undefined ? error : { ...error, message: `${error.message}: ${detail}` };

const join = (path: string, step: string): string =>
  path === '' || step === '' || step.startsWith('[') ? path + step : `${path}.${step}`;
