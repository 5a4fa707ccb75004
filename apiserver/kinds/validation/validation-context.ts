// Tracks the current field path during validation and collects field errors. Field arguments are
// relative to that path: at `spec.ports[1]`, `ctx.required('name')` reports
// `spec.ports[1].name`, and '' reports the path itself. The path string is built only when an error
// is reported.
import {
  duplicate,
  type ErrorNotes,
  type FieldError,
  fieldNotFound,
  forbiddenField,
  invalid,
  invalidWithoutValue,
  required,
  tooLong,
  tooMany,
  unsupported,
  maxFieldErrors,
  withNotes,
} from '../../apimachinery/validation/field-error.ts';
import type { Json } from '../../apimachinery/kube-object.ts';
import { type Release, defaultRelease } from '../../releases/release.ts';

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

  /**
   * Runs a validator whose errors kube-apiserver reports `levels` steps further up, and there under
   * `step` if that is given. The errors keep their real path as `manifestField`.
   */
  checkElsewhere<Value>(
    levels: number,
    step: PathSegment | undefined,
    value: Value,
    validator: (value: Value, ctx: ValidationContext<Scope>) => void,
  ): void {
    const before = this.errors.length;
    const removed = this.#steps.splice(-levels);
    if (step !== undefined) this.enter(step);
    validator(value, this);
    const reportedPath = this.errors.length > before ? this.path() : undefined;
    if (step !== undefined) this.leave();
    for (const each of removed) this.enter(each);
    if (reportedPath === undefined) return;
    this.annotateSince(before, ({ field, manifestField = field }) => ({
      manifestField: this.path(manifestField.slice(reportedPath.length).replace(/^\./, '')),
    }));
  }

  /** Adds notes to the errors that were reported after the first `count`. */
  annotateSince(count: number, notesOf: (error: FieldError) => ErrorNotes | undefined): void {
    for (const error of this.errors.splice(count))
      this.errors.push(withNotes(error, notesOf(error)));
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
  #report(createError: () => FieldError, notes?: ErrorNotes): void {
    if (!this.isFull) this.errors.push(withNotes(createError(), notes));
  }

  path(field = ''): string {
    let path = this.#root;
    for (const step of this.#steps)
      path = join(path, typeof step === 'number' ? `[${step}]` : step);
    return join(path, field);
  }

  required(field = '', detail?: string, notes?: ErrorNotes): void {
    this.#report(() => required(this.path(field), detail), notes);
  }

  invalid(field: string, value: Json | undefined, detail: string, notes?: ErrorNotes): void {
    this.#report(() => invalid(this.path(field), value, detail), notes);
  }

  /** Like `invalid`, but leaves the value out of the message. */
  invalidWithoutValue(field: string, detail: string, notes?: ErrorNotes): void {
    this.#report(() => invalidWithoutValue(this.path(field), detail), notes);
  }

  forbidden(field: string, detail: string, notes?: ErrorNotes): void {
    this.#report(() => forbiddenField(this.path(field), detail), notes);
  }

  /**
   * Lists `supported` in the order provided. kube-apiserver sorts most of its lists, but not all.
   */
  unsupported(
    field: string,
    value: Json | undefined,
    supported: readonly string[],
    notes?: ErrorNotes,
  ): void {
    this.#report(() => unsupported(this.path(field), value, supported), notes);
  }

  duplicate(field: string, value: Json | undefined, detail?: string, notes?: ErrorNotes): void {
    this.#report(() => duplicate(this.path(field), value, detail), notes);
  }

  notFound(field: string, value: Json | undefined, detail?: string, notes?: ErrorNotes): void {
    this.#report(() => fieldNotFound(this.path(field), value, detail), notes);
  }

  tooLong(field: string, maxBytes: number): void {
    this.#report(() => tooLong(this.path(field), maxBytes));
  }

  tooMany(field: string, count: number, max: number): void {
    this.#report(() => tooMany(this.path(field), count, max));
  }
}

const join = (path: string, step: string): string =>
  path === '' || step === '' || step.startsWith('[') ? path + step : `${path}.${step}`;
