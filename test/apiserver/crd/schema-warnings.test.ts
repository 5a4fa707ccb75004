import { schemaWarnings } from '../../../apiserver/crd/schema-warnings.ts';
import { defaultRelease } from '../../../apiserver/releases/release.ts';

const version = (description, ...paths) => ({
  schema: { openAPIV3Schema: { type: 'object', description } },
  selectableFields: paths.map((jsonPath) => ({ jsonPath })),
});

it.each([
  ['only their selectableFields', [version('a', '.a'), version('b', '.a')], true],
  ['selectableFields and their schema', [version('a', '.a'), version('a', '.a')], false],
  [
    'selectableFields in another order',
    [version('a', '.a', '.b'), version('b', '.b', '.a')],
    false,
  ],
  ['a schema, while one has selectableFields', [version('a'), version('a', '.a')], true],
  [
    'a schema, but not the order of fields',
    [version('a', '.a', '.b'), version('a', '.b', '.a')],
    true,
  ],
  ['nothing', [version('a'), version('b', '.a')], false],
  ['an empty list of selectableFields', [version('a'), version('b')], false],
])(
  'warns about versions that share %s only if kube-apiserver rejects them',
  (_name, versions, warns) => {
    expect(schemaWarnings({ spec: { versions } }, undefined, defaultRelease)).toEqual(
      warns ? [expect.stringContaining('the same selectableFields')] : [],
    );
  },
);
