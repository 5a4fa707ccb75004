// Bundles programs that use the built package, and runs them where no node_modules can be found.
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { startCluster } from '../../cluster/index.ts';
import { root } from '../docs/pages.ts';

let cluster, directory;
beforeAll(async () => {
  cluster = await startCluster();
  directory = await mkdtemp(join(tmpdir(), 'frontdesk-bundling-'));
});
afterAll(() => Promise.all([cluster.stop(), rm(directory, { recursive: true })]));

const importers = {
  import: (names, specifier) => `import { ${names} } from '${specifier}';`,
  require: (names, specifier) => `const { ${names} } = require('${specifier}');`,
};

async function bundle(contents, format) {
  const outfile = join(directory, format === 'esm' ? 'main.mjs' : 'main.cjs');
  const stdin = { contents, loader: 'ts', resolveDir: root };
  const options = { bundle: true, platform: 'node', logLevel: 'silent' };
  return { outfile, ...(await build({ ...options, stdin, format, outfile })) };
}
const run = ({ outfile }) =>
  promisify(execFile)(process.execPath, [outfile], { env: { CONFIG: cluster.kubeconfig } });

describe.each(['esm', 'cjs'])('a bundle in the format %s', (format) => {
  it.each(Object.keys(importers))('runs frontdesk/client after %s', async (name) => {
    const result = await bundle(
      `${importers[name]('connect, kinds', 'frontdesk/client')}
      connect({ kubeconfig: '# This is not JSON.\\n' + process.env.CONFIG })
        .then((client) => client.get({ ...kinds.Namespace, name: 'default' }))
        .then(({ status }) => console.log(status.phase));`,
      format,
    );
    expect(result.warnings).toEqual([]);
    expect(await run(result)).toEqual({ stdout: 'Active\n', stderr: '' });
  });

  it('of the WebApp example is below 400 kB', async () => {
    const source = await readFile(join(root, 'docs/examples/webapp-controller/controller.ts'));
    const { outfile } = await bundle(source, format);
    expect((await stat(outfile)).size).toBeLessThan(400_000);
  });

  it.each([
    ['frontdesk', 'import'],
    ['frontdesk/testing', 'require'],
  ])('says that %s must stay external after %s', async (specifier, name) => {
    const result = await bundle(
      `${importers[name]('ApiError', specifier)} console.log(ApiError);`,
      format,
    );
    await expect(run(result)).rejects.toThrow(`Error: ${specifier} cannot run from this bundle`);
  });
});

it.each(Object.keys(importers))('a CommonJS bundle runs frontdesk/store after %s', async (name) => {
  const program = `${importers[name]('startStore', 'frontdesk/store')}
    startStore().then(async (store) => {
      console.log((await fetch(store.url + '/health')).status);
      await store.stop();
    });`;
  expect((await run(await bundle(program, 'cjs'))).stdout).toBe('200\n');
});

it.each([
  ['esm', 'Bundle it as CommonJS'],
  ['cjs', 'lmdb, which must be installed, and external to any bundle'],
])('a persistent frontdesk/store in the format %s says what to change', async (format, advice) => {
  const program = `import { startStore } from 'frontdesk/store';
    startStore({ dataDir: ${JSON.stringify(join(directory, 'data'))} });`;
  await expect(run(await bundle(program, format))).rejects.toThrow(
    new RegExp(`^\\w*Error: .*${advice}`, 'm'),
  );
});
