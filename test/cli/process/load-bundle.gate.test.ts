import { execFile } from 'node:child_process';
import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { program } from '../../support/program.ts';
import { useCli } from '../in-process.ts';

const cli = useCli();
const getNamespace = ['get', 'namespace/default', '-oname'];
const expected = { stdout: 'namespace/default\n', stderr: '' };

const run = (args: string[], cacheDirectory: string, main = program) =>
  promisify(execFile)(process.execPath, [main, ...args], {
    env: { KUBECONFIG: cli.kubeconfigPath(), NODE_COMPILE_CACHE: cacheDirectory },
  });

it('a client command extends the cache of a failed run once, and then only reads it', async () => {
  const directory = join(dirname(await cli.write('file', '')), 'missing');
  const statCache = () =>
    statSync(join(directory, `frontdesk-get-${process.version}-${process.arch}`));
  await expect(run(['get'], directory)).rejects.toMatchObject({ code: 2 });
  const afterFailure = statCache();
  expect(await run(getNamespace, directory)).toEqual(expected);
  const { size, ino } = statCache();
  expect(size).toBeGreaterThan(afterFailure.size);
  expect(await run(getNamespace, directory)).toEqual(expected);
  expect(statCache().ino).toBe(ino);
});

it('frontdesk/main.js runs a command, also if the cache cannot be written', async () => {
  const main = join(program, '../../frontdesk/main.js');
  expect(await run(getNamespace, await cli.write('file', ''), main)).toEqual(expected);
});

it("the deferred part of the client's bundle recognizes the errors of the main part", async () => {
  const file = await cli.write('typo.yaml', {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a' },
    dta: {},
  });
  await expect(run(['apply', '-f', file], dirname(file))).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining('unknown field "dta"; did you mean "data"?'),
  });
});

it.each([
  ['help', /^ {2}validate +Check manifests/m],
  ['version', /^Kubernetes API v1\.\d+\.0$/m],
])('%s runs from the bundle that omits the other commands', async (command, line) => {
  const directory = dirname(await cli.write('file', ''));
  expect(await run([command], directory)).toEqual({
    stdout: expect.stringMatching(line),
    stderr: '',
  });
});
