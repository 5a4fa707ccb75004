// Compares CRD schema validation with responses recorded from kube-apiserver, and tests the limits
// on very large schemas.
import { readFileSync } from 'node:fs';
import { validateCrdSize, validateCrdSpec } from '../../../../apiserver/crd/validation/spec.ts';
import { customResourceDefinition } from '../../../../apiserver/crd/crd-strategy.ts';
import { maxFieldErrors } from '../../../../apiserver/apimachinery/validation/field-error.ts';
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../../apiserver/apimachinery/schema-node.ts';
import { keywordErrors } from '../../../../apiserver/schema/structural/structural-keywords.ts';
import { structuralErrors } from '../../../../apiserver/schema/structural/structural.ts';
import { crd, specOf } from '../../../controllers/crd-fixture.ts';

const recorded = new URL('../schema-answers.txt', import.meta.url);
const root = 'spec.validation.openAPIV3Schema';

/** Validates a case such as `a {"type":"array"}`. Returns it with one more line for each error. */
function validateCase(testCase: string): string {
  const [, where = '', text = ''] = /^(\S+) (.*)$/.exec(testCase) ?? [];
  // Safe because every recorded case is a JSON object.
  const schema = JSON.parse(text) as JsonObject;
  const isRoot = where === 'root';
  const version = { schema: isRoot ? { type: undefined, ...schema } : specOf({ a: schema }) };
  // Safe because this is a complete CRD.
  const object = structuredClone(crd([version]) as JsonObject) as KubeObject;
  customResourceDefinition.applyDefaults?.(object);
  const fieldPath = isRoot ? root : `${root}.properties[spec].properties[a]`;
  const problems = validateCrdSpec(object).map(({ field, message }) =>
    `  ${field}: ${message}`.replaceAll(fieldPath, '~'),
  );
  return [testCase, ...problems].join('\n');
}

it('schema validation matches kube-apiserver', () => {
  const [, ...recordedCases] = readFileSync(recorded, 'utf8').trimEnd().split('\n\n');
  const ours = recordedCases.map((text) => validateCase(text.split('\n', 1)[0] ?? ''));
  expect(ours.join('\n\n')).toBe(recordedCases.join('\n\n'));
});

describe('a schema with thousands of properties', () => {
  const wideSchema = (make: (number: number) => SchemaNode): SchemaNode => {
    const nodes = Array.from({ length: 20_000 }, (_, number) => [`a${number}`, make(number)]);
    // Safe because the nodes are built above.
    return { type: 'object', properties: Object.fromEntries(nodes) as Record<string, SchemaNode> };
  };

  it('is limited in its number of distinct patterns', () => {
    const errorMessages = (schema: SchemaNode): string[] =>
      structuralErrors(schema, 'P').map(({ field, message }) => `${field}: ${message}`);
    expect(
      errorMessages(wideSchema((number) => ({ type: 'string', pattern: `a${number}` }))),
    ).toEqual([
      'P: Invalid value: "object": the patterns of a schema must not be so many, or so large',
    ]);
    expect(errorMessages(wideSchema(() => ({ type: 'string', pattern: '^a+$' })))).toEqual([]);
  });

  it('is rejected with 480,000 allOf branches, unless it is unchanged on update', () => {
    const schema = { type: 'object', allOf: Array.from({ length: 480_000 }, () => ({})) };
    // Safe because this is a complete CRD.
    const object = crd([{ schema }]) as JsonObject as KubeObject;
    const labelled = { ...object, metadata: { ...object.metadata, labels: { a: 'b' } } };
    expect(validateCrdSpec(object)).toEqual([]);
    expect(validateCrdSize(labelled, object)).toEqual([]);
    expect(validateCrdSize(object, undefined)).toMatchObject([
      {
        reason: 'FieldValueInvalid',
        field: 'spec.versions',
        message: 'Invalid value: must have at most 50000 JSON objects',
      },
    ]);
  });

  it('stops collecting errors at the limit', () => {
    const untyped = wideSchema(() => ({}));
    expect(structuralErrors(untyped, 'P')).toHaveLength(maxFieldErrors + 1);
    const foreign = wideSchema(() => ({ $ref: '#/a' }));
    expect(keywordErrors(foreign, 'P')).toHaveLength(maxFieldErrors + 1);
  });
});
