// A DSL for API validation. Each type is a table that maps field names to their validators:
//
//   const containerPort = objectValidator({
//     name: ifNonEmpty(portName),
//     containerPort: mustBeNonEmpty(portNumber),
//   });
//   const container = objectValidator(
//     {
//       name: mustBeNonEmpty(dnsLabel),
//       ports: eachItem(containerPort),      // A named type.
//       securityContext: { runAsUser: uid }, // An inline type.
//     },
//     checkMounts, // A cross-field check: (object, ctx) => void.
//   );
//
// An array applies several validators to one field. Errors are reported in table order, in
// kube-apiserver's wording. An unset field is validated as its Go zero value ('' or 0), unless its
// validator is wrapped in `ifNonEmpty`, `ifSet`, `mustBeNonEmpty` or `mustBeSet`.
//
// See value-validators.ts for scalars (`dnsLabel`, `oneOf`) and union-validators.ts for fields that
// require or exclude each other.
import type { ErrorNotes, FieldError } from '../../apimachinery/validation/field-error.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.ts';
import { isZero, valueAt, decodedEqual } from '../../apimachinery/field-accessors.ts';
import { ValidationContext } from './validation-context.ts';
import type { GateName } from '../../releases/gates.ts';
import type { Release } from '../../releases/release.ts';

/** Validates one value and reports errors to `ctx`, which points at that value. */
export interface FieldValidator<Scope = unknown> {
  (value: Json | undefined, ctx: ValidationContext<Scope>): void;
  /** If true, the validator is not called for unset fields. Most fields are unset. */
  readonly skipsAbsent?: boolean;
}
/** Validates several fields of an object together. */
export interface ObjectValidator<Scope = unknown> {
  (object: JsonObject, ctx: ValidationContext<Scope>): void;
  /** The validator is skipped if the object has none of these fields. See `ifAnySet`. */
  readonly triggers?: readonly string[];
  /** The arguments of `objectValidator`, which an enclosing one merges with its own. */
  readonly parts?: readonly ObjectPart<Scope>[];
}
type ObjectPart<Scope> = ValidatorTable<Scope> | ObjectValidator<Scope>;
/** A validator, an array of specs that all apply, or a table of nested fields. */
export type ValidatorSpec<Scope = unknown> =
  | FieldValidator<Scope>
  | readonly ValidatorSpec<Scope>[]
  | ValidatorTable<Scope>;
export interface ValidatorTable<Scope = unknown> {
  readonly [field: string]: ValidatorSpec<Scope>;
}

/**
 * Builds the validator of a type from field tables and cross-field checks, which run in order. An
 * unset object is valid.
 */
export function objectValidator<Scope = unknown>(
  ...parts: readonly ObjectPart<Scope>[]
): FieldValidator<Scope> {
  let plan: Plan<Scope> | undefined;
  const validator: FieldValidator<Scope> = (object, ctx) => {
    if (!isJsonObject(object)) return;
    const { bits, steps } = (plan ??= compilePlan(parts));
    let present = alwaysMask;
    if (bits.size > 0) for (const field in object) present |= bits.get(field) ?? 0;
    for (const { field, check, mask } of steps) {
      if ((mask & present) === 0) continue;
      if (field === undefined) check(object, ctx);
      else {
        const value = object[field];
        if (value !== undefined || mask === alwaysMask) ctx.check(field, value, check);
      }
    }
  };
  return Object.assign(validator, { skipsAbsent: true, parts });
}

/** Declares that a cross-field check accepts any object that has none of these fields. */
export const ifAnySet = <Scope>(
  triggers: readonly string[],
  check: ObjectValidator<Scope>,
): ObjectValidator<Scope> => Object.assign(check, { triggers });

/**
 * An object omits most fields of its type, and looking up a missing property is slower than listing
 * the existing ones. So each optional field has a bit, and the object's keys select the steps to
 * run. Fields of a large type share bits, which only costs a needless step.
 */
interface Plan<Scope> {
  readonly bits: ReadonlyMap<string, number>;
  readonly steps: readonly Step<Scope>[];
}

