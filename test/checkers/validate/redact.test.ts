import { describe, expect, it } from '@jest/globals';
import {
  createRedactor,
  credentialsOf,
  redactDiagnostic,
} from '../../../checkers/validate/redact.js';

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

it('credentialsOf takes the strings whose keys suggest a credential, at any depth', () => {
  const keys = ['adminPassword', 'clientSecret', 'TOKEN', 'apiKey', 'credentials'];
  const user = Object.fromEntries([...keys, 'secretName', 'image'].map((key) => [key, key]));
  expect(Object.values(credentialsOf([{}, { users: [user] }]).stringData)).toEqual(keys);
});

describe('redactDiagnostic', () => {
  const redact = (fields) =>
    redactDiagnostic({ message: 'invalid', ...fields }, [{ stringData: { value: 'Db_Pass' } }]);
  const advice = (text) => ({ hint: text, fixes: [{ title: text }] });

  it('hides a value in the message, the field, the name and the namespace', () => {
    const quoting = (text) => ({
      message: `${text} is invalid`,
      field: `data.${text}`,
      object: { kind: 'ConfigMap', name: text, namespace: text },
    });
    expect(redact(quoting('Db_Pass'))).toEqual(quoting('<hidden>'));
  });

  it('drops advice that has the value in another form, and keeps other advice', () => {
    expect(redact(advice('use db-pass'))).toEqual({ message: 'invalid' });
    expect(redact(advice('add quotes'))).toEqual({ message: 'invalid', ...advice('add quotes') });
  });

  it('drops all advice if the message quotes the value', () => {
    expect(redact({ message: 'Db_Pass', ...advice('use Db_Path') })).toEqual({
      message: '<hidden>',
    });
  });
});
