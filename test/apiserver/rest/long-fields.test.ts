// Fields of custom resources may have names as long as the body: what is wrong with a thousand of them is told within bounds.
import { expect, it } from '@jest/globals';
import { invalid } from '../../../apiserver/apimachinery/validation/field-error.js';
import { refuseInvalid } from '../../../apiserver/rest/validate.js';

it('four thousand faults below a name of a megabyte are not all written out to be compared', () => {
  const long = 'x'.repeat(1_000_000);
  const errors = Array.from({ length: 4_000 }, (_, i) => invalid(`${long}[${i}]`, i, 'wrong'));
  const object = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } };
  expect(() => {
    refuseInvalid({ group: 'example.com', kind: 'Widget' }, object, errors);
  }).toThrow('is invalid');
});
