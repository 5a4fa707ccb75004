// Runs the build driver and the npm scripts in a minimal clone, whose bundler and server are stubs.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const lockfile = (packages) => JSON.stringify({ packages });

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

async function prepare(env = {}) {
  const options = { cwd: clone, env: { PATH: process.env.PATH, ...env } };
  return (await promisify(execFile)(process.execPath, ['scripts/prepare.mjs'], options)).stderr;
}

beforeEach(async () => {
  clone = await mkdtemp(join(tmpdir(), 'frontdesk-clone-'));
  for (const path of ['package.json', 'scripts'])
    await cp(join(root, path), join(clone, path), { recursive: true });
  await write('package-lock.json', lockfile({ 'node_modules/a': { version: '1.0.0' } }));
  await cp(join(clone, 'package-lock.json'), join(clone, 'node_modules/.package-lock.json'));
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

  it('installs only if the installed versions differ from the lockfile', async () => {
    await write('bin/npm', '#!/bin/sh\necho "$1" >> npm-calls\n');
    await chmod(join(clone, 'bin/npm'), 0o755);
    const env = { PATH: `${join(clone, 'bin')}${delimiter}${process.env.PATH}` };
    const optional = { 'node_modules/other-platform': { version: '1.0.0', optional: true } };
    await write(
      'package-lock.json',
      lockfile({ 'node_modules/a': { version: '1.0.0' }, ...optional }),
    );
    expect(await prepare(env)).not.toContain('packages');

    await write('package-lock.json', lockfile({ 'node_modules/a': { version: '1.0.1' } }));
    await prepare(env);
    await rm(join(clone, 'node_modules'), { recursive: true });
    await prepare(env);
    expect(await readFile(join(clone, 'npm-calls'), 'utf8')).toBe('install\nci\n');
  });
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
  // cmd.exe takes everything after `set _=` as the value of a variable.
  const executed = commands.filter((command) => !command.startsWith('set _='));
  expect(executed.filter((command) => /^exec |^\w+=|['$;`]/.test(command))).toEqual([]);
});
