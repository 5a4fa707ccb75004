import { fieldSetFromPaths } from '../../../../apiserver/patch/managed-fields/field-set.ts';
import {
  removeFromOtherManagers,
  findConflicts,
} from '../../../../apiserver/patch/managed-fields/ownership.ts';

it('removeFromOtherManagers spares the writer, and drops a manager without fields', () => {
  const fields = fieldSetFromPaths(['a']);
  const managers = new Map([
    ['writer', { fields }],
    ['other', { fields }],
  ]);
  removeFromOtherManagers(managers, { added: fields, modified: {}, removed: {} }, 'writer');
  expect([...managers]).toEqual([['writer', { fields }]]);
});

it('a write without changes reads the fields of no manager', () => {
  const get = jest.fn(() => ({}));
  const managers = new Map([['other', Object.defineProperty({}, 'fields', { get })]]);
  const changes = { added: {}, modified: {}, removed: {} };
  removeFromOtherManagers(managers, changes, 'writer');
  expect([findConflicts(managers, changes, 'writer').size, get.mock.calls]).toEqual([0, []]);
});
