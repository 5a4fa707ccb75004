// kubectl-commands.full.test.ts compares the successful edits with kubectl's.
import { readFile, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { configMap } from '../../support/objects/objects.ts';
import { useCli } from '../in-process.ts';

const cli = useCli({ objects: [{ ...configMap('a'), data: { drink: 'tea', size: 'small' } }] });

afterEach(() => {
  delete process.env['KUBE_EDITOR'];
});

it.each([
  ['fails after it saved', 'utf8', 1, /the editor ".*" failed/],
  ['saves Latin-1', 'latin1', 0, /the edited text, line \d+: .*UTF-8/],
])('edit stores nothing and keeps a draft if the editor %s', async (_, encoding, code, error) => {
  const script = `const fs = require('node:fs'), file = process.argv[2];
    const text = fs.readFileSync(file, 'utf8').replace('tea', 'café').replace('small', 'large');
    fs.writeFileSync(file, text, '${encoding}');
    process.exit(${code});`;
  process.env['KUBE_EDITOR'] = `node ${await cli.write('editor.cjs', script)}`;
  const result = await cli.run('edit', 'cm', 'a');
  expect(result).toMatchObject({ code: 1, stdout: '', stderr: expect.stringMatching(error) });
  const [, draft] = /has been stored to "(.+)"/.exec(result.stderr) ?? [];
  expect(await readFile(draft, 'utf8')).toContain('size: large');
  await rm(dirname(draft), { recursive: true });
  expect((await cli.run('get', 'cm', 'a', '-o=jsonpath={.data.*}')).stdout).toBe('tea small');
});

it('edit explains a rejected value as apply does, at its line', async () => {
  const resources = { limits: { memory: '512Mi' } };
  const spec = { containers: [{ name: 'web', image: 'web', resources }] };
  await cli.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec });
  const script = `const fs = require('node:fs'), file = process.argv[2];
    fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace('memory: 512Mi', 'memory: 512MB'));`;
  process.env['KUBE_EDITOR'] = `node ${await cli.write('editor.cjs', script)}`;
  const { code, stderr } = await cli.run('edit', 'pod', 'web');
  await rm(dirname(/has been stored to "(.+)"/.exec(stderr)[1]), { recursive: true });
  expect(code).toBe(1);
  expect(stderr).toMatch(/^frontdesk: the edited text.*\d+.*limits\.memory.*512M or 512Mi/);
  expect(stderr).not.toContain('map[');
});
