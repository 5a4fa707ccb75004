// Asks git what it would stage after frontdesk has written into a project.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { startCluster } from '../../../cluster/index.js';
import { ignoreInGit } from '../../../runtime/files/git-ignore.js';
import { startStore } from '../../../store/start-store.js';
import { runCli } from '../../cli/in-process.js';
import { until } from '../../support/until.js';
import { useFiles } from '../../support/use-files.js';

function listUntracked(): string[] {
  execFileSync('git', ['init', '--quiet'], { env: process.env });
  const output = execFileSync('git', [
    'ls-files',
    '--others',
    '--exclude-per-directory=.gitignore',
  ]);
  return output.toString().split('\n').filter(Boolean);
}

function useProject(files = {}): void {
  useFiles({ '.git/HEAD': 'ref: refs/heads/main\n', ...files });
}

const run = async (options) => (await startCluster(options)).stop();

it('a data directory is hidden, also one that lacks the file', async () => {
  useProject({ 'README.md': '' });
  await run({ dataDir: 'data' });
  expect(listUntracked()).toEqual(['README.md']);
  rmSync('data/.gitignore');
  await run({ dataDir: 'data' });
  expect(listUntracked()).toEqual(['README.md']);
});

it('the directories of a store and of a kubeconfig are hidden', async () => {
  useProject();
  await (await startStore({ dataDir: 'store', listenClientUrls: [] })).stop();
  await run({ dataDir: 'memory', inMemory: true });
  await run({ kubeconfig: 'new/admin.yaml' });
  expect(listUntracked()).toEqual([]);
});

it('snapshots, and the directories that are restored from them, are hidden', async () => {
  useProject({ 'emptied/.gitignore': '*' });
  const cluster = await startCluster({
    dataDir: 'data',
    snapshotDir: 'backups',
    snapshotInterval: '1h',
  });
  await until(() => readdirSync('.').includes('backups'));
  await cluster.stop();
  const file = `backups/${readdirSync('backups').find((name) => name.endsWith('.db'))}`;
  for (const args of [
    ['snapshot', 'restore', file, '--data-dir=restored'],
    ['snapshot', 'restore', file, '--data-dir=emptied'],
    ['recover', `--from=${file}`, '--data-dir=recovered'],
  ])
    expect(await runCli(args)).toMatchObject({ code: 0 });
  expect(listUntracked()).toEqual([]);
});

it("in a project's own directory, only the keys and the store are hidden", async () => {
  useProject({ '.gitignore': 'dist\n', 'fixtures/client/a.json': '', 'snapshots/a.png': '' });
  await run({ dataDir: '.' });
  expect(listUntracked()).toEqual([
    '.gitignore',
    'fixtures/client/a.json',
    'kubeconfig',
    'snapshots/a.png',
  ]);
  expect(readFileSync('.gitignore', 'utf8')).toBe('dist\n');
});

it.each([
  ['pki/ca.key published/authorities fixtures/peer/key.pem member.old-20260131T120000/wal', true],
  ['member-1/kubeconfig members.json lesson-encryption.json page.json', true],
  ['apiserver.crt apiserver.key .DS_Store', true],
  ['kubeconfig README.md', false],
  ['kubeconfig fixtures/pod.yaml', false],
])('ignoreInGit on a directory with %s hides all of it: %s', (names, isHidden) => {
  useFiles(Object.fromEntries(names.split(' ').map((name) => [`data/${name}`, ''])));
  ignoreInGit('data');
  expect(readdirSync('data').includes('.gitignore')).toBe(isHidden);
});
