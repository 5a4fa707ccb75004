// Asks git what it would stage after frontdesk has written into a project.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { startCluster } from '../../../cluster/index.ts';
import { ignoreInGit } from '../../../runtime/files/git-ignore.ts';
import { startStore } from '../../../store/start-store.ts';
import { runCli } from '../../cli/in-process.ts';
import { until } from '../../support/until.ts';
import { useFiles } from '../../support/use-files.ts';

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
  await until(() => existsSync('backups/.gitignore'));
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

it("in a project's own directory, frontdesk's names are appended once", async () => {
  const files = ['fixtures/client/a.json', 'member.ts', 'pki/mine.key', 'snapshots/a.png'];
  useProject({ '.gitignore': 'dist', ...Object.fromEntries(files.map((name) => [name, ''])) });
  await run({ dataDir: '.' });
  expect(listUntracked()).toEqual(['.gitignore', ...files]);
  const text = readFileSync('.gitignore', 'utf8');
  expect(text).toMatch(/^dist\n#/);
  await run({ dataDir: '.', kubeconfig: 'admin [1].yaml' });
  expect(listUntracked()).toEqual(['.gitignore', ...files]);
  expect(readFileSync('.gitignore', 'utf8').replace(/^\/admin.*\n/gm, '')).toBe(text);
});

it("a data directory with a user's file hides everything else", async () => {
  useProject({ 'data/.gitkeep': '' });
  await run({ dataDir: 'data' });
  expect(listUntracked()).toEqual(['data/.gitignore', 'data/.gitkeep']);
});

it("snapshots in a project's own directory are hidden, and its pki is not", async () => {
  useProject({ 'pki/ca.crt': '' });
  const cluster = await startCluster({ dataDir: 'data', snapshotDir: '.', snapshotInterval: '1h' });
  await until(() => readdirSync('.').some((name) => name.endsWith('.db')));
  await cluster.stop();
  expect(listUntracked()).toEqual(['.gitignore', 'pki/ca.crt']);
});

it('ignoreInGit warns if it cannot write', () => {
  useFiles({ 'data/.gitignore/file': '' });
  const warn = jest.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  ignoreInGit('data', ['kubeconfig']);
  expect(warn.mock.calls[0][0]).toContain('cannot update');
  warn.mockRestore();
});

it.each([
  ['pki/ca.key published/authorities fixtures/peer/key.pem member.old-20260131T120000/wal', true],
  ['member-1/kubeconfig members.json lesson-encryption.json page.json', true],
  ['apiserver.crt apiserver.key .DS_Store', true],
  ['kubeconfig README.md', false],
  ['kubeconfig pki/mine.key', false],
  ['kubeconfig fixtures/pod.yaml', false],
])('ignoreInGit on a directory with %s hides all of it: %s', (names, isHidden) => {
  useFiles(Object.fromEntries(names.split(' ').map((name) => [`data/${name}`, ''])));
  ignoreInGit('data', ['kubeconfig']);
  expect(readFileSync('data/.gitignore', 'utf8').endsWith('\n*\n')).toBe(isHidden);
});
