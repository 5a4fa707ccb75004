// Runs the build driver and the npm scripts in a minimal clone, whose bundler and server are stubs.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const root = fileURLToPath(new URL('../..', import.meta.url));
const lockfile = (packages) => JSON.stringify({ packages });

const locked = {
  'node_modules/ws': { version: '1.0.0' },
  'node_modules/other-platform': { version: '1.0.0', optional: true },
  'node_modules/esbuild': { version: '2.0.0', dev: true },
  'node_modules/typescript': { version: '3.0.0', dev: true },
  'node_modules/jest': { version: '4.0.0', dev: true },
  'node_modules/@kubernetes/client-node': { version: '5.0.0', dev: true },
};

/** This stub records its arguments, and installs the whole lockfile. */
const npmStub = `#!/bin/sh
echo "$*" >> npm-calls
cp package-lock.json node_modules/.package-lock.json`;

const server = `
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    console.log('stopped by', signal);
    process.exit(0);
  });
}
console.log(JSON.stringify(process.argv.slice(2)));
setTimeout(() => process.exit(3), 30_000);`;

let clone;

async function write(path, text) {
  await mkdir(dirname(join(clone, path)), { recursive: true });
  await writeFile(join(clone, path), text);
}

async function prepare(...flags) {
  const env = { PATH: `${join(clone, 'stubs')}${delimiter}${process.env.PATH}` };
  const args = ['scripts/prepare.mjs', ...flags];
  return (await promisify(execFile)(process.execPath, args, { cwd: clone, env })).stderr;
}

/** Records the packages that count as installed, as npm does. */
function setInstalled(names, changes = {}) {
  const paths = names.map((name) => `node_modules/${name}`);
  const installed = Object.fromEntries(paths.map((path) => [path, locked[path]]));
  return write('node_modules/.package-lock.json', lockfile({ ...installed, ...changes }));
}

const npmCalls = async () => (await readFile(join(clone, 'npm-calls'), 'utf8')).trim().split('\n');

beforeEach(async () => {
  clone = await mkdtemp(join(tmpdir(), 'frontdesk-clone-'));
  for (const path of ['package.json', 'scripts', 'runtime/process/hide-secret-arguments.ts'])
    await cp(join(root, path), join(clone, path), { recursive: true });
  await write('package-lock.json', lockfile(locked));
  await setInstalled(['ws', 'esbuild', 'typescript']);
  await mkdir(join(clone, 'node_modules/.cache/frontdesk/client-node-5.0.0'), { recursive: true });
  await write('stubs/npm', npmStub);
  await chmod(join(clone, 'stubs/npm'), 0o755);
  await write('scripts/build-dts.mjs', '');
  await write('apiserver/a.ts', '');
  await write('scripts/bundle.mjs', '');
  await write('dist/bundle/frontdesk/main.js', server);
});
afterEach(() => rm(clone, { recursive: true }));

