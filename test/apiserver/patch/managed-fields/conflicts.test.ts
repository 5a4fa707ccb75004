import { conflictError } from '../../../../apiserver/patch/managed-fields/conflicts.ts';

it('conflictError counts all conflicts, but stops listing them after 128 KiB', () => {
  const fields = Object.fromEntries([...'abc'].map((letter) => [`f:${letter.repeat(70_000)}`, {}]));
  const manager = { name: 'a', operation: 'Apply', subresource: '' };
  const { message, details } = conflictError(new Map([['a', { manager, fields }]]));
  expect(details.causes).toHaveLength(2);
  expect(message).toMatch(/^Apply failed with 3 conflicts:.*the others are not listed$/s);
});
