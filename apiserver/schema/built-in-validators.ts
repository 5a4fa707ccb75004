// Validates built-in types with the code that ajv generated at build time (compile-validators.ts),
// loading each type's validator on first use. On a failure, the generated code calls the Walk
// method named after the keyword. Errors use Kubernetes' messages and field paths.
import assert from 'node:assert/strict';
import { runInThisContext } from 'node:vm';
import {
  tooManyErrors,
  duplicate,
  invalid,
  notSupported,
  required,
  tooMany,
  maxFieldErrors,
  type FieldError,
} from '../apimachinery/validation/field-error.ts';
import type { Json, JsonObject } from '../apimachinery/kube-object.ts';
import { readPackageFile } from '../paths.ts';
import { typeOf } from './compile-type.ts';
import { repeatedItems } from './unique-items.ts';
import { compareRanks, resolvePointer } from './field-path.ts';
import { missedPaths, type Choices } from './json-schema.ts';
import type { SchemaName, TypeRegistry } from './type-registry.ts';

type GeneratedValidator = (
  this: Walk,
  value: Json,
  context: { readonly instancePath: string },
) => void;

/**
 * Returns all errors in field order. `schemaName` must name a built-in type. The struct `skipped`
 * is not validated.
 */
export function validateBuiltIn(
  object: JsonObject,
  schemaName: SchemaName,
  types: TypeRegistry,
  skipped?: Json,
): FieldError[] {
  const walk = new Walk(types, skipped);
  walk.struct(object, schemaName, '');
  return walk.violations(schemaName);
}

/** All servers in the process share the loaded validators. */
const validators = new Map<SchemaName, GeneratedValidator>();
/** The output of scripts/build-validators.mjs, in which each line is `NAME<tab>FUNCTION`. */
let generatedCode: string | undefined;

function validatorOf(name: SchemaName): GeneratedValidator {
  const known = validators.get(name);
  if (known !== undefined) return known;
  generatedCode ??= readPackageFile('dist/bundle/type-checks.txt', 'latin1');
  const head = `\n${name}\t`;
  const start = generatedCode.indexOf(head);
  assert(start >= 0, `no check was built for ${name}`);
  const text = generatedCode.slice(start + head.length, generatedCode.indexOf('\n', start + 1));
  // Safe because compile-validators.ts generated the function.
  const validator = runInThisContext(`(${text})`, { filename: name }) as GeneratedValidator;
  validators.set(name, validator);
  return validator;
}

interface Finding {
  /** JSON pointer. */
  readonly pointer: string;
  readonly errorAt: (field: string) => FieldError;
}

/** One validation pass. Generated code calls its methods by name, so they must not be renamed. */
class Walk {
  readonly #types: TypeRegistry;
  readonly #skipped: Json | undefined;
  readonly #found: Finding[] = [];
  /** The schema whose validator is running. */
  #owner: SchemaName = '';

  constructor(types: TypeRegistry, skipped: Json | undefined) {
    this.#skipped = skipped;
    this.#types = types;
  }

  violations(schemaName: SchemaName): FieldError[] {
    if (this.#found.length === 0) return [];
    const type = typeOf(schemaName, this.#types);
    const errors = this.#found
      .map(({ pointer, errorAt }) => ({ errorAt, ...resolvePointer(pointer, type) }))
      .sort((a, b) => compareRanks(a.ranks, b.ranks))
      .map(({ field, errorAt }) => errorAt(field));
    return this.#isFull ? [...errors, tooManyErrors] : errors;
  }

  get #isFull(): boolean {
    return this.#found.length >= maxFieldErrors;
  }

  #report(pointer: string, errorAt: (field: string) => FieldError): void {
    if (!this.#isFull) this.#found.push({ pointer, errorAt });
  }

  struct(value: Json, name: SchemaName, pointer: string): void {
    if (this.#isFull || value === this.#skipped) return;
    const outer = this.#owner;
    this.#owner = name;
    validatorOf(name).call(this, value, { instancePath: pointer });
    this.#owner = outer;
  }

  /**
   * Reports a missing required field. `struct` and the methods below implement the keywords of
   * json-schema.ts.
   */
  needs(member: string, pointer: string): void {
    for (const path of missedPaths(this.#owner, member, this.#types))
      this.#report([pointer, ...path].join('/'), (field) => required(field));
  }

  choices(value: Json, { supported }: Choices, pointer: string): void {
    if (typeof value === 'string')
      this.#report(pointer, (field) => notSupported(field, value, supported));
  }

  atLeast(value: Json, bound: number, pointer: string): void {
    this.#report(pointer, (field) =>
      invalid(field, value, `must be greater than or equal to ${bound}`),
    );
  }

  atMost(value: Json, bound: number, pointer: string): void {
    this.#report(pointer, (field) =>
      invalid(field, value, `must be less than or equal to ${bound}`),
    );
  }

  atMostItems(list: readonly Json[], max: number, pointer: string): void {
    this.#report(pointer, (field) => tooMany(field, list.length, max));
  }

  distinct(list: readonly Json[], member: string, pointer: string): void {
    const below = member === '' ? '' : `.${member}`;
    for (const { index, value } of repeatedItems(list, member, maxFieldErrors))
      this.#report(`${pointer}/${index}`, (item) => duplicate(item + below, value));
  }
}
