import { isAboutHiddenValue } from '../../../../checkers/try/installers/gitops/reconcile/hidden-fields.ts';

const hiddenFields = [
  ['database', 'port'],
  ['spec', 'ports', 0, 'port'],
];

it.each([
  [
    "shop:\n- at '/database': 'allOf' failed\n  - at '/database/port': got string, want integer",
    true,
  ],
  ['shop:\n- database.port: Invalid type. Expected: integer, given: string', true],
  ['cannot unmarshal string into Go struct field ServicePort.spec.ports.port of type int32', true],
  ['.spec.ports[name="a"].port: expected numeric (int or float), got string', true],
  ["shop:\n- at '/cache/port': got string, want integer", false],
  [
    "shop:\n- at '/database/port': got string, want integer\n- at '/image': missing property",
    false,
  ],
  ['Service "unknownval123456" is invalid: spec.ports[1].port: Invalid value: 0', false],
])('isAboutHiddenValue of %j is %j', (error, expected) => {
  expect(isAboutHiddenValue(error, hiddenFields)).toBe(expected);
});
