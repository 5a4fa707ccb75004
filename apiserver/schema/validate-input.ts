// Validates what a user wrote, such as a scenario or a fault rule, against schemas/*.schema.json,
// with the code that ajv generated at build time (scripts/build-validators.mjs). An error names the
// field and what it accepts, which is the `title` of its schema or follows from the keywords.
import assert from 'node:assert/strict';
import { compileFunction } from 'node:vm';
import { InputError, isRecord, isString, show, within } from '../../runtime/options/fields.ts';
import { parseGoDuration } from '../apimachinery/duration.ts';
import { readDocuments } from '../apimachinery/manifest-reader.ts';
import { parseQuantity } from '../apimachinery/quantity.ts';
import type { FieldPath } from '../apimachinery/yaml/field-line.ts';
import { readPackageFile } from '../paths.ts';

/** A schema file, or one of its `definitions`. */
type SchemaName = `${'config' | 'scenario' | 'test-rules' | 'pod-behaviors'}${'' | `#${string}`}`;

interface Schema {
  readonly title?: string;
  readonly type?: string;
  readonly enum?: readonly (string | number)[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly maxProperties?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: unknown;
}

/** An error of ajv with the option `verbose`. */
interface Violation {
  readonly keyword: string;
  readonly instancePath: string;
  readonly params: { readonly missingProperty?: string };
  readonly parentSchema: Schema;
  readonly data: unknown;
}

type Validator = ((value: unknown) => boolean) & { readonly errors: readonly Violation[] };

export class SchemaViolation extends InputError {
  /** The keys and list indexes that lead to the field, with which a caller can find its line. */
  readonly path: FieldPath;

  constructor(message: string, violation: Violation) {
    super(message);
    const keys = violation.instancePath.split('/').slice(1);
    const path = keys.map((key) => (/^\d+$/.test(key) ? Number(key) : toFieldPath(key)));
    const unknown = findUnknownField(violation);
    this.path = unknown === undefined ? path : [...path, unknown];
  }
}

const maxTimeStepMs = 3660 * 24 * 3600_000;

/** The values of the keyword `format`. Editors do not check them. */
const formats: Readonly<Record<string, (text: string) => boolean>> = {
  'go-duration': (text) => (parseGoDuration(text) ?? -1) >= 0,
  'time-step': (text) => {
    const ms = parseGoDuration(text) ?? 0;
    return ms > 0 && ms <= maxTimeStepMs;
  },
  quantity: (text) => (parseQuantity(text)?.nano ?? -1n) >= 0n,
};

let validators: Record<string, Validator> | undefined;

function loadValidators(): Record<string, Validator> {
  const filename = 'dist/bundle/input-checks.txt';
  const code = readPackageFile(filename);
  const exports = {};
  compileFunction(code, ['exports', 'formats'], { filename }).call(undefined, exports, formats);
  return exports;
}

/**
 * Returns `value` as `T`, which must be the type that the schema describes.
 * @throws InputError for the first violation.
 */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- The schema is JSON.
export function validateInput<T>(name: SchemaName, value: unknown): T {
  const validate = (validators ??= loadValidators())[name];
  assert(validate, `no check was built for ${name}`);
  // A Promise would pass for an empty object, and so hide a missing `await`.
  const checked = value instanceof Promise ? Symbol('Promise') : value;
  // Safe because the value has just been validated.
  if (validate(checked)) return value as T;
  // The branches of an `anyOf` differ in type. Only the one of the value's type is of interest.
  const isOtherBranch = ({ keyword, instancePath, data }: Violation): boolean =>
    (keyword === 'type' || (keyword === 'enum' && !isString(data))) &&
    validate.errors.some(
      (other) => other.keyword === 'anyOf' && other.instancePath === instancePath,
    );
  const violation = validate.errors.find((candidate) => !isOtherBranch(candidate));
  assert(violation);
  // The message starts with the enclosing list items, as in `faults[0]: invalid action.code 418`.
  const items = violation.instancePath.split(/(?<=\/\d+)(?=\/|$)/).map(toFieldPath);
  const field = /\/\d+$/.test(violation.instancePath) ? '' : (items.pop() ?? '');
  throw new SchemaViolation([...items, describeViolation(violation, field)].join(': '), violation);
}

/** Calls `read` with each document of a file. If there are several, an error names its document. */
export function readEachDocument<T>(text: string, path: string, read: (value: unknown) => T): T[] {
  const documents = readDocuments(Buffer.from(text), path);
  return documents.map(({ value, document }) =>
    documents.length === 1 ? read(value) : within(`document ${document}`, () => read(value)),
  );
}

const toFieldPath = (pointer: string): string =>
  pointer
    .replace(/\/(\d+)$/, '[$1]')
    .replace(/^\//, '')
    .replaceAll('/', '.')
    .replaceAll('~1', '/')
    .replaceAll('~0', '~');

function findUnknownField({ parentSchema: schema, data }: Violation): string | undefined {
  const given = isRecord(data) && schema.additionalProperties === false ? Object.keys(data) : [];
  return given.find((key) => !Object.hasOwn(schema.properties ?? {}, key));
}

function describeViolation(violation: Violation, field: string): string {
  const { keyword, params, parentSchema: schema, data } = violation;
  const { title, properties = {} } = schema;
  const prefix = field === '' ? '' : `${field}.`;
  const keys = Object.keys(properties);
  // A misspelled field explains a missing one, so it is reported first.
  const unknown = findUnknownField(violation);
  if (unknown !== undefined)
    return `unknown field ${show(prefix + unknown)}; ${title} has ${keys.join(', ')}`;
  if (params.missingProperty !== undefined) {
    const expected = describeSchema(properties[params.missingProperty] ?? {});
    return `${prefix}${params.missingProperty} is required${expected && `: expected ${expected}`}`;
  }
  if (keyword === 'minProperties' || keyword === 'maxProperties')
    return `expected ${schema.maxProperties === 1 ? 'exactly' : 'at least'} one of ${keys.join(', ')}`;
  if (schema.enum !== undefined && title !== undefined)
    return `unknown ${title} ${show(data)}; there are ${schema.enum.join(', ')}`;
  if (field === '') return `expected ${describeSchema(schema)}, not ${show(data)}`;
  return `invalid ${field} ${show(data)}: expected ${describeSchema(schema)}`;
}

const typeNames: Readonly<Record<string, string>> = {
  string: 'a string',
  boolean: 'true or false',
  integer: 'an integer',
  number: 'a number',
  array: 'a list',
  object: 'an object',
};

function describeSchema({ title, type = '', enum: values, minimum, maximum }: Schema): string {
  if (title !== undefined) return title;
  if (values !== undefined) return `one of ${values.join(', ')}`;
  const name = typeNames[type] ?? '';
  if (minimum === undefined) return name;
  return `${name} ${maximum === undefined ? `of at least ${minimum}` : `from ${minimum} to ${maximum}`}`;
}
