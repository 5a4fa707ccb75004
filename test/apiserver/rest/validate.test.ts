// A field name in a custom resource can be as long as the request body, so reporting errors under
// it must use bounded memory.
import { expect, it } from '@jest/globals';
import { invalid } from '../../../apiserver/apimachinery/validation/field-error.js';
import { throwIfInvalid } from '../../../apiserver/rest/validate.js';

it('deduplicates 4,000 errors under a 1 MB field name without formatting all of them', () => {
  const long = 'x'.repeat(1_000_000);
  const errors = Array.from({ length: 4_000 }, (_, i) => invalid(`${long}[${i}]`, i, 'wrong'));
  const object = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } };
  expect(() => {
    throwIfInvalid({ group: 'example.com', kind: 'Widget' }, object, errors);
  }).toThrow('is invalid');
});
