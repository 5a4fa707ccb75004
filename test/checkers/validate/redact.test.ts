import { expect, it } from '@jest/globals';
import { createRedactor } from '../../../checkers/validate/redact.js';

it.each([
  ['a word', 'Correct_Horse', 'Correct_Horse'],
  ['a number', '83920174655', '83920174655'],
  ['invalid YAML', '@correct:[horse', '@correct:[horse'],
  ['a values file', 'db:\n  password: Correct_Horse', 'Correct_Horse'],
])("createRedactor hides a Secret's value that is %s", (_form, value, quoted) => {
  const encoded = Buffer.from(value).toString('base64');
  for (const secret of [{ stringData: { value } }, { data: { value: encoded } }])
    expect(createRedactor([secret])(`name ${quoted} is invalid`)).toBe('name <hidden> is invalid');
});
