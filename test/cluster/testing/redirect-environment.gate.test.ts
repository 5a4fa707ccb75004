// Runs test files as processes, whose user has a KUBECONFIG of their own.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { startCluster } from '../../../cluster/index.ts';
import { root } from '../../checkers/test-controller/sweep.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { configMap } from '../../support/objects/objects.ts';
import { useFiles } from '../../support/use-files.ts';

/** `note` records the cluster that a client in the test and a child process would reach. */
const head = `
  const fs = require('node:fs');
  const child = () => require('node:child_process').execFileSync(process.execPath,
    ['-p', 'process.env.KUBERNETES_SERVICE_HOST ?? process.env.KUBECONFIG']).toString().trim();
  const describePath = (path, url) => path === 'own' ? path
    : path.endsWith('not-running') ? 'none' : fs.readFileSync(path, 'utf8').includes(url) && 'test';
  const note = (when, url) => fs.appendFileSync('notes',
    [when, describePath(process.env.KUBECONFIG, url), describePath(child(), url)].join(' ') + '\\n');`;

const testing = JSON.stringify(join(root, 'dist/bundle/commonjs/testing.js'));

const fileWith = (framework: string): string => `${head}
  const framework = ${framework};
  const cluster = require(${testing}).testCluster({}, framework);
  note('loading');
  framework.describe('nested', () => {
    const inner = require(${testing}).testCluster({}, framework);
    framework.it('inner', () => note('inner', inner.url));
  });
  framework.it('outer', () => note('outer', cluster.url));
  (framework.afterAll ?? framework.after)(() => note('cleanup'));`;

const notes = ['loading none none', 'inner test test', 'outer test test', 'cleanup none none'];

async function run(args: string[], variables = {}): Promise<string[]> {
  const env = { PATH: process.env.PATH, KUBECONFIG: 'own', ...variables };
  await promisify(execFile)(process.execPath, args, { env });
  return readFileSync('notes', 'utf8').trim().split('\n');
}

it("under node:test, no code after testCluster() reaches the user's cluster", async () => {
  useFiles({ 'a.test.js': fileWith("require('node:test')") });
  expect(await run(['a.test.js'], { KUBERNETES_SERVICE_HOST: 'own' })).toEqual(notes);
}, 120_000);

it("under Jest, only the worker's next file has the user's KUBECONFIG", async () => {
  // Without a cache, Jest runs the larger file first.
  useFiles({
    'a.test.js': fileWith('globalThis'),
    'b.test.js': `${head} it('b', () => note('next'));`,
  });
  const jest = join(root, 'node_modules/jest/bin/jest.js');
  const args = [jest, '--config={"transform":{}}', '--runInBand', '--no-cache'];
  expect(await run(args)).toEqual([...notes, 'next own own']);
}, 120_000);

/** Jest loads the client again in a new registry. Node.js loads it as ESM, beside CommonJS. */
const earlyClientFile = (framework: string, loadClient: string): string => `
  const fs = require('node:fs');
  const framework = ${framework};
  const { connect, startInformer } = ${loadClient};
  const kind = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default' };
  const ambient = connect();
  const named = connect({ kubeconfigPath: process.env.KUBECONFIG });
  const cluster = require(${testing}).testCluster({}, framework);
  const note = (what, work) => work.then(() => 'works', (error) => error.message.match(/before the call of testCluster/) ? 'fails' : error)
    .then((result) => fs.appendFileSync('notes', what + ' ' + result + '\\n'));
  framework.it('uses the clients', async () => {
    await note('delete', (await ambient).delete({ ...kind, name: 'a' }));
    await note('informer', startInformer(await ambient, kind));
    await note('named', (await named).get({ ...kind, name: 'a' }));
    await note('later', (await connect()).create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } }));
  }, 60000);`;

const clientIn = (format: string): string =>
  JSON.stringify(join(root, 'dist/bundle', format, 'client.js'));

it.each([
  ['node:test', "require('node:test')", `require(${clientIn('frontdesk')})`, ['a.test.js']],
  [
    'Jest',
    'globalThis',
    `require(${clientIn('commonjs')}); jest.resetModules()`,
    [join(root, 'node_modules/jest/bin/jest.js'), '--config={"transform":{}}', '--runInBand'],
  ],
])(
  "under %s, a client from before testCluster() cannot reach the user's cluster",
  async (_, framework, loadClient, args) => {
    const own = await startCluster({ objects: [configMap('a')] });
    onTestFinished(() => own.stop());
    useFiles({ 'a.test.js': earlyClientFile(framework, loadClient) });
    expect(await run(args, { KUBECONFIG: own.kubeconfigPath })).toEqual([
      'delete fails',
      'informer fails',
      'named works',
      'later works',
    ]);
  },
  120_000,
);
