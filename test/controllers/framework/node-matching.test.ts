import { meetsRequirement } from '../../../controllers/framework/reconcile/node-matching.ts';

it.each([
  ['9007199254740993', 'Gt', '9007199254740992', true],
  ['9007199254740992', 'Lt', '9007199254740993', true],
  ['9223372036854775808', 'Gt', '1', false],
  ['2', 'Gt', '1e0', false],
])('meetsRequirement compares int64 values: %s %s %s is %s', (value, operator, bound, expected) => {
  expect(meetsRequirement({ key: 'a', operator, values: [bound] }, value)).toBe(expected);
});
