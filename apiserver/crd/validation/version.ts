// Validates the subresources, printer columns and selectable fields of a CRD version.
import { ownValue } from '../../apimachinery/json/json.ts';
import {
  duplicate,
  invalid,
  required,
  tooMany,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import { getObject, getObjects, getString } from '../../apimachinery/field-accessors.ts';

export function validateCrdScale(
  scale: JsonObject | undefined,
  path: string,
  errors: FieldError[],
): void {
  if (scale === undefined) return;
  for (const root of ['spec', 'status']) {
    const name = `${root}ReplicasPath`;
    checkScalePath(getString(scale, name), `${path}.${name}`, `.${root}`, errors);
  }
  const selector = getString(scale, 'labelSelectorPath');
  const field = `${path}.labelSelectorPath`;
  if (selector === '' || !isSimplePath(selector, field, errors)) return;
  if (!selector.startsWith('.spec.') && !selector.startsWith('.status.'))
    errors.push(invalid(field, selector, 'should be a json path under either .spec or .status'));
}

function checkScalePath(value: string, field: string, root: string, errors: FieldError[]): void {
  if (value === '') errors.push(required(field));
  else if (isSimplePath(value, field, errors) && !value.startsWith(`${root}.`))
    errors.push(invalid(field, value, `should be a json path under ${root}`));
}

function isSimplePath(value: string, field: string, errors: FieldError[]): boolean {
  if (value.startsWith('.')) return true;
  errors.push(invalid(field, value, 'must be a simple json path starting with .'));
  return false;
}

const columnTypes = ['boolean', 'date', 'integer', 'number', 'string'];
const columnFormats = [
  'byte',
  'date',
  'date-time',
  'double',
  'float',
  'int32',
  'int64',
  'password',
];

export function validatePrinterColumn(
  column: JsonObject,
  path: string,
  errors: FieldError[],
): void {
  if (getString(column, 'name') === '') errors.push(required(`${path}.name`));
  const type = getString(column, 'type');
  const typeMessage = `must be one of ${columnTypes.join(',')}`;
  if (type === '') errors.push(required(`${path}.type`, typeMessage));
  else if (!columnTypes.includes(type)) errors.push(invalid(`${path}.type`, type, typeMessage));
  const format = getString(column, 'format');
  if (format !== '' && !columnFormats.includes(format))
    errors.push(invalid(`${path}.format`, format, `must be one of ${columnFormats.join(',')}`));
  const jsonPath = getString(column, 'jsonPath');
  if (jsonPath === '') errors.push(required(`${path}.JSONPath`));
  else isSimplePath(jsonPath, `${path}.JSONPath`, errors);
}

const maxSelectableFields = 8;

export function validateSelectableFields(
  version: JsonObject,
  path: string,
  errors: FieldError[],
): void {
  const fields = getObjects(version, 'selectableFields').map((field) =>
    getString(field, 'jsonPath'),
  );
  if (fields.length === 0) return;
  // Safe because the value was decoded as JSONSchemaProps.
  const schema = getObject(version, 'schema', 'openAPIV3Schema') as SchemaNode | undefined;
  if (schema === undefined) return;
  const seen = new Set<string>();
  for (const [index, jsonPath] of fields.entries()) {
    const field = `${path}[${index}].jsonPath`;
    if (jsonPath === '') {
      errors.push(required(field));
      continue;
    }
    const resolved = resolvePath(schema, jsonPath);
    if (typeof resolved === 'string') {
      errors.push(invalid(field, jsonPath, `is an invalid path: ${resolved}`));
      continue;
    }
    if (/^\.metadata(\.|$)/.test(jsonPath))
      errors.push(invalid(field, jsonPath, 'must not point to fields in metadata'));
    if (!selectableTypes.includes(resolved.type ?? ''))
      errors.push(
        invalid(
          field,
          jsonPath,
          'must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.',
        ),
      );
    if (seen.has(jsonPath)) errors.push(duplicate(field, jsonPath));
    seen.add(jsonPath);
  }
  const count = new Set(fields).size;
  if (count > maxSelectableFields) errors.push(tooMany(path, count, maxSelectableFields));
}

const selectableTypes = ['string', 'boolean', 'integer'];

/** Returns the schema at a simple JSONPath, or an error message. */
function resolvePath(schema: SchemaNode, jsonPath: string): SchemaNode | string {
  if (!jsonPath.startsWith('.')) return `expected [ or . but got: ${jsonPath}`;
  if (jsonPath.includes('[')) return 'cannot use array notation';
  let node = schema;
  for (const name of jsonPath.slice(1).split('.')) {
    const next = ownValue(node.properties ?? {}, name);
    if (next === undefined) return `does not refer to a valid field`;
    node = next;
  }
  return node;
}
