// The runner depends on how jest-circus works inside. These tests catch an upgrade that would let
// a failing test pass.
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { packagePath } from '../../../apiserver/paths.ts';
import { onTestFinished } from '../cleanup.ts';

// Each test that fails for another reason has an assertion, so that only that reason can fail it.
const failures = `
const wait = () => new Promise((resolve) => setTimeout(resolve, 20));
const assert = () => expect(1).toBe(1);
it('passes', assert);
it('starts with the original environment', () => {
  expect(process.env.LEFT_BEHIND).toBe(undefined);
  process.env.LEFT_BEHIND = '1';
});
it('fails an assertion', () => expect(1).toBe(2));
it('throws from a timer', () => (assert(), setTimeout(() => { throw new Error(); }), wait()));
it('leaves a rejection unhandled', () => (assert(), Promise.reject(new Error()), wait()));
it('misses an assertion', () => (assert(), expect.assertions(2)));
it('has no assertion', () => {});
describe('with hooks that assert', () => {
  beforeEach(assert);
  afterEach(assert);
  it('has no assertion of its own', () => {});
});
it.concurrent('asserts before another test ends', () => (assert(), wait().then(wait)));
it.concurrent('asserts after another test starts', () => wait().then(assert));
it.concurrent('has no assertion while another test has one', wait);
describe('a timeout', () => {
  it('fails its test', () => new Promise(assert), 20);
  it('skips the next test', assert);
});`;

function runJest(rootDir, flag) {
  const testRunner = packagePath('test/support/jest/native-runner.mjs');
  const config = JSON.stringify({ rootDir, testRunner, transform: {} });
  const args = [packagePath('node_modules/jest/bin/jest.js'), '-i', flag, '--config', config];
  return promisify(execFile)(process.execPath, args).catch((error) => error);
}

it('reports each kind of failure, in every file of a worker', async () => {
  const rootDir = await mkdtemp(join(tmpdir(), 'frontdesk-runner-'));
  onTestFinished(() => rm(rootDir, { recursive: true }));
  await writeFile(join(rootDir, 'a.test.js'), failures);
  await writeFile(join(rootDir, 'b.test.js'), failures);
  await writeFile(join(rootDir, 'c.test.js'), `it('is defined', () => {}); throw new Error();`);
  const { code, stdout } = await runJest(rootDir, '--json');

  expect(code).toBe(1);
  const files = JSON.parse(stdout).testResults.sort((a, b) => a.name.localeCompare(b.name));
  const sequential = ['passed', 'passed', ...Array(6).fill('failed')];
  const statuses = [...sequential, 'passed', 'passed', 'failed', 'failed', 'pending'];
  expect(files.map((file) => [file.status, file.assertionResults.map((t) => t.status)])).toEqual([
    ['failed', statuses],
    ['failed', statuses],
    ['failed', []],
  ]);
  expect(files[0].assertionResults.at(-3).failureMessages).toEqual([
    expect.stringContaining('The test made no assertion'),
  ]);
});

it('shows the output of a file with --silent only if the file fails', async () => {
  const rootDir = await mkdtemp(join(tmpdir(), 'frontdesk-runner-'));
  onTestFinished(() => rm(rootDir, { recursive: true }));
  const fileThatLogs = (number) =>
    `it('logs', () => { console.log('a' + ${number}); process.stderr.write('b' + ${number}); expect(${number}).toBe(1); });`;
  for (const number of [1, 2])
    await writeFile(join(rootDir, `${number}.test.js`), fileThatLogs(number));
  const { stdout, stderr } = await runJest(rootDir, '--silent');
  expect((stdout + stderr).match(/^[ab]\d/gm)).toEqual(['a2', 'b2']);
});
