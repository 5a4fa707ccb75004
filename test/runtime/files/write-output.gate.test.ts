import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { readFile } from 'node:fs/promises';
import { writeOutput } from '../../../runtime/files/write-output.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { useFiles } from '../../support/use-files.ts';

const write = (path, contents = 'new') => writeOutput(path, contents, { holdsSecrets: false });
const writeSecret = (path) => writeOutput(path, 'key', { holdsSecrets: true });
const read = (path) => fs.readFileSync(path, 'utf8');
const modeOf = (path) => fs.statSync(path).mode & 0o777;
const git = (...args) =>
  execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], {
    encoding: 'utf8',
    stdio: 'pipe',
  });

function useRepository(files) {
  useFiles({ '.git/HEAD': 'ref: refs/heads/main\n', ...files });
  git('init');
  git('add', '-A');
  git('commit', '-m', 'start');
}

it.each([
  ['an existing file', { 'disk/a': 'old' }],
  ['a missing file', { 'disk/other': '' }],
])('writeOutput follows links to %s, and keeps them', async (_name, files) => {
  useFiles({ 'links/other': '', ...files });
  fs.symlinkSync('../disk/a', 'links/second');
  fs.symlinkSync('links/second', 'first');
  await write('first');
  expect([fs.readlinkSync('first'), read('disk/a')]).toEqual(['links/second', 'new']);
});

it('writeOutput fails for a link into a missing directory, a loop and a directory', async () => {
  useFiles({});
  fs.symlinkSync('unmounted/a', 'link');
  fs.symlinkSync('loop', 'loop');
  await expect(write('link')).rejects.toThrow(/no such directory: .*unmounted$/);
  await expect(write('loop')).rejects.toThrow('ELOOP');
  await expect(write('.git')).rejects.toThrow('.git is a directory');
  await expect(write('new/')).rejects.toThrow('no such directory: new/');
  expect(fs.readdirSync('.').sort()).toEqual(['.git', 'link', 'loop']);
});

it('writeOutput writes into a FIFO, and keeps it', async () => {
  useFiles({});
  execFileSync('mkfifo', ['pipe']);
  const [text] = await Promise.all([readFile('pipe', 'utf8'), write('pipe')]);
  expect([text, fs.lstatSync('pipe').isFIFO()]).toEqual(['new', true]);
});

it('writeOutput appends to the file behind a descriptor, and makes it private', async () => {
  useFiles({ a: 'old ' });
  const fd = fs.openSync('a', 'a');
  onTestFinished(() => fs.closeSync(fd));
  await writeSecret(`/dev/fd/${fd}`);
  expect([read('a'), modeOf('a')]).toEqual(['old key', 0o600]);
});

it("writeOutput leaves the old file and another writer's partial one if its source fails", async () => {
  useFiles({ a: 'old', 'a.part': 'other', 'a.0123abcd.part': 'other' });
  async function* fail() {
    yield Buffer.from('half');
    throw new Error('the server has gone');
  }
  await expect(write('a', fail())).rejects.toThrow('the server has gone');
  expect(fs.readdirSync('.').sort()).toEqual(['.git', 'a', 'a.0123abcd.part', 'a.part']);
  expect([read('a'), read('a.part')]).toEqual(['old', 'other']);
});

it('writeOutput keeps the mode of a private file, and makes a file with a secret private', async () => {
  useFiles({ a: '', b: '' });
  fs.chmodSync('a', 0o600);
  fs.chmodSync('b', 0o644);
  await Promise.all([write('a'), writeSecret('b')]);
  expect([modeOf('a'), modeOf('b')]).toEqual([0o600, 0o600]);
});

it('git stages no secret, and no tracked file changes', async () => {
  useRepository({ '.gitignore': '/ignored\n', 'sub [1]/a': '' });
  fs.symlinkSync('sub [1]/target', 'link');
  const names = ['backup.db', 'sub [1]/*.key', '#a', '!b', 'end ', 'two\nlines', 'link', 'ignored'];
  for (const name of [...names, ...names]) await writeSecret(name);
  await write('sub [1]/backup.db');
  expect(git('ls-files', '--others', '--modified', '--exclude-standard')).toBe(
    'link\nsub [1]/backup.db\n',
  );
  expect(read('.git/info/exclude').match(/^\/(backup\.db|ignored)$/gm)).toEqual(['/backup.db']);
});

it('git stages no secret in a linked work tree, even if it was written without git', async () => {
  useRepository({ a: '' });
  git('worktree', 'add', 'linked');
  const { PATH } = process.env;
  process.env.PATH = '';
  await writeSecret('linked/backup.db').finally(() => (process.env.PATH = PATH));
  expect(git('-C', 'linked', 'status', '--porcelain')).toBe('');
});

it('writeOutput warns of a secret in a file that git tracks', async () => {
  useRepository({ 'backup.db': '' });
  const stderr = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => stderr.mockRestore());
  await writeSecret('backup.db');
  expect(stderr.mock.calls).toEqual([[expect.stringContaining('but git tracks it')]]);
});