interface Step<Scope> {
  /** Undefined for a cross-field check. */
  readonly field: string | undefined;
  readonly check: FieldValidator<Scope>;
  /** The bits of the fields that make the step run. */
  readonly mask: number;
}

/** The mask of a step that runs for every object. The bits of fields are the 29 above it. */
const alwaysMask = 1;

function compilePlan<Scope>(parts: readonly ObjectPart<Scope>[]): Plan<Scope> {
  const bits = new Map<string, number>();
  const steps: Step<Scope>[] = [];
  const addBit = (mask: number, field: string): number => {
    const bit = bits.get(field) ?? 2 << (bits.size % 29);
    bits.set(field, bit);
    return mask | bit;
  };
  const add = (part: ObjectPart<Scope>): void => {
    if (typeof part !== 'function')
      for (const [field, spec] of Object.entries(part)) {
        const check = toValidator(spec);
        steps.push({
          field,
          check,
          mask: check.skipsAbsent === true ? addBit(0, field) : alwaysMask,
        });
      }
    else if (part.parts) part.parts.forEach(add);
    else {
      // Safe because it is only called with objects.
      const check = part as FieldValidator<Scope>;
      steps.push({ field: undefined, check, mask: part.triggers?.reduce(addBit, 0) ?? alwaysMask });
    }
  };
  parts.forEach(add);
  return { bits, steps };
}

/** Marks a validator that accepts unset fields, so that it can be skipped for them. */
export const skipsAbsent = <Scope>(validator: FieldValidator<Scope>): FieldValidator<Scope> =>
  Object.assign(validator, { skipsAbsent: true });

export function toValidator<Scope>(spec: ValidatorSpec<Scope>): FieldValidator<Scope> {
  if (typeof spec === 'function') return spec;
  return isSpecArray(spec) ? allOf(...spec) : objectValidator(spec);
}

const isSpecArray = <Scope>(spec: ValidatorSpec<Scope>): spec is readonly ValidatorSpec<Scope>[] =>
  Array.isArray(spec);

/** Runs every validator, like an array in a field table. */
export function allOf<Scope>(...specs: readonly ValidatorSpec<Scope>[]): FieldValidator<Scope> {
  const validators = specs.map(toValidator);
  const [only] = validators;
  if (only !== undefined && validators.length === 1) return only;
  const validator: FieldValidator<Scope> = (value, ctx) => {
    for (const validate of validators) validate(value, ctx);
  };
  return validators.every((validate) => validate.skipsAbsent === true)
    ? skipsAbsent(validator)
    : validator;
}

/** Runs the validators in order and stops after the first one that reports an error. */
export function stopAtFirstError<Scope>(
  ...specs: readonly ValidatorSpec<Scope>[]
): FieldValidator<Scope> {
  const validators = specs.map(toValidator);
  return (value, ctx) => {
    const before = ctx.errors.length;
    for (const validator of validators) {
      validator(value, ctx);
      if (ctx.errors.length > before) return;
    }
  };
}

const isAbsent = (value: Json | undefined): value is undefined | null =>
  value === undefined || value === null;

/**
 * Reports a Required error if the field is unset or a zero value, and otherwise runs the
 * validators. A string argument becomes the error detail.
 */
export function mustBeNonEmpty<Scope = unknown>(
  ...args: readonly (string | ValidatorSpec<Scope>)[]
): FieldValidator<Scope> {
  const detail = args.find((arg) => typeof arg === 'string');
  const validate = allOf(...args.filter((arg) => typeof arg !== 'string'));
  return (value, ctx) => {
    if (isZero(value)) ctx.required('', detail);
    else validate(value, ctx);
  };
}

/** Runs the validators unless the field is unset or a zero value. */
export function ifNonEmpty<Scope>(...args: readonly ValidatorSpec<Scope>[]): FieldValidator<Scope> {
  const validate = allOf(...args);
  return skipsAbsent((value, ctx) => {
    if (!isZero(value)) validate(value, ctx);
  });
}

