import { writeFile } from 'node:fs/promises';
import { stripVTControlCharacters } from 'node:util';
import { ServerError } from '../../../client/api-client.ts';
import { describeManifestError } from '../../../client/manifests/manifest-errors.ts';
import { useCli } from '../../cli/in-process.ts';
import { onTestFinished } from '../../support/cleanup.ts';

const cli = useCli();

const valid = `apiVersion: v1
kind: ConfigMap
metadata: { name: first }
---
# The second document.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: first
          image: nginx
          env: [{ name: A, value: a }]
        - name: second
          image: redis
          env:
            - name: PORT
              value: '80'
          ports:
            - containerPort: 80
`;

async function apply(text: string, ...flags: string[]) {
  const { stderr } = await cli.run('apply', '-f', await cli.write('a.yaml', text), ...flags);
  return stderr.replace(/^.*a\.yaml, /, '');
}

const container = 'spec.template.spec.containers[1]';

it.each([
  [
    "value: '80'",
    'value: 80',
    24,
    `${container}.env[0].value must be a string, so put its value in quotes`,
  ],
  ['replicas: 1', 'replicas: one', 11, 'spec.replicas must be a number'],
  ['- containerPort: 80', 'containerPort: 80', 25, `${container}.ports must be a list`],
  ["value: '80'", "valu: '80'", 24, 'env[0].valu'],
  ['containerPort: 80', 'containerPort: 80000', 26, 'must be between 1 and 65535'],
  ['image: redis', "image: ''", 21, 'image: Required value'],
  ['image: redis', '', 20, 'image: Required value'],
])(
  'apply reports %j changed to %j at line %i, also in an update',
  async (from, to, line, reason) => {
    const invalid = valid.replace(from, to);
    const errors = [await apply(invalid)];
    expect(await apply(invalid, '--server-side')).toContain(`document 2, line ${line}: `);
    expect(await apply(valid)).toBe('');
    errors.push(await apply(invalid));
    for (const error of errors) {
      expect(error).toContain(`document 2, line ${line}: `);
      expect(error).toContain(reason);
      expect(error).not.toContain('map[');
    }
  },
);

it('apply reports a missing namespace at the line that names it', async () => {
  const text = valid.replace('  name: web\n', '  name: web\n  namespace: none\n');
  expect(await apply(text)).toMatch(/^document 2, line 10: .*namespaces "none" not found/);
});

it('apply finds the line of a field in an item of a JSON list', async () => {
  const item = (name, data) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data });
  const list = { apiVersion: 'v1', kind: 'List', items: [item('a', {}), item('b', { on: true })] };
  const text = JSON.stringify(list, undefined, 2);
  const line = text.split('\n').findIndex((each) => each.includes('"on"')) + 1;
  expect(await apply(text)).toMatch(new RegExp(`line ${line}: .*data.on must be a string`));
});

// Unlike frontdesk, kube-apiserver 1.34 quotes the values in these errors of a server-side apply.
it.each([
  ['.stringData.pin: expected string, got &value.valueUnstructured{Value:', '7654321'],
  ['.stringData: expected map, got &{', 'pin:7654321'],
  ['.stringData: expected map, got &{', '[map[pin:7654321]]'],
])('redacts the value of a Secret after "%s"', (start, value) => {
  const error = new ServerError(500, `${start}${value}}`);
  const messageFor = (kind: string) =>
    describeManifestError(error, { object: { apiVersion: 'v1', kind, metadata: {} }, source: 'a' })
      .message;
  expect(messageFor('Secret')).toBe(`a: ${start}<secret contents redacted>}`);
  expect(messageFor('ConfigMap')).toBe(`a: ${start}${value}}`);
});

it('apply names every mistake of an object with its line, on one line', async () => {
  const text = valid
    .replace('replicas', 'replica')
    .replace("'80'", '80')
    .replace('Port: 80', 'Port: 80800');
  expect(await apply(text)).toMatch(
    /^document 2, line 24: error from server.*; line 11: .*did you mean "replicas"\?; line 24: .*; line 26: .*\n$/,
  );
});

it('apply reports an unclosed quote at the line that opens it', async () => {
  expect(await apply(valid.replace('redis', "'redis"))).toMatch(
    /^document 2, line 21: .*the quote that opens here is not closed/,
  );
});

it('apply warns of a repeated key, and uses its last value', async () => {
  const text = valid.replace('{ name: first }', '{ name: first, name: last }');
  const result = await cli.run('apply', '-f', await cli.write('a.yaml', text));
  expect(result).toMatchObject({ code: 0, stdout: expect.stringMatching(/^configmap\/last /) });
  expect(result.stderr).toMatch(/^Warning: .*line 3: repeated key "name"/);
});

it('excessive aliasing is not blamed on missing quotes', async () => {
  const levels = [1, 2, 3, 4].map((it) => `a${it}: &a${it} [${`*a${it - 1},`.repeat(9)}]\n`);
  const file = await cli.write('a.yaml', `${valid}a0: &a0 [${'x,'.repeat(9)}]\n${levels.join('')}`);
  expect((await cli.run('apply', '-f', file)).stderr).toMatch(/contains excessive aliasing\n$/);
});

it.each(['apply', 'create', 'delete'])('%s refuses a file that lacks a ---', async (command) => {
  const file = await cli.write('a.yaml', valid.replace('---\n', ''));
  expect(await cli.run(command, '-f', file)).toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringContaining('one object overwrites another; separate documents with "---"'),
  });
});

it.each([
  ['refuses Latin-1 in a value', 'data: { a: ü }', 1],
  ['only warns of Latin-1 in a comment', '# ü', 0],
])('apply %s', async (_case, line, code) => {
  const file = await cli.write('latin.yaml');
  await writeFile(file, valid.replace('---', `${line}\n---`), 'latin1');
  expect(await cli.run('apply', '-f', file)).toMatchObject({
    code,
    stderr: expect.stringMatching(/latin\.yaml, line 4: .*UTF-8/),
  });
});

it.each(['apply', 'create', 'diff'])('%s shows an excerpt on a terminal', async (command) => {
  const { isTTY } = process.stderr;
  onTestFinished(() => (process.stderr.isTTY = isTTY));
  process.stderr.isTTY = true;
  const { stderr } = await cli.run(
    command,
    '-f',
    await cli.write('a.yaml', valid.replace('replicas: 1', 'replicas: -1')),
  );
  expect(stripVTControlCharacters(stderr)).toContain(
    '  11 |   replicas: -1\n     |             ^^\n',
  );
});

it('apply hides a password that YAML reads as an alias', async () => {
  expect(await apply('apiVersion: v1\nkind: Secret\nstringData:\n  a: *hunter2')).toBe(
    "document 1, line 4: unknown anchor '***' referenced\n",
  );
});
