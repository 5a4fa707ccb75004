// Installs the package as a user would, outside the checkout: from a git URL and from the tarball,
// with npm, pnpm and Yarn 1. These tests need an npm registry.
import { execFile } from 'node:child_process';
import { cpSync, existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';

const root = fileURLToPath(new URL('../..', import.meta.url));
const timeoutMs = 600_000;

const managers = {
  npm: ['npm', 'install', '--no-audit', '--no-fund'],
  pnpm: ['npx', '--yes', 'pnpm@12', 'add'],
  yarn: ['npx', '--yes', 'yarn@1', 'add'],
};

// `npm test` puts the checkout's node_modules on the PATH and describes its project in variables.
const env = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^npm_(?!config_(registry|cache))/.test(name)),
  ),
  PATH: process.env.PATH.split(':')
    .filter((path) => !path.startsWith(root))
    .join(':'),
  npm_config_prefer_offline: 'true',
};

async function run(cwd, command, ...args) {
  const { stdout } = await promisify(execFile)(command, args, { cwd, env }).catch((error) => {
    // pnpm reports its errors on stdout, which the message omits.
    throw new Error(`${error.message}\n${error.stdout}`);
  });
  return stdout.trim();
}

let directory;
const sources = {};

/** Commits a copy of the working tree, so that uncommitted changes are tested too. */
async function createRepository(repository) {
  const files = await run(root, 'git', 'ls-files', '-co', '--exclude-standard', '--', ':!test');
  for (const file of [...files.split('\n'), 'test/tools/package.json'])
    if (existsSync(join(root, file))) cpSync(join(root, file), join(repository, file));
  const manifest = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
  // Installing from git installs every devDependency. Jest is most of them, and the build needs none of it.
  delete manifest.devDependencies.jest;
  await writeFile(join(repository, 'package.json'), JSON.stringify(manifest));
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  await run(repository, 'git', 'init');
  await run(repository, 'git', 'add', '.');
  await run(repository, 'git', ...identity, 'commit', '--quiet', '--no-gpg-sign', '-m', 'test');
  return `git+${pathToFileURL(repository)}#${await run(repository, 'git', 'rev-parse', 'HEAD')}`;
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'frontdesk-install-'));
  sources['a git URL'] = await createRepository(join(directory, 'repository'));
  // The `prepack` script would delete the bundle that other tests are running.
  const tarball = await run(directory, 'npm', 'pack', root, '--ignore-scripts', '--silent');
  sources['the tarball'] = join(directory, tarball);
  // Two concurrent `npx` would both download pnpm, and one would replace the files that the other runs.
  await run(directory, 'npx', '--yes', 'pnpm@12', '--version');
}, timeoutMs);
afterAll(() => rm(directory, { recursive: true }), timeoutMs);

/** Uses lmdb, @grpc/grpc-js and js-yaml, so each of them must have been installed. */
const program = `
import { createRequire } from 'node:module';
import { startCluster } from 'frontdesk';
const { startStore } = createRequire(import.meta.url)('frontdesk/store');
const cluster = await startCluster({ dataDir: 'data', objects: 'node_modules/frontdesk/manifests/examples' });
const { items } = await cluster.client().list({ apiVersion: 'apps/v1', kind: 'Deployment' });
const store = await startStore();
console.log(items.length > 0, (await fetch(store.url + '/health')).status);
await Promise.all([cluster.stop(), store.stop()]);
`;

it.concurrent.each([
  ['npm', 'the tarball'],
  ['pnpm', 'the tarball'],
  ['npm', 'a git URL'],
  ['pnpm', 'a git URL'],
  // Yarn 1 builds a package that has a workspace only if that package is private.
  ['yarn', 'a git URL'],
])(
  '%s installs the command and the library from %s',
  async (manager, source) => {
    const project = await mkdtemp(join(directory, 'project-'));
    await writeFile(join(project, 'package.json'), '{ "private": true }');
    // pnpm needs a decision for each install script, and for the exact commit of a git dependency.
    const allowBuilds = {
      lmdb: false,
      'msgpackr-extract': false,
      protobufjs: false,
      ...(source === 'a git URL' && { [`frontdesk@${sources[source]}`]: true }),
    };
    await writeFile(join(project, 'pnpm-workspace.yaml'), JSON.stringify({ allowBuilds }));
    await run(project, ...managers[manager], sources[source]);

    expect(await run(project, 'node_modules/.bin/frontdesk', 'version')).toMatch(/^frontdesk \d/);
    await writeFile(join(project, 'program.mjs'), program);
    expect(await run(project, process.execPath, 'program.mjs')).toBe('true 200');
    const installed = (path) => readFile(join(project, 'node_modules/frontdesk', path), 'utf8');
    expect(await installed('THIRD_PARTY_LICENSES')).toContain('Permission is hereby granted');
    // A build without the tools downloads the descriptions instead of reading an installed package.
    const descriptions = 'dist/bundle/field-texts.json';
    expect(await installed(descriptions)).toBe(await readFile(join(root, descriptions), 'utf8'));
    const { types } = JSON.parse(await installed('package.json'));
    expect(await installed(types)).toContain('@packageDocumentation');
    const typesOf = (layer) => installed(types.replace('index', `${layer}/index`));
    expect(await typesOf('checkers')).toContain('function tryInstall');
    expect(await typesOf('cluster')).toContain('function startCluster');
  },
  timeoutMs,
);

async function installGlobally(...args) {
  const prefix = await mkdtemp(join(directory, 'prefix-'));
  const installed = run(directory, ...managers.npm, `--prefix=${prefix}`, ...args);
  return { prefix, installed };
}

it.concurrent.each([
  ['the tarball', []],
  ['a git URL', ['--install-links']],
])(
  'npm installs the command globally from %s',
  async (source, flags) => {
    const { prefix, installed } = await installGlobally('--global', ...flags, sources[source]);
    await installed;
    const pod = join(prefix, 'lib/node_modules/frontdesk/manifests/examples/pod.yaml');
    expect(await run(prefix, 'bin/frontdesk', 'validate', pod)).toContain('No errors');
  },
  timeoutMs,
);

it.each(['--global', '--location=global'])(
  'npm install %s of a git URL fails with the remedy, and leaves no link',
  async (flag) => {
    const { prefix, installed } = await installGlobally(flag, sources['a git URL']);
    await expect(installed).rejects.toThrow('Run the same command with --install-links');
    const names = await readdir(prefix, { recursive: true });
    expect(names.filter((name) => name.endsWith('frontdesk'))).toEqual([]);
  },
);