/** Runs the validators if the field is set, even to a zero value. Use it for Go pointer fields. */
export function ifSet<Scope>(...args: readonly ValidatorSpec<Scope>[]): FieldValidator<Scope> {
  const validate = allOf(...args);
  return skipsAbsent((value, ctx) => {
    if (!isAbsent(value)) validate(value, ctx);
  });
}

/** Like `mustBeNonEmpty`, but a zero value counts as set. */
export function mustBeSet<Scope = unknown>(
  ...args: readonly (string | ValidatorSpec<Scope>)[]
): FieldValidator<Scope> {
  const detail = args.find((arg) => typeof arg === 'string');
  const validate = allOf(...args.filter((arg) => typeof arg !== 'string'));
  return (value, ctx) => {
    if (isAbsent(value)) ctx.required('', detail);
    else validate(value, ctx);
  };
}

/** Validates an unset object as an empty one. Use it for non-pointer Go structs. */
export function evenIfUnset<Scope>(spec: ValidatorSpec<Scope>): FieldValidator<Scope> {
  const validate = toValidator(spec);
  return (value, ctx) => {
    validate(isJsonObject(value) ? value : {}, ctx);
  };
}

/** Validates with `spec` from a minor release or a gate on, and with `before` until then. */
export function fromRelease<Scope>(
  since: number | GateName,
  spec: ValidatorSpec<Scope>,
  before: ValidatorSpec<Scope> = [],
): FieldValidator<Scope> {
  const [current, earlier] = [toValidator(spec), toValidator(before)];
  const validator: FieldValidator<Scope> = (value, ctx) => {
    (ctx.release.hasRule(since) ? current : earlier)(value, ctx);
  };
  return current.skipsAbsent && earlier.skipsAbsent ? skipsAbsent(validator) : validator;
}

export function eachItem<Scope>(spec: ValidatorSpec<Scope>): FieldValidator<Scope> {
  const item = toValidator(spec);
  return skipsAbsent((value, ctx) => {
    if (Array.isArray(value) && value.length > 0) ctx.items(value, item);
  });
}

/** Validates every key of a map. Errors are reported on the entry, such as `data[key]`. */
export const eachKey = <Scope>(key: FieldValidator<Scope>): FieldValidator<Scope> =>
  skipsAbsent((value, ctx) => {
    if (!isJsonObject(value)) return;
    for (const name of Object.keys(value)) {
      if (ctx.isFull) return;
      ctx.check(`[${name}]`, name, key);
    }
  });

/**
 * Records the value and returns true if an earlier item of the enclosing list had it in this field.
 */
export function isRepeated(value: Json = '', ctx: ValidationContext): boolean {
  // The items of a list of scalars have no field name, so they share the key ''.
  const step = typeof ctx.step === 'number' ? '' : ctx.step;
  ctx.seen ??= new Map<string, Set<Json | undefined>>();
  const seen = ctx.seen.get(step) ?? new Set();
  ctx.seen.set(step, seen);
  const countBefore = seen.size;
  return seen.add(value).size === countBefore;
}

/** Requires the value to be unique among the items of the enclosing list. */
export const unique: FieldValidator = (value, ctx) => {
  if (isRepeated(value, ctx)) ctx.duplicate('', value ?? '');
};

/** Requires a field to be unique among list items, and reports the error on the whole item. */
export const uniqueBy =
  (field: string): ObjectValidator =>
  (item, ctx) => {
    unique(item[field], ctx);
  };

/** Adds notes for the diagnostics, such as a hint, to each error of a validator. */
export function annotated<Scope>(
  spec: ValidatorSpec<Scope>,
  notes: ErrorNotes | ((error: FieldError) => ErrorNotes | undefined),
): FieldValidator<Scope> {
  const validate = toValidator(spec);
  const notesOf = typeof notes === 'function' ? notes : (): ErrorNotes => notes;
  const validator: FieldValidator<Scope> = (value, ctx) => {
    const before = ctx.errors.length;
    validate(value, ctx);
    if (ctx.errors.length > before) ctx.annotateSince(before, notesOf);
  };
  return validate.skipsAbsent === true ? skipsAbsent(validator) : validator;
}

