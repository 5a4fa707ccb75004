// Runs test files as processes, whose user has a KUBECONFIG of their own.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from '@jest/globals';
import { root } from '../../checkers/test-controller/sweep.js';
import { useFiles } from '../../support/use-files.js';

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
