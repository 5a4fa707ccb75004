// What a real API server said of schemas of definitions, good and faulty, this one says, too; and what it says of very large ones.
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

/** `a {"type":"array"}`, and a line for each problem. */
function answer(question: string): string {
  const [, where = '', text = ''] = /^(\S+) (.*)$/.exec(question) ?? [];
  const schema = JSON.parse(text) as JsonObject; // as: so they are written
  const isWhole = where === 'root';
  const version = { schema: isWhole ? { type: undefined, ...schema } : specOf({ a: schema }) };
  const object = structuredClone(definition([version]) as JsonObject) as KubeObject; // as: a whole definition
  customResourceDefinition.applyDefaults?.(object);
  const place = isWhole ? root : `${root}.properties[spec].properties[a]`;
  const problems = checkSpec(object).map(({ field, message }) =>
    `  ${field}: ${message}`.replaceAll(place, '~'),
  );
  return [question, ...problems].join('\n');
}

it('schemas are judged as by a real API server', () => {
  const [, ...answers] = readFileSync(recorded, 'utf8').trimEnd().split('\n\n');
  const ours = answers.map((text) => answer(text.split('\n', 1)[0] ?? ''));
  expect(ours.join('\n\n')).toBe(answers.join('\n\n'));
});

describe('a schema of thousands of members', () => {
  const members = (make: (number: number) => SchemaNode): SchemaNode => {
    const nodes = Array.from({ length: 20_000 }, (_, number) => [`a${number}`, make(number)]);
    return { type: 'object', properties: Object.fromEntries(nodes) as Record<string, SchemaNode> }; // as: made here
  };

  it('has no more patterns than can be read in time, each counted once', () => {
    const said = (schema: SchemaNode): string[] =>
      structuralErrors(schema, 'P').map(({ field, message }) => `${field}: ${message}`);
    expect(said(members((number) => ({ type: 'string', pattern: `a${number}` })))).toEqual([
      'P: Invalid value: "object": the patterns of a schema must not be so many, or so large',
    ]);
    expect(said(members(() => ({ type: 'string', pattern: '^a+$' })))).toEqual([]);
  });

  it('is refused when it has a legal size and half a million branches, unless it is there already', () => {
    const schema = { type: 'object', allOf: Array.from({ length: 480_000 }, () => ({})) };
    const object = definition([{ schema }]) as JsonObject as KubeObject; // as: a whole definition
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

  it('is told of no more faults than an answer has room for', () => {
    const untyped = members(() => ({}));
    expect(structuralErrors(untyped, 'P')).toHaveLength(violationsMax + 1);
    const foreign = members(() => ({ $ref: '#/a' }));
    expect(keywordErrors(foreign, 'P')).toHaveLength(violationsMax + 1);
  });
});
