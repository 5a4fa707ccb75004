// The recorded histories compare the resulting calls with kube-apiserver.
import { countsAsChange } from '../../../../apiserver/admission/webhooks/patch-effect.ts';
import { requestOf } from '../plugins/admit.ts';

const managed = (...entries) => ({
  metadata: { managedFields: [{ manager: 'a', time: '1' }, ...entries] },
});
const same = { before: { a: 1 }, after: { a: 1 } };
const custom = { resource: { isCustom: true } };

it.each([
  ['UPDATE pods', { object: managed({ manager: 'a', time: '2' }), oldObject: managed() }, true],
  ['UPDATE pods', { object: managed({ manager: 'b', time: '1' }), oldObject: managed() }, true],
  ['UPDATE pods', { object: managed({ manager: 'b' }), oldObject: managed() }, false],
  ['UPDATE deployments.apps/scale', {}, true],
  ['UPDATE widgets/scale', custom, true],
  ['CREATE widgets', custom, false],
])(
  'for %s with %j, a patch without effect counts only if it is the first: %s',
  (line, fields, expected) => {
    const counts = (isFirst) => countsAsChange(requestOf(line, fields), { ...same, isFirst });
    expect([counts(true), counts(false)]).toEqual([expected, false]);
  },
);

it.each([
  [custom, true],
  [{}, false],
])('for a request with %j, an unknown field counts: %s', (fields, expected) => {
  expect(
    countsAsChange(requestOf('UPDATE pods', fields), {
      ...same,
      after: { a: 1, b: 2 },
      isFirst: false,
    }),
  ).toBe(expected);
});