describe('prepare.mjs', () => {
  it('rebuilds once if a source was edited during the build', async () => {
    await write(
      'scripts/bundle.mjs',
      `import { existsSync, writeFileSync } from 'node:fs';
      if (!existsSync('apiserver/b.ts')) writeFileSync('apiserver/b.ts', '');`,
    );
    expect(await prepare()).toContain('bundling');
    expect(await prepare()).toContain('bundling');
    expect(await prepare()).toBe('');
  });

  it('builds again after a build that failed', async () => {
    await write('scripts/bundle.mjs', `throw new Error('syntax error');`);
    await expect(prepare()).rejects.toThrow('syntax error');
    await expect(prepare()).rejects.toThrow('syntax error');
  });

  it('installs neither Jest, TypeScript nor the tools for a server', async () => {
    await setInstalled([]);
    expect(await prepare('--no-types')).not.toContain('declarations');
    const [call, ...others] = await npmCalls();
    expect(others).toEqual([]);
    expect(call).toMatch(/ --omit=dev --save-prod .* esbuild@2\.0\.0 /);
    expect(call).not.toMatch(/ jest@| typescript@|--workspaces/);
  });

  it('adds TypeScript and the declarations to the build of a server', async () => {
    await setInstalled(['ws', 'esbuild']);
    expect(await prepare('--no-types')).not.toContain('packages');
    const output = await prepare();
    expect(output).toContain('declarations');
    expect(output).not.toContain('bundling');
    expect(await npmCalls()).toEqual([expect.stringContaining(' typescript@3.0.0')]);
  });

  it('keeps the installed tools when a package differs from the lockfile', async () => {
    await mkdir(join(clone, 'node_modules/jest'));
    await setInstalled(['esbuild', 'jest'], { 'node_modules/ws': { version: '0.9.0' } });
    await prepare('--no-types');
    expect(await npmCalls()).toEqual([expect.stringContaining('--include=dev --workspaces')]);
  });

  it("asks the registry if npm's cache is older than the lockfile", async () => {
    const staleCache = 'case "$*" in *--prefer-online*) ;; *) echo code ETARGET; exit 1 ;; esac';
    await write('stubs/npm', `${npmStub}\n${staleCache}`);
    await prepare('--tools');
    expect(await npmCalls()).toEqual([
      expect.stringContaining('--prefer-offline '),
      expect.stringContaining('--prefer-online'),
    ]);
  });

  it('installs the tools and builds once if several scripts start together', async () => {
    const outputs = await Promise.all([1, 2, 3].map(() => prepare('--tools')));
    expect(await npmCalls()).toEqual([expect.stringContaining('--workspaces')]);
    expect(outputs.join('').match(/bundling/g)).toHaveLength(1);
  });

  it('holds the lock after Ctrl-C until the step has ended', async () => {
    const step = `import { writeFileSync } from 'node:fs';
  process.kill(process.ppid, 'SIGINT');
  setTimeout(() => writeFileSync('events', 'ended '), 300);`;
    await write('scripts/bundle.mjs', step);
    await prepare().catch(() => undefined);
    expect(await readFile(join(clone, 'events'), 'utf8')).toBe('ended ');
  });

  it('takes over the lock of a build that was killed', async () => {
    await write('scripts/bundle.mjs', `process.kill(process.ppid, 'SIGKILL');`);
    await expect(prepare()).rejects.toMatchObject({ signal: 'SIGKILL' });
    await write('scripts/bundle.mjs', '');
    expect(await prepare()).toMatch(/^frontdesk: bundling/);
  });
});

it('the lockfile puts every tool in the top-level node_modules, where the tests find it', async () => {
  const { packages } = JSON.parse(await readFile(join(root, 'package-lock.json'), 'utf8'));
  expect(Object.keys(packages).filter((path) => path.startsWith('test/'))).toEqual(['test/tools']);
});

describe('npm start', () => {
  it.each(['SIGINT', 'SIGTERM'])('passes its arguments and %s to the server', async (signal) => {
    const npm = spawn('npm', ['start', '--silent', '--', '--data-dir=a b'], { cwd: clone });
    let stdout = '';
    npm.stdout.on('data', (chunk) => (stdout += chunk));
    await once(npm.stdout, 'data');
    npm.kill(signal);
    expect(await once(npm, 'close')).toEqual([0, null]);
    expect(stdout).toBe(`["serve","--data-dir=a b"]\nstopped by ${signal}\n`);
  });

  it('does not start the server if the build fails', async () => {
    await write('scripts/bundle.mjs', 'process.exit(1);');
    const started = promisify(execFile)('npm', ['start', '--silent'], { cwd: clone });
    await expect(started).rejects.toMatchObject({ code: 1, stdout: '' });
  });
});

it('npm scripts use no syntax that cmd.exe lacks', async () => {
  const { scripts } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
  const commands = Object.values(scripts).flatMap((script) => script.split(' && '));
  expect(commands.filter((command) => /^\w+=|['$;`]/.test(command))).toEqual([]);
  // npm quotes the arguments for exec.cmd only if that is the first word of the script.
  expect(Object.values(scripts).filter((script) => script.includes(' exec '))).toEqual([]);
});
