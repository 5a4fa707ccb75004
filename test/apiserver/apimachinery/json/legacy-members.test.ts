import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { goJson, goRawJson } from '../../../../apiserver/apimachinery/json/go-json.js';
import {
  markLegacyMembers,
  printMembers,
} from '../../../../apiserver/apimachinery/json/legacy-members.js';

describe('the printers of Go', () => {
  const value = { b: 'a && b\u2028', a: { 9: '<', 10: '>', '-': 2n ** 62n } };
  const a = '"a":{"-":4611686018427387904,"10":"\\u003e","9":"\\u003c"}';
  const b = '"b":"a \\u0026\\u0026 b\\u2028"';

  it('sort every object in goJson', () => {
    expect(goJson(value)).toBe(`{${a},${b}}`);
  });

  it('sort only objects with an integer key in goRawJson', () => {
    expect(goRawJson(value)).toBe(`{${b},${a}}`);
  });
});

it('prints a parsed member with its stored bytes, whichever release stored it', () => {
  const text = fc.string({
    unit: fc.constantFrom(...'a 019<=&"\\:{}\u2028\u2029\uffff😀'),
    maxLength: 2,
  });
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      text,
      fc.array(tie('value'), { maxLength: 2 }),
      fc.dictionary(text, tie('value'), { maxKeys: 3 }),
    ),
  }));
  const member = fc
    .tuple(value, fc.constantFrom(goJson, JSON.stringify))
    .map(([json, print]) => print(json));
  fc.assert(
    fc.property(member, member, (spec, status) => {
      const members = [`"spec":${spec}`, `"status":${status}`];
      const stored = `{${members.join()}}`;
      const object = JSON.parse(stored);
      markLegacyMembers(object, Buffer.from(stored));
      expect(printMembers(object, goJson)).toEqual(members);
    }),
    { numRuns: 1000 },
  );
});
