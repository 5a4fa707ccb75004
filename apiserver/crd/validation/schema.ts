// Validates the OpenAPI schema of a CRD version: structural schema rules, allowed keywords,
// defaults and CEL rules. Each check runs only if those that it depends on have passed.
import {
  forbiddenField,
  invalid,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import type { Json, JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import { getObject, getObjects } from '../../apimachinery/field-accessors.ts';
import type { Release } from '../../releases/release.ts';
import { defaultErrors } from '../../schema/structural/structural-defaults.ts';
import {
  hasUnsupportedKeywords,
  keywordErrors,
} from '../../schema/structural/structural-keywords.ts';
import { structuralErrors } from '../../schema/structural/structural.ts';
import { withBoundedNames } from '../cel-validation/bounded-names.ts';
import { validateSchemaRules } from '../cel-validation/validate-crd-rules.ts';

/**
 * The keywords allowed at the root when the status subresource is enabled, mapped to the Go field
 * names in kube-apiserver's error message.
 */
const rootKeywords: Readonly<Record<string, string>> = {
  description: 'Description',
  type: 'Type',
  format: 'Format',
  title: 'Title',
  maximum: 'Maximum',
  exclusiveMaximum: 'ExclusiveMaximum',
  minimum: 'Minimum',
  exclusiveMinimum: 'ExclusiveMinimum',
  maxLength: 'MaxLength',
  minLength: 'MinLength',
  pattern: 'Pattern',
  maxItems: 'MaxItems',
  minItems: 'MinItems',
  uniqueItems: 'UniqueItems',
  multipleOf: 'MultipleOf',
  required: 'Required',
  items: 'Items',
  properties: 'Properties',
  externalDocs: 'ExternalDocs',
  example: 'Example',
  'x-kubernetes-preserve-unknown-fields': 'XPreserveUnknownFields',
  'x-kubernetes-validations': 'XValidations',
};

/**
 * The schemas that passed validation, and so can have their CEL rules checked, with their field
 * paths.
 */
const validSchemaPaths = new WeakMap<SchemaNode, string>();

/** Validates the CEL rules of a CRD whose schemas have been through `validateCrdSchema`. */
export function* validateCrdRules(object: KubeObject, release: Release): Incremental<FieldError[]> {
  const errors: FieldError[] = [];
  for (const version of getObjects(object, 'spec', 'versions')) {
    // Safe because only validated schemas are used below.
    const schema = getObject(version, 'schema', 'openAPIV3Schema') as SchemaNode | undefined;
    const path = schema && validSchemaPaths.get(schema);
    if (schema === undefined || path === undefined) continue;
    const estimated = release.hasRule(37) ? withBoundedNames(schema) : schema;
    errors.push(...(yield* validateSchemaRules(estimated, path)));
  }
  return errors;
}

interface SchemaOptions {
  readonly hasStatusSubresource: boolean;
  readonly release: Release;
}

export function validateCrdSchema(
  value: JsonObject | undefined,
  path: string,
  { hasStatusSubresource, release }: SchemaOptions,
  errors: FieldError[],
): void {
  if (value === undefined) return;
  // Safe because the value was decoded as JSONSchemaProps.
  const schema = value as Json as SchemaNode;
  if (hasStatusSubresource) checkRoot(schema, path, errors);
  if (schema['nullable'] === true)
    errors.push(forbiddenField(`${path}.nullable`, 'nullable cannot be true at the root'));
  const keywordProblems = keywordErrors(schema, path);
  // Unsupported keywords rule out the structural checks. Other keyword errors do not.
  if (keywordProblems.length === 0 || !hasUnsupportedKeywords(schema, path)) {
    const structural = structuralErrors(schema, path);
    const problems = structural.length === 0 ? defaultErrors(schema, path, release) : structural;
    errors.push(...problems);
    if (problems.length === 0 && keywordProblems.length === 0) validSchemaPaths.set(schema, path);
  }
  errors.push(...keywordProblems);
}

function checkRoot(schema: SchemaNode, path: string, errors: FieldError[]): void {
  if (schema.type !== undefined && schema.type !== 'object')
    errors.push(
      invalid(
        `${path}.type`,
        schema.type,
        'only "object" is allowed as the type at the root of the schema if the status subresource is enabled',
      ),
    );
  const isAllowed = (keyword: string): boolean =>
    Object.hasOwn(rootKeywords, keyword) || schema[keyword] === undefined;
  if (Object.keys(schema).every(isAllowed)) return;
  const allowed = Object.values(rootKeywords).join(' ');
  errors.push(
    invalid(
      path,
      schema as Json, // Safe because the schema was decoded from JSON.
      `only [${allowed}] fields are allowed at the root of the schema if the status subresource is enabled`,
    ),
  );
}
