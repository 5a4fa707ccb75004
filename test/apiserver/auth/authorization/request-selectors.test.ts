import {
  createLazySelectors,
  nameFromFieldSelector,
  requiresFieldValue,
} from '../../../../apiserver/auth/authorization/request-selectors.ts';

it.each([
  ['list', 'metadata.name=web', 'web'],
  ['watch', 'type=a,metadata.name==web,b=c', 'web'],
  ['deletecollection', 'metadata.name=web', ''],
  ['list', 'metadata.name!=web', ''],
  ['list', 'spec.metadata.name=web', ''],
  ['list', 'metadata.name=web!=a', ''],
  ['list', 'metadata.name=..', ''],
])('a %s with the selector %s is authorized for the name %j', (verb, selector, name) => {
  expect(nameFromFieldSelector(verb, selector)).toBe(name);
});

it.each([
  ['watch', 'a=b,spec.nodeName=n', true],
  ['get', 'spec.nodeName=n', false],
  ['list', 'spec.nodeName!=n', false],
  ['list', 'spec.nodeName=m', false],
  ['list', 'metadata.name=n', false],
  ['list', 'spec.nodeName=n,invalid', false],
])('a %s with the selector %s is limited to the node n: %s', (verb, selector, expected) => {
  expect(requiresFieldValue(createLazySelectors(verb, selector, ''), 'spec.nodeName', 'n')).toBe(
    expected,
  );
});

it.each([
  ['', '', undefined],
  ['', 'a', { fields: [], labels: [expect.objectContaining({ key: 'a' })] }],
  ['invalid', '(', { fields: [], labels: [] }],
])(
  'the field selector %j and the label selector %j give their valid requirements',
  (fields, labels, expected) => {
    expect(createLazySelectors('list', fields, labels)?.()).toEqual(expected);
  },
);
