// Unpacks the result of `npm pack` into an empty project, without using a registry. Only js-yaml and
// re2js are linked at first, which shows that the other dependencies are loaded on first use.
// install.full.test.ts covers real installs.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { buildSync } from 'esbuild';

const root = fileURLToPath(new URL('../..', import.meta.url));
const packages = join(root, 'node_modules');
let project = '';

const run = (
  command: string,
  args: readonly string[],
): Promise<{ stdout: string; stderr: string }> =>
  promisify(execFile)(command, args, {
    cwd: project,
    env: { PATH: process.env['PATH'], HOME: project },
  });

const link = (name: string): Promise<void> =>
  symlink(join(packages, name), join(project, 'node_modules', name));

const inPackage = (path: string): string => join(project, 'node_modules', 'frontdesk', path);

beforeAll(async () => {
  project = await mkdtemp(join(tmpdir(), 'frontdesk-package-'));
  const packing = ['pack', root, '--ignore-scripts', '--silent'];
  const { stdout: archive } = await run('npm', packing);
  await mkdir(join(project, 'node_modules', 'frontdesk'), { recursive: true });
  const unpack = ['-xzf', archive.trim(), '--strip-components=1', '-C', 'node_modules/frontdesk'];
  await run('tar', unpack);
  await Promise.all(['js-yaml', 're2js'].map(link));
}, 120_000);
afterAll(() => rm(project, { recursive: true }));

const namespacesOf = `
  const cluster = await startCluster();
  const { items } = await cluster.client().list({ apiVersion: 'v1', kind: 'Namespace' });
  await cluster.stop();
`;

it('starts a cluster from an ES module and leaves no handle open', async () => {
  const text = `import { startCluster } from 'frontdesk';${namespacesOf}
const left = process.getActiveResourcesInfo().filter((name) => name !== 'PipeWrap');
console.log(items.length, left);`;
  await writeFile(join(project, 'module.mjs'), text);
  expect((await run(process.execPath, ['module.mjs'])).stdout).toBe('4 []\n');
});

it('loads one instance for import and require, from a cache that concurrent processes fill', async () => {
  const script = `
    import { createRequire } from 'node:module';
    import { ApiError, startCluster } from 'frontdesk';
    const cluster = await startCluster();
    const error = await cluster.client().get({ apiVersion: 'v1', kind: 'Pod', name: 'a' }).catch((it) => it);
    console.log(error instanceof ApiError, ApiError === createRequire(import.meta.url)('frontdesk').ApiError);
    await cluster.stop();
    // As in a worker of Vitest, no exit listener runs.
    process.removeAllListeners('exit');`;
  await writeFile(join(project, 'cached.mjs'), script);
  const directory = inPackage('dist/bundle/compiled');
  await rm(directory, { recursive: true, force: true });
  const start = async () => (await run(process.execPath, ['cached.mjs'])).stdout;
  expect(await Promise.all([start(), start(), start()])).toEqual(Array(3).fill('true true\n'));
  const name = `frontdesk-library-${process.version}-${process.arch}`;
  expect(await readdir(directory)).toEqual([name]);
  expect(await start()).toBe('true true\n');
  await writeFile(join(directory, name), 'damaged, and long enough for a header');
  expect(await start()).toBe('true true\n');
});

it('removes its kubeconfig files if the process exits before the clusters are stopped', async () => {
  const text = `import { startCluster } from 'frontdesk';
const clusters = await Promise.all(Array.from({ length: 12 }, () => startCluster()));
for (const { kubeconfigPath } of clusters) console.log(kubeconfigPath);
setImmediate(() => process.exit());`;
  await writeFile(join(project, 'exits.mjs'), text);
  const { stdout, stderr } = await run(process.execPath, ['exits.mjs']);
  const paths = stdout.trim().split('\n');
  expect(paths).toHaveLength(12);
  expect(paths.filter((path) => existsSync(path))).toEqual([]);
  expect(stderr).toBe('');
});

it('works under jest with CommonJS and no flags, including the dependencies that load on first use', async () => {
  await writeFile(join(project, 'package.json'), '{}');
  await Promise.all(['@grpc', 'express', 'jose', 'prom-client', 'ws'].map(link));
  const text = `const { startCluster, testController, tryInstall, tryRepository } = require('frontdesk');
const { startStore } = require('frontdesk/store');
const https = require('node:https');
test('a cluster', async () => {${namespacesOf}expect(items).toHaveLength(4) }, 30_000);
const request = (cluster, path, body) => {
  const pem = (name) => Buffer.from(cluster.kubeconfig.match(name + '-data: "?([^"\\\\s]+)')[1], 'base64');
  const tls = { ca: pem('authority'), cert: pem('certificate'), key: pem('key') };
  const options = { ...tls, method: body ? 'POST' : 'GET', headers: { 'content-type': 'application/json' } };
  return new Promise((resolve) => https.request(cluster.url + path, options, resolve).end(body));
};
test('metrics', async () => {
  const cluster = await startCluster();
  const response = await request(cluster, '/metrics');
  expect((await response.toArray()).join('')).toContain('process_cpu_seconds_total');
  await cluster.stop();
}, 30_000);
test('a watch under fake timers', async () => {
  const cluster = await startCluster();
  jest.useFakeTimers();
  const response = await request(cluster, '/api/v1/namespaces?watch=1');
  expect((await response.take(1).toArray()).join('')).toContain('"ADDED"');
  jest.useRealTimers();
  await cluster.stop();
}, 30_000);
test('a ServiceAccount token', async () => {
  const cluster = await startCluster();
  const client = cluster.client();
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'app', namespace: 'default' } };
  await client.create(account);
  const response = await request(cluster, '/api/v1/namespaces/default/serviceaccounts/app/token', '{}');
  const { token } = JSON.parse((await response.toArray()).join('')).status;
  const review = await client.create({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', metadata: {}, spec: { token } });
  expect(review.status.user.username).toBe('system:serviceaccount:default:app');
  await cluster.stop();
}, 30_000);
test('the checkers', async () => {
  const filename = 'node_modules/frontdesk/manifests/examples';
  expect(await tryInstall({ filename })).toMatchObject({ ok: true, errors: [] });
  const { cases } = await tryRepository({ paths: filename + '/config-map.yaml', phases: [] });
  expect(cases).toMatchObject([{ report: { ok: true, errors: [] } }]);
  const command = [process.execPath, '-e', 'process.exit(3)'];
  const report = await testController({ sample: [filename + '/config-map.yaml'], command });
  expect(report.result).toBe('inconclusive');
}, 60_000);
test('the etcd API', async () => {
  const store = await startStore();
  expect((await fetch(store.url + '/health')).status).toBe(200);
  await store.stop();
}, 30_000);`;
  await writeFile(join(project, 'cluster.test.js'), text);
  const jest = join(packages, 'jest', 'bin', 'jest.js');
  const { stderr } = await run(process.execPath, [jest, '--rootDir', project]);
  expect(stderr).toMatch(/^Tests: +6 passed, 6 total$/m);
});

