import { historiesConflict } from '../../../store/state/history-id.ts';

it.each([
  ['1.aa', '1.bb', true],
  ['1.aa 2=x', '1.bb 2=x', true],
  ['1.aa 2=x 3=y', '1.aa 2=x 3=z', true],
  ['1.aa 2=x 3=y', '1.aa 3=y', false],
  ['1.aa 2=x', '1.aa 3=y', false],
  ['1.aa 2=x', '1.aa', false],
  ['1.aa 2=x', '1.', false],
  ['1.aa 2=x', undefined, false],
])('historiesConflict(%j, %j) is %j in both orders', (one, other, expected) => {
  expect([historiesConflict(one, other), historiesConflict(other, one)]).toEqual([
    expected,
    expected,
  ]);
});
