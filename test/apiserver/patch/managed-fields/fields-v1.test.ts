import { parseFieldsV1 } from '../../../../apiserver/patch/managed-fields/fields-v1.ts';
import { nest } from '../sizes.ts';

it.each([undefined, null, { '.': {} }, { 'f:a': undefined }])('%j has no fields', (fields) => {
  expect(parseFieldsV1(fields)).toStrictEqual({});
});

it('parseFieldsV1 accepts only objects, up to 1,000 levels', () => {
  const nested = (depth) => nest(depth, (it) => ({ 'f:a': it }));
  expect(Object.keys(parseFieldsV1(nested(999)))).toEqual(['f:a']);
  expect(() => parseFieldsV1(nested(1000))).toThrow('nested too deeply');
  expect(() => parseFieldsV1({ 'f:a': 1 })).toThrow('must be nested objects');
});
