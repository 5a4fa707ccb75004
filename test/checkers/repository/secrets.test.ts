import {
  hideSecrets,
  hideSecretsInError,
} from '../../../checkers/repository/secrets/hide-secrets.ts';
import { KnownSecrets } from '../../../checkers/repository/secrets/known-secrets.ts';
import { parseFields } from '../../../checkers/repository/files/source-files.ts';
import { useFiles } from '../../support/use-files.ts';
import { validate } from '../validate/check.ts';

function withInput(value: string): KnownSecrets {
  const secrets = new KnownSecrets('<hidden>');
  secrets.addInput('db', { value });
  return secrets;
}

it.each([
  ['a word', 'Correct_Horse', 'Correct_Horse'],
  ['a number', '83920174655', '83920174655'],
  ['invalid YAML', '@correct:[horse', '@correct:[horse'],
  ['a values file', 'db:\n  password: Correct_Horse', 'Correct_Horse'],
])("KnownSecrets hides a Secret's value that is %s", (_form, value, quoted) => {
  expect(withInput(value).redact(`name ${quoted} is invalid`)).toBe('name <hidden> is invalid');
});

it('KnownSecrets takes the quoted strings whose keys suggest a credential, at any depth', () => {
  const keys = ['adminPassword', 'clientSecret', 'TOKEN', 'apiKey', 'credentials'];
  const user = Object.fromEntries(
    [...keys, 'secretName', 'image'].map((key, index) => [key, `text${index}`]),
  );
  const error = Object.values(user).join(' ');
  const secrets = new KnownSecrets('*');
  secrets.addQuotedCredentials(
    parseFields('', JSON.stringify({ users: [user], key: 'name' })),
    error,
  );
  expect(secrets.redact(`${error} name`)).toBe('* * * * * text5 text6 name');
});

it('KnownSecrets keeps the name of an object readable, unless an input has supplied it', () => {
  const secrets = withInput('tenant-one');
  secrets.addObjects([
    { kind: 'Secret', metadata: { name: 'postgres' }, stringData: { user: 'postgres' } },
    { kind: 'Pod', metadata: { name: 'tenant-one' } },
  ]);
  expect(secrets.redact('postgres tenant-one')).toBe('postgres <hidden>');
});

it('KnownSecrets hides a short input that has become a name', () => {
  const secrets = withInput('x7k2');
  secrets.addObjects([{ kind: 'Pod', metadata: { name: 'x7k2' } }]);
  expect(secrets.redact('Pod x7k2')).toBe('Pod <hidden>');
});

it('KnownSecrets keeps a namespace readable that a Secret repeats', () => {
  const secrets = new KnownSecrets();
  secrets.addObjects([
    { kind: 'Secret', metadata: { name: 'db', namespace: 'shop' }, stringData: { user: 'shop' } },
  ]);
  expect(secrets.redact('shop/db')).toBe('shop/db');
});

it('hideSecretsInError hides a value in the message, the stack and the cause', () => {
  const error = new RangeError('Db_Pass', { cause: new Error('Db_Pass') });
  expect(hideSecretsInError(error, withInput('Db_Pass'))).toBe(error);
  expect(error).toMatchObject({ message: '<hidden>', cause: { message: '<hidden>' } });
  expect(error.stack).not.toContain('Db_Pass');
});

it("validate hides the value of a delivered Secret in another object's error", async () => {
  useFiles({
    'argo/web.yaml':
      'apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: web}\nspec: {source: {repoURL: "https://git.invalid/shop", path: web}}',
    'web/secret.yaml':
      'apiVersion: v1\nkind: Secret\nmetadata: {name: db}\nstringData: {a: Db_Pass}',
    'web/map.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: Db_Pass}',
  });
  const report = await validate();
  expect(report.diagnostics).toMatchObject([{ object: { name: '<hidden>' } }]);
  expect(JSON.stringify(report)).not.toMatch(/db.pass/i);
});

describe('hideSecrets', () => {
  const redact = (fields) => ({
    ...hideSecrets({ code: 'syntax', message: 'invalid', ...fields }, withInput('Db_Pass')),
    code: undefined,
  });
  const advice = (text) => ({ hint: text, fixes: [{ title: text, edits: [] }] });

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

  it('keeps the excerpt of a boolean whose name ends in Token', () => {
    const excerpt = [{ line: 1, text: 'automountServiceAccountToken: "false"' }];
    expect(redact({ excerpt })).toEqual({ message: 'invalid', excerpt });
  });

  it.each([
    ['wrong-type', 'web', 'must be a string', 'must be a string'],
    ['wrong-type', 'web', 'is "a string b"', 'is "a <hidden> b"'],
    ['wrong-type', 'string', 'Pod string is wrong', 'Pod <hidden> is wrong'],
    ['build-failed', 'web', 'helm fails: string', 'helm fails: <hidden>'],
  ])('keeps an ordinary word only in fixed wording: %s of %s, %s', (code, name, message, shown) => {
    expect(hideSecrets({ code, message, object: { name } }, withInput('string')).message).toBe(
      shown,
    );
  });

  it('drops all advice if the message quotes the value', () => {
    expect(redact({ message: 'Db_Pass', ...advice('use Db_Path') })).toEqual({
      message: '<hidden>',
    });
  });
});
