// Tests that the admin kubeconfig exists once the server is healthy, and never overwrites that of
// another server, or a file with other contents.
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { request } from 'node:https';
import { parseKubeconfig, readKubeconfig } from '../../../../apiserver/kubeconfig/kubeconfig.ts';
import { writePrivate } from '../../../../apiserver/pki/pki.ts';
import { parseFlags } from '../../../../cluster/flags/config.ts';
import { startServer, type RunningServer } from '../../../../cluster/server/server.ts';
import { freePorts } from '../../../support/network/free-ports.ts';
import { startCluster } from '../../../../cluster/index.ts';
import { saveKubeconfig } from '../../../../cluster/server/certs/kubeconfig-file.ts';

let tempDir: string;
const running: RunningServer[] = [];

beforeAll(async () => {
  tempDir = await mkdtemp(join(tmpdir(), 'frontdesk-kubeconfig-'));
});
afterAll(async () => {
  for (const server of running) await server.stop();
  await rm(tempDir, { recursive: true });
});

async function start(...flags: string[]): Promise<RunningServer> {
  const server = await startServer(parseFlags(['--secure-port=0', ...flags]));
  running.push(server);
  return server;
}

const statusOf = (port: number, path: string): Promise<number> =>
  new Promise((resolve) => {
    const options = { port, path, host: '127.0.0.1', rejectUnauthorized: false, agent: false };
    const sent = request(options, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    });
    sent.on('error', () => {
      resolve(0);
    });
    sent.end();
  });

it.each(['/healthz', '/readyz'])('exists once %s returns 200', async (path) => {
  const dataDir = join(tempDir, path);
  const [port = 0] = await freePorts(1);
  const starting = start(`--data-dir=${dataDir}`, '--in-memory', `--secure-port=${port}`);
  while ((await statusOf(port, path)) !== 200);
  expect(existsSync(join(dataDir, 'kubeconfig'))).toBe(true);
  await starting;
});

it('is not overwritten by an in-memory server in the same data directory', async () => {
  const flag = `--data-dir=${join(tempDir, 'shared')}`;
  const durable = await start(flag);
  const before = await readFile(durable.kubeconfigPath ?? '', 'utf8');
  const other = await start(flag, '--in-memory');
  expect(await readFile(durable.kubeconfigPath ?? '', 'utf8')).toBe(before);
  expect(await readFile(other.kubeconfigPath ?? '', 'utf8')).toContain(`server: ${other.url}\n`);
});

it('keeps its path when an in-memory server restarts on the same port', async () => {
  const [port = 0] = await freePorts(1);
  const flags = [`--data-dir=${join(tempDir, 'again')}`, '--in-memory', `--secure-port=${port}`];
  const before = await start(...flags);
  await before.stop();
  expect((await start(...flags)).kubeconfigPath).toBe(before.kubeconfigPath);
});

it('can be written concurrently', async () => {
  const path = join(tempDir, 'contested');
  await Promise.all(Array.from({ length: 20 }, (_, i) => writePrivate(path, `text ${i}`)));
  expect(await readFile(path, 'utf8')).toMatch(/^text \d+$/);
  expect((await readdir(tempDir)).filter((name) => name.endsWith('.new'))).toEqual([]);
});

const header = 'apiVersion: v1\nkind: Config\n';

it.each([
  ['a cluster', `${header}clusters: [{name: prod}]`, 'cluster "prod"'],
  ['a user', `${header}clusters: [{name: frontdesk}]\nusers: [{name: me}]`, 'user "me"'],
  ['a context', `${header}contexts: [{name: dev}]`, 'context "dev"'],
  ['a second document', `${header}---\nusers: [{name: me}]`, "is not frontdesk's kubeconfig"],
  ['a syntax error', `${header}users: [{name: me`, "is not frontdesk's kubeconfig"],
  ['other JSON', '{"name": "shop"}', "is not frontdesk's kubeconfig"],
  ['plain text', 'my notes', "is not frontdesk's kubeconfig"],
])('does not replace a file with %s, and creates no store', async (name, text, problem) => {
  const [path, dataDir] = [join(tempDir, name), join(tempDir, 'refused')];
  await writeFile(path, text);
  await expect(start(`--data-dir=${dataDir}`, `--kubeconfig=${path}`)).rejects.toThrow(problem);
  expect([await readFile(path, 'utf8'), existsSync(dataDir)]).toEqual([text, false]);
});

it('does not replace a directory, and startCluster names its option', async () => {
  await expect(startCluster({ kubeconfig: tempDir })).rejects.toMatchObject({
    option: 'kubeconfig',
    message: expect.stringContaining('is not a regular file'),
  });
});

const devContext = '- {name: dev, context: {cluster: frontdesk, user: frontdesk-admin}}\n';
const withDevContext = (text: string): string =>
  text
    .replace('contexts:\n', `contexts:\n${devContext}`)
    .replace('current-context: frontdesk', 'current-context: dev');
const withProdCluster = (text: string): string =>
  text.replace(
    'clusters:\n',
    'clusters:\n- {name: prod, cluster: {server: "https://127.0.0.1:1"}}\n',
  );

it("keeps the user's entries and current context in the data directory's file", async () => {
  const dataDir = join(tempDir, 'added');
  const path = join(dataDir, 'kubeconfig');
  const first = await start(`--data-dir=${dataDir}`, '--in-memory');
  await writeFile(path, withProdCluster(withDevContext(first.kubeconfigs.forAdmin('shop'))));
  await first.stop();
  const next = await start(`--data-dir=${dataDir}`);
  const expected = withProdCluster(withDevContext(next.kubeconfigs.forAdmin('shop')));
  expect(await readKubeconfig(path)).toEqual(parseKubeconfig(Buffer.from(expected), path));
});

it('keeps a context in another file that it wrote, and refuses one with several clusters', async () => {
  const path = join(tempDir, 'named');
  const { kubeconfigs } = await start('--in-memory', `--kubeconfig=${path}`);
  const save = () => saveKubeconfig(path, kubeconfigs, { dataDir: tempDir });
  await writeFile(path, withDevContext(kubeconfigs.forAdmin()));
  await save();
  expect([...(await readKubeconfig(path)).contexts.keys()]).toEqual(['frontdesk', 'dev']);
  await writeFile(path, withProdCluster(kubeconfigs.forAdmin()));
  await expect(save()).rejects.toThrow('cluster "prod"');
});

it('replaces an empty file, and then its own, whose namespace it keeps', async () => {
  await mkdir(join(tempDir, 'own'));
  const path = join(tempDir, 'own', 'config');
  const first = await start('--in-memory', `--kubeconfig=${path}`);
  const { kubeconfigs } = first;
  const parse = (text: string) => parseKubeconfig(Buffer.from(text), path);
  for (const text of ['', '\0\0', `${header}clusters: null\n`]) {
    await writeFile(path, text);
    await saveKubeconfig(path, kubeconfigs, { dataDir: undefined });
    expect(await readKubeconfig(path)).toEqual(parse(kubeconfigs.forAdmin()));
  }
  const text = await readFile(path, 'utf8');
  await writeFile(path, text.replace(/^( +)user: frontdesk-admin\n/m, '$&$1namespace: shop\n'));
  await first.stop();
  const next = await start('--in-memory', `--kubeconfig=${path}`);
  expect(await readKubeconfig(path)).toEqual(parse(next.kubeconfigs.forAdmin('shop')));
  expect(await readdir(join(tempDir, 'own'))).toEqual(['config']);
});
