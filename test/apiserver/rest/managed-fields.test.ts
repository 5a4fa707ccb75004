import { expect, it } from '@jest/globals';
import { ownableFields } from '../../../apiserver/rest/managed-fields.js';

it('the main endpoint of a kind with an immutable spec owns neither spec nor status', () => {
  const resource = { strategy: { hasImmutableSpec: true } };
  expect(ownableFields({ request: {}, resource })).toEqual({ ignoreFields: ['spec', 'status'] });
});
