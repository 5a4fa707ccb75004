// Tests the removal of Secret values and credentials from text and objects.
import { Redactor } from '../../../client/redaction/redactor.ts';

const base64 = (text: string) => Buffer.from(text).toString('base64');
const secret = (data: Record<string, string>) => ({
  kind: 'Secret',
  metadata: { name: 'db' },
  data: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, base64(value)])),
});
const config = 'first line of the private file\nsecond line of the private file\n';
const first = secret({ pw: 'p@ss "word"/1', user: 'admin', pin: '7', tls: 'true', config });
const second = secret({ pw: 'another-value' });
const redactor = new Redactor([first, second]);

it.each([
  ['login p@ss "word"/1 failed', 'login [Secret db/pw] failed'],
  [`x${base64('p@ss "word"/1')}x`, 'x[Secret db/pw]x'],
  [JSON.stringify(['p@ss "word"/1']), '["[Secret db/pw]"]'],
  [`db://u:${encodeURIComponent('p@ss "word"/1')}@host`, 'db://u:[Secret db/pw]@host'],
  ['another-\x1b[7mvalue\x1b[27m', '[Secret db/pw #2]'],
  ['log: second line of the private file', 'log: [Secret db/config]'],
  [`${'.'.repeat(490)}another-va`, `${'.'.repeat(490)}[Secret db/pw #2]`],
  ["expected 'another-va…' and another-vase", "expected '[Secret db/pw #2]…' and another-vase"],
  ['cut: first line of the private f|', 'cut: [Secret db/config]|'],
  ['patch: Invalid value: "map[stringData:map[new:x1]]"', 'patch: Invalid value: [redacted]'],
  ['patch: Invalid value: "map[spec:x1]"', 'patch: Invalid value: "map[spec:x1]"'],
  ['{"name":"DB_PASSWORD","value":"x1"}', '{"name":"DB_PASSWORD","value":"[redacted]"}'],
  ["{ secretKey: 'x1' }\n  password: y2", "{ secretKey: '[redacted]' }\n  password: [redacted]"],
  ['output:\nMHc\nAg==\n-----END EC PRIVATE KEY-----', 'output:\n[redacted]'],
  ['admin, cluster-admin, 7, true', '[Secret db/user], cluster-admin, 7, true'],
  ['Authorization: Bearer abcdef.0123456789', 'Authorization: Bearer [redacted]'],
  ['got eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJhIn0.c2ln.', 'got [redacted].'],
  ['-----BEGIN EC PRIVATE KEY-----\nMHc\n-----END EC PRIVATE KEY-----!', '[redacted]!'],
  [`client-key-data: ${base64('-----BEGIN EC PRIVATE KEY-----')}`, 'client-key-data: [redacted]'],
  ['helm --set db.password=x1 --token y2', 'helm --set db.password=[redacted] --token [redacted]'],
  ['postgres://app:unknown@db/shop', 'postgres://app:[redacted]@db/shop'],
])('redacts the text %j', (text, expected) => {
  expect(redactor.text(text)).toBe(expected);
});

it('hides every value of a Secret, and the copies in its annotations', () => {
  const annotations = { copy: '{"stringData":{"pin":"7"}}', owner: 'shop' };
  expect(
    redactor.object({ ...secret({ pin: '7', new: 'x' }), metadata: { name: 'db', annotations } }),
  ).toEqual({
    kind: 'Secret',
    metadata: { name: 'db', annotations: { copy: '[redacted]', owner: 'shop' } },
    data: { pin: '[Secret db/pin]', new: '[redacted]' },
  });
});

it('hides fields and variables that are named like credentials, but not references', () => {
  const env = [{ name: 'DB_PASSWORD', value: 'literal' }];
  expect(redactor.object({ apiKey: 'k', secretName: 'db', key: 'password', env })).toEqual({
    apiKey: '[redacted]',
    secretName: 'db',
    key: 'password',
    env: [{ name: 'DB_PASSWORD', value: '[redacted]' }],
  });
});

const file = `HOST=db\nLEVEL=verbose\nDB_PW=part-of-file\n{"apiKey": "two words"}\nbare-line-1\n`;
const encoded = new Redactor([secret({ pw: "größe&it's (1)", file })]);

it.each([
  ["Go's JSON", String.raw`größe\u0026it's (1)`],
  ["Python's JSON", String.raw`gr\u00f6\u00dfe&it's (1)`],
  ['JSON inside JSON', String.raw`größe\\u0026it's (1)`],
  ['a query string', 'gr%C3%B6%C3%9Fe%26it%27s+%281%29'],
  ['single quotes in YAML', "größe&it''s (1)"],
  ['single quotes in a shell', String.raw`größe&it'\''s (1)`],
])('redacts a value as it is written in %s', (_, text) => {
  expect(encoded.text(`<${text}>`)).toBe('<[Secret db/pw]>');
});

it.each(['', 'a:', 'ab:', 'abc:'])('redacts a value that follows %j in base64', (prefix) => {
  expect(encoded.text(base64(`${prefix}größe&it's (1)`))).toMatch(/^.{0,8}\[Secret db\/pw].{0,4}$/);
});

it('redacts basic authentication, but not the word', () => {
  expect(encoded.text(`Authorization: Basic ${base64('shop:part-of-file')}; Basic auth`)).toBe(
    'Authorization: Basic [redacted]; Basic auth',
  );
});

it("redacts the credentials in a Secret's file, but not its other settings", () => {
  expect(encoded.text('pw part-of-file, two words, bare-line-1, verbose')).toBe(
    'pw [Secret db/file], [Secret db/file], [Secret db/file], verbose',
  );
});

it("keeps a value that is part of an object's name, except in its Secret", () => {
  const values = secret({ user: 'postgres', pw: 'postgre' });
  const withNames = new Redactor([values], ['postgres-config']);
  expect(withNames.text('image postgres:17, postgre')).toBe('image postgres:17, [Secret db/pw]');
  expect(withNames.object(values).data).toEqual({ user: '[Secret db/user]', pw: '[Secret db/pw]' });
});
