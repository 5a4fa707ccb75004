// Compares CRD schema validation with responses recorded from kube-apiserver, and tests the limits
// on very large schemas.
import { readFileSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { checkSize, checkSpec } from '../../../apiserver/crd/validation/spec.js';
import { customResourceDefinition } from '../../../apiserver/crd/crd-strategy.js';
import { violationsMax } from '../../../apiserver/apimachinery/validation/field-error.js';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.js';
import { keywordErrors } from '../../../apiserver/schema/structural/structural-keywords.js';
import { structuralErrors } from '../../../apiserver/schema/structural/structural.js';
import { definition, specOf } from '../controllers/definitions.js';

const recorded = new URL('../../../../test/apiserver/crd/schema-answers.txt', import.meta.url);
const root = 'spec.validation.openAPIV3Schema';

/** Validates a case such as `a {"type":"array"}`. Returns it with one more line for each error. */
function answer(question: string): string {
  const [, where = '', text = ''] = /^(\S+) (.*)$/.exec(question) ?? [];
  // Safe because every recorded case is a JSON object.
  const schema = JSON.parse(text) as JsonObject;
  const isWhole = where === 'root';
  const version = { schema: isWhole ? { type: undefined, ...schema } : specOf({ a: schema }) };
  // Safe because this is a complete CRD.
  const object = structuredClone(definition([version]) as JsonObject) as KubeObject;
  customResourceDefinition.applyDefaults?.(object);
  const place = isWhole ? root : `${root}.properties[spec].properties[a]`;
  const problems = checkSpec(object).map(({ field, message }) =>
    `  ${field}: ${message}`.replaceAll(place, '~'),
  );
  return [question, ...problems].join('\n');
}

it('schema validation matches kube-apiserver', () => {
  const [, ...answers] = readFileSync(recorded, 'utf8').trimEnd().split('\n\n');
  const ours = answers.map((text) => answer(text.split('\n', 1)[0] ?? ''));
  expect(ours.join('\n\n')).toBe(answers.join('\n\n'));
});

describe('a schema with thousands of properties', () => {
  const members = (make: (number: number) => SchemaNode): SchemaNode => {
    const nodes = Array.from({ length: 20_000 }, (_, number) => [`a${number}`, make(number)]);
    // Safe because the nodes are built above.
    return { type: 'object', properties: Object.fromEntries(nodes) as Record<string, SchemaNode> };
  };

  it('is limited in its number of distinct patterns', () => {
    const said = (schema: SchemaNode): string[] =>
      structuralErrors(schema, 'P').map(({ field, message }) => `${field}: ${message}`);
    expect(said(members((number) => ({ type: 'string', pattern: `a${number}` })))).toEqual([
      'P: Invalid value: "object": the patterns of a schema must not be so many, or so large',
    ]);
    expect(said(members(() => ({ type: 'string', pattern: '^a+$' })))).toEqual([]);
  });

  it('is rejected with 480,000 allOf branches, unless it is unchanged on update', () => {
    const schema = { type: 'object', allOf: Array.from({ length: 480_000 }, () => ({})) };
    // Safe because this is a complete CRD.
    const object = definition([{ schema }]) as JsonObject as KubeObject;
    const labelled = { ...object, metadata: { ...object.metadata, labels: { a: 'b' } } };
    expect(checkSpec(object)).toEqual([]);
    expect(checkSize(labelled, object)).toEqual([]);
    expect(checkSize(object, undefined)).toEqual([
      {
        reason: 'FieldValueInvalid',
        field: 'spec.versions',
        message: 'Invalid value: must have at most 50000 JSON objects',
      },
    ]);
  });

  it('stops collecting errors at the limit', () => {
    const untyped = members(() => ({}));
    expect(structuralErrors(untyped, 'P')).toHaveLength(violationsMax + 1);
    const foreign = members(() => ({ $ref: '#/a' }));
    expect(keywordErrors(foreign, 'P')).toHaveLength(violationsMax + 1);
  });
});