it('has types for the nodenext and bundler module resolutions', async () => {
  await writeFile(
    join(project, 'typed.ts'),
    `import { startCluster, type ClusterOptions } from 'frontdesk';
import { startStore } from 'frontdesk/store';
const options: ClusterOptions = { securePort: 0, storageLayout: 'kubernetes', requestTimeout: '5s' };
const url: string = (await startCluster(options)).url;
const revision: number = (await (await startStore()).kv.status()).revision;
// @ts-expect-error -- a port is a number
await startCluster({ securePort: url + revision });
`,
  );
  await link('@types');
  const tsc = join(packages, 'typescript', 'bin', 'tsc');
  const findErrors = (...flags: string[]): Promise<string> =>
    run(process.execPath, [
      tsc,
      '--noEmit',
      '--strict',
      '--target',
      'es2022',
      ...flags,
      'typed.ts',
    ]).then(
      ({ stdout }) => stdout,
      (error) => `${error.message}${error.stdout}`,
    );
  await writeFile(join(project, 'package.json'), '{ "type": "module" }');
  const node = ['--module', 'nodenext', '--types', 'node'];
  expect(await findErrors(...node, '--lib', 'es2023', '--skipLibCheck')).toBe('');
  // This run has no @types/node, and it also checks the declaration files themselves.
  const bundler = ['--module', 'esnext', '--moduleResolution', 'bundler'];
  expect(await findErrors(...bundler, '--lib', 'es2023,dom', '--skipDefaultLibCheck')).toBe('');
});

it('ships NOTICE and the license of every bundled package', async () => {
  expect(await readFile(inPackage('NOTICE'), 'utf8')).toContain('The Kubernetes Authors');
  // The source map lists what is in the bundle, independently of how the licenses are collected.
  const bundled = new Set(['preact', '@preact/signals', '@kubernetes/client-node']);
  const { sources } = JSON.parse(
    await readFile(inPackage('dist/bundle/commonjs/all.js.map'), 'utf8'),
  );
  for (const source of sources) {
    const name = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(source)?.[1];
    if (name !== undefined) bundled.add(name);
  }
  expect(bundled).toContain('lru-cache');

  const licenses = await readFile(inPackage('THIRD_PARTY_LICENSES'), 'utf8');
  for (const name of bundled) {
    const section = new RegExp(`^${name} \\d.*\n=+\n([^]*?)(?:^={100}|$(?![^]))`, 'm').exec(
      licenses,
    );
    expect(`${name}: ${section?.[1]}`).toMatch(
      /Permission is hereby|Permission to use|Redistribution and use|Apache License|Blue Oak Model License/,
    );
  }
  const { dependencies } = JSON.parse(await readFile(inPackage('package.json'), 'utf8'));
  expect(Object.keys(dependencies).filter((name) => bundled.has(name))).toEqual([]);
});

it.each([
  ['require', "const { startStore } = require('frontdesk/store');"],
  ['import', "import { startStore } from 'frontdesk/store';"],
])('runs the store in a bundle that esbuild makes of a program with %s', async (name, header) => {
  const program = `${header}
startStore().then(async (store) => {
  console.log((await fetch(store.url + '/health')).status);
  await store.stop();
});`;
  const outfile = join(project, 'bundles', `${name}.cjs`);
  buildSync({
    stdin: { contents: program, resolveDir: project },
    nodePaths: [packages],
    bundle: true,
    platform: 'node',
    external: ['lmdb'],
    logLevel: 'error',
    outfile,
  });
  expect((await run(process.execPath, [outfile])).stdout).toBe('200\n');
});

it('passes the smoke test that other systems run too', async () => {
  const { dependencies } = JSON.parse(await readFile(inPackage('package.json'), 'utf8'));
  for (const name of Object.keys(dependencies)) {
    const [nameOrScope] = name.split('/');
    if (!existsSync(join(project, 'node_modules', nameOrScope))) await link(nameOrScope);
  }
  const smokeTest = join(root, 'test/installed/smoke.mjs');
  // A failure has its report in stdout, which the error's message omits.
  const { stdout } = await run(process.execPath, ['--test-reporter=tap', smokeTest]).catch(
    (error) => error,
  );
  expect(stdout).toContain('# fail 0\n# cancelled 0\n# skipped 0\n');
}, 600_000);