/** Reports errors under another field name, to match kube-apiserver's spelling (or typo). */
export const reportAs =
  <Value, Scope>(
    step: string | number,
    check: (value: Value, ctx: ValidationContext<Scope>) => void,
  ) =>
  (value: Value, ctx: ValidationContext<Scope>): void => {
    ctx.checkElsewhere(1, step, value, check);
  };

/** Reports errors `steps` levels above the value, as kube-apiserver does for some fields. */
export const reportLevelsUp =
  <Value, Scope>(steps: number, check: (value: Value, ctx: ValidationContext<Scope>) => void) =>
  (value: Value, ctx: ValidationContext<Scope>): void => {
    ctx.checkElsewhere(steps, undefined, value, check);
  };

/** Omits a list item's index from its error paths, as kube-apiserver does for some lists. */
export const reportWithoutIndex = <Value, Scope>(
  check: (value: Value, ctx: ValidationContext<Scope>) => void,
) => reportLevelsUp(1, check);

/** Builds a strategy's `validate` function from field tables and cross-field checks. */
export function createValidator(
  ...args: readonly (ValidatorTable | ObjectValidator)[]
): (object: KubeObject, release: Release) => FieldError[] {
  const validate = objectValidator(...args);
  return (object, release) => {
    const ctx = new ValidationContext(undefined).inRelease(release);
    validate(object, ctx);
    return ctx.errors;
  };
}

/**
 * Builds a strategy's `validateUpdate` or `validateStatusUpdate` function. The validators receive
 * the old object as `ctx.old`.
 */
export const createUpdateValidator =
  (...validators: readonly ObjectValidator<KubeObject>[]) =>
  (object: KubeObject, old: KubeObject, release: Release): FieldError[] => {
    const ctx = new ValidationContext(old).inRelease(release);
    for (const validate of validators) validate(object, ctx);
    return ctx.errors;
  };

/** Builds a `validateStatusUpdate` function that does not need the old object. */
export const createStatusValidator = (...args: readonly (ValidatorTable | ObjectValidator)[]) =>
  createUpdateValidator(objectValidator(...args));

/** A field path, optionally paired with the path that kube-apiserver reports for it. */
type ImmutablePath = string | readonly [path: string, reportedPath: string];

/** Rejects changes to the fields at these paths, such as `spec.selector`. */
export function immutableFields(...fields: readonly ImmutablePath[]): ObjectValidator<KubeObject> {
  const entries = fields.map((field) => {
    const [path, reportedPath] = typeof field === 'string' ? [field, field] : field;
    return { keys: path.split('.'), reportedPath };
  });
  return (object, ctx) => {
    for (const { keys, reportedPath } of entries) {
      const value = valueAt(object, keys);
      if (!decodedEqual(value, valueAt(ctx.old, keys)))
        ctx.invalid(reportedPath, value ?? null, 'field is immutable');
    }
  };
}

/** For the fields that declarative validation checks from 1.37 on, whose errors have no value. */
export function declaredImmutable(...paths: readonly string[]): ObjectValidator<KubeObject> {
  const withValues = immutableFields(...paths);
  return (object, ctx) => {
    const before = ctx.errors.length;
    withValues(object, ctx);
    if (!ctx.release.hasRule(37)) return;
    for (const { field, detail } of ctx.errors.splice(before)) ctx.invalid(field, null, detail);
  };
}

/** Builds a `validateUpdate` function that only checks for changes to immutable fields. */
export const immutable = (...fields: readonly ImmutablePath[]) =>
  createUpdateValidator(immutableFields(...fields));

export interface ValidationStep<Scope> {
  readonly rule: ObjectValidator<Scope>;
  /**
   * If this step reports an error, skips the later steps, whose errors would only follow from it.
   */
  readonly stopsOnError?: true;
}

/** Runs validators in sequence, with the option to stop early after an error. */
export const shortCircuit =
  <Scope>(...steps: readonly ValidationStep<Scope>[]): ObjectValidator<Scope> =>
  (object, ctx) => {
    for (const { rule, stopsOnError } of steps) {
      const before = ctx.errors.length;
      rule(object, ctx);
      if (stopsOnError && ctx.errors.length > before) return;
    }
  };
