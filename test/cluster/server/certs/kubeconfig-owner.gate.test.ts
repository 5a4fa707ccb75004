import fs from 'node:fs';
import { parseFlags } from '../../../../cluster/flags/config.ts';
import { startServer } from '../../../../cluster/server/server.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { useFiles } from '../../../support/use-files.ts';

async function start(...flags) {
  const server = await startServer(parseFlags(['--secure-port=0', ...flags]));
  onTestFinished(() => server.stop());
  return server;
}

const run = async (...flags) => (await start(...flags)).stop();
const read = (path) => fs.readFileSync(path, 'utf8');

async function expectRefusal(path, ...flags) {
  const before = read(path);
  await expect(start(`--kubeconfig=${path}`, ...flags)).rejects.toThrow('is for another server');
  expect(read(path)).toBe(before);
}

async function expectReplacement(path, ...flags) {
  const server = await start(`--kubeconfig=${path}`, ...flags);
  expect(read(path)).toContain(`server: ${server.url}\n`);
  await server.stop();
}

it("a stopped server's kubeconfig and its copies are refused, and no store is created", async () => {
  useFiles({});
  await run('--data-dir=production');
  await run('--data-dir=production', '--kubeconfig=named');
  fs.copyFileSync('production/kubeconfig', 'copy');
  fs.copyFileSync('named', 'copy-of-named');
  for (const path of ['production/kubeconfig', 'copy', 'named', 'copy-of-named']) {
    await expectRefusal(path, '--data-dir=scratch');
    await expectRefusal(path, '--data-dir=scratch', '--in-memory');
  }
  expect(fs.existsSync('scratch')).toBe(false);
  // On another machine, the copy's data directory does not exist.
  fs.rmSync('production', { recursive: true });
  await expectRefusal('copy-of-named', '--data-dir=production');
});

it("a running server's kubeconfig is refused, also for a copy of its data directory", async () => {
  useFiles({});
  await start('--data-dir=production');
  await start('--data-dir=unused', '--in-memory', '--kubeconfig=memory');
  fs.cpSync('production/pki', 'drill/pki', { recursive: true });
  await expectRefusal('production/kubeconfig', '--data-dir=drill');
  await expectRefusal('production/kubeconfig', '--data-dir=production', '--in-memory');
  await expectRefusal('memory', '--data-dir=unused', '--in-memory');
});

it('a server replaces its own kubeconfig, although it has a new CA or has moved', async () => {
  useFiles({});
  await expectReplacement('own', '--data-dir=data', '--in-memory');
  await expectReplacement('own', '--data-dir=data', '--in-memory');
  await expectReplacement('own', '--data-dir=data');
  fs.rmSync('data', { recursive: true });
  await expectReplacement('own', '--data-dir=data');
  fs.renameSync('data', 'moved');
  await expectReplacement('own', '--data-dir=moved');
  fs.rmSync('moved/pki', { recursive: true });
  await expectReplacement('own', '--data-dir=moved');
});

it('a server replaces its own kubeconfig after a rename, and through a link to its directory', async () => {
  useFiles({});
  await run('--data-dir=data', '--kubeconfig=own');
  fs.renameSync('own', 'renamed');
  await expectReplacement('renamed', '--data-dir=data');
  fs.symlinkSync('.', 'link');
  await expectReplacement('link/renamed', '--data-dir=data');
});

it("a file without a record of its writer is replaced if it has a certificate of the server's CA", async () => {
  useFiles({});
  await run('--data-dir=data');
  fs.copyFileSync('data/kubeconfig', 'copy');
  await expectReplacement('copy', '--data-dir=data');
});

it('the kubeconfig is written through a link, and not to -', async () => {
  useFiles({});
  fs.symlinkSync('target', 'link');
  await expectReplacement('link', '--data-dir=data');
  await expectReplacement('link', '--data-dir=data');
  expect(fs.readlinkSync('link')).toBe('target');
  await expect(start('--kubeconfig=-')).rejects.toThrow('--kubeconfig must name a file');
});
