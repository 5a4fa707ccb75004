import { expect, it } from '@jest/globals';
import { fieldSetFromPaths } from '../../../../apiserver/patch/managed-fields/field-set.js';
import { removeFromOtherManagers } from '../../../../apiserver/patch/managed-fields/ownership.js';

it('removeFromOtherManagers spares the writer, and drops a manager without fields', () => {
  const fields = fieldSetFromPaths(['a']);
  const managers = new Map([
    ['writer', { fields }],
    ['other', { fields }],
  ]);
  removeFromOtherManagers(managers, { added: fields, modified: {}, removed: {} }, 'writer');
  expect([...managers]).toEqual([['writer', { fields }]]);
});
