import {
  omitFromConverted,
  omitFromObject,
} from '../../../../apiserver/http/audit/omit-managed-fields.ts';

const managedFields = [{ manager: 'é' }];
const encode = (value) => Buffer.from(JSON.stringify(value));

it.each([
  { managedFields },
  { managedFields, name: 'a' },
  { name: 'é', managedFields },
  { name: 'a', managedFields, uid: 'b' },
  { name: 'a' },
])('omitFromObject removes only the managedFields of %j', (metadata) => {
  const spec = { managedFields };
  expect(omitFromObject(encode({ metadata, spec }))).toBe(
    JSON.stringify({ metadata: { ...metadata, managedFields: undefined }, spec }),
  );
});

it.each([
  ['metadata', (object) => object],
  ['a list', (object) => ({ items: [object] })],
  ['a Table', (object) => ({ rows: [{ object }, { object: null }] })],
])('omitFromConverted removes managedFields from %s', (_title, wrap) => {
  const text = omitFromConverted(encode(wrap({ metadata: { name: 'a', managedFields } })));
  expect(JSON.parse(text)).toEqual(wrap({ metadata: { name: 'a' } }));
});
