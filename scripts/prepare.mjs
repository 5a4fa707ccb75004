// Makes a clone runnable: installs the packages in the lockfile and builds dist/bundle. Steps that
// are up to date are skipped. This file imports no packages, because none may be installed yet.
//
//   --tests         Also transpile the sources and tests to dist/, where Jest loads them.
//   --assets-only   Build only the files in dist/bundle that the transpiled sources read.
//   --playground    Also install the packages of playground/, which nothing else needs.
//   --clean         Rebuild dist/bundle from scratch, for `npm pack`.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fromRoot, readJson, root, sourceDirectories } from './project.mjs';

/** @typedef {{ packages: Record<string, { version?: string, optional?: true }> }} Lockfile */

/** The rest of the playground runs only in a browser. */
const transpiledDirectories = [
  ...sourceDirectories,
  'playground/shell',
  'playground/cluster',
  'test',
];

/**
 * Returns the newest modification time of a file or a tree. A directory's own time counts, because
 * it changes when a file is deleted.
 *
 * @param {string} path
 * @returns {number}
 */
function lastModifiedMs(path) {
  const stats = statSync(fromRoot(path), { throwIfNoEntry: false });
  if (!stats?.isDirectory()) return stats?.mtimeMs ?? 0;
  const children = readdirSync(fromRoot(path)).map((name) => lastModifiedMs(join(path, name)));
  return Math.max(stats.mtimeMs, ...children);
}

/**
 * Deletes transpiled files whose source no longer exists, so that jest does not run deleted tests.
 *
 * @param {string} directory
 */
function removeOrphans(directory) {
  if (!existsSync(fromRoot('dist', directory))) return;
  for (const entry of readdirSync(fromRoot('dist', directory), { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) removeOrphans(path);
    else if (!existsSync(fromRoot(path.replace(/\.js(\.map)?$/, '.ts'))))
      rmSync(fromRoot('dist', path));
  }
}

/**
 * Runs the first command, and each further one only if the previous one failed. Reports the step
 * and its duration on stderr, and exits if no command succeeds.
 *
 * @param {string} title
 * @param {[command: string, ...args: string[]][]} commands
 */
function runStep(title, ...commands) {
  process.stderr.write(`frontdesk: ${title} ... `);
  const startMs = performance.now();
  let failure = '';
  for (const [command, ...args] of commands) {
    const { status, error, stdout, stderr } = spawnSync(command, args, {
      cwd: root,
      encoding: 'utf8',
      env: { ...process.env, FRONTDESK_PREPARING: '1' },
      // On Windows npm is a batch file, which needs a shell.
      shell: process.platform === 'win32' && command === 'npm',
    });
    if (status === 0) {
      process.stderr.write(`${((performance.now() - startMs) / 1000).toFixed(1)} s\n`);
      return;
    }
    failure = `${command} ${args.join(' ')}\n${error?.message ?? `${stdout}${stderr}`.trim()}`;
  }
  process.stderr.write(`failed\n${failure}\n`);
  process.exit(1);
}

function isInstalled() {
  // The `prepare` script follows an install by any package manager. That install is accepted,
  // unless it omitted the development dependencies.
  return process.env['npm_lifecycle_event'] === 'prepare'
    ? existsSync(fromRoot('node_modules/esbuild'))
    : matchesLockfile('.');
}

/** @param {string} directory */
function matchesLockfile(directory) {
  const installedFile = join(directory, 'node_modules/.package-lock.json');
  if (!existsSync(fromRoot(installedFile))) return false;
  const installed = /** @type {Lockfile} */ (readJson(installedFile)).packages;
  const locked = /** @type {Lockfile} */ (readJson(join(directory, 'package-lock.json'))).packages;
  return Object.entries(locked).every(
    ([path, { version, optional }]) =>
      path === '' || optional === true || installed[path]?.version === version,
  );
}

/** @param {string} [directory] The directory of a package other than frontdesk itself. */
function install(directory) {
  // The flags override NODE_ENV=production and settings inherited from an outer npm command, such
  // as `npm install --global` of a git URL or `npm pack --dry-run`.
  const flags = ['--include=dev', '--global=false', '--dry-run=false', '--prefer-offline'];
  if (directory !== undefined) flags.push(`--prefix=${directory}`);
  const packages = directory === undefined ? 'packages' : `packages of ${directory}/`;
  /** @type {[string, ...string[]]} */
  const update = ['npm', 'install', '--no-save', ...flags];
  // `npm install` also follows the lockfile, and replaces only the packages that differ. It is the
  // fallback because some versions of `npm ci` reject a lockfile that lacks the optional packages
  // of other platforms.
  if (existsSync(fromRoot(directory ?? '.', 'node_modules')))
    runStep(`updating ${packages}`, update);
  else runStep(`installing ${packages}`, ['npm', 'ci', ...flags], update);
}

/**
 * @param {string} stamp
 * @param {string[]} inputs The build's own scripts and configuration are always inputs too.
 */
function isOutdated(stamp, inputs) {
  const allInputs = [...inputs, 'scripts', 'tsconfig.json', 'package.json', 'package-lock.json'];
  return lastModifiedMs(stamp) < Math.max(...allInputs.map(lastModifiedMs));
}

/**
 * Calls `build` if an input is newer than the last successful build. The stamp file gets the time
 * at which the build started, so a file that is edited during the build triggers another one.
 *
 * @param {string} stamp
 * @param {string[]} inputs
 * @param {() => void} build
 */
function buildIfOutdated(stamp, inputs, build) {
  const start = new Date();
  if (!isOutdated(stamp, inputs)) return;
  build();
  writeFileSync(fromRoot(stamp), '');
  utimesSync(fromRoot(stamp), start, start);
}

// The install below triggers the package's `prepare` script, which is this file again.
if (process.env['FRONTDESK_PREPARING'] !== undefined) process.exit(0);

if (!isInstalled()) install();
if (process.argv.includes('--playground') && !matchesLockfile('playground')) install('playground');

const bundleStamp = 'dist/bundle/.built';
const bundleFlags = process.argv.includes('--clean') ? ['--clean'] : [];
if (bundleFlags.length > 0) rmSync(fromRoot(bundleStamp), { force: true });
const bundleInputs = ['index.ts', ...sourceDirectories, 'schemas'];
if (!process.argv.includes('--assets-only')) {
  buildIfOutdated(bundleStamp, bundleInputs, () => {
    runStep('bundling', [process.execPath, 'scripts/bundle.mjs', ...bundleFlags]);
  });
} else if (isOutdated(bundleStamp, bundleInputs)) {
  buildIfOutdated('dist/bundle/.assets', bundleInputs, () => {
    runStep('building assets', [process.execPath, 'scripts/bundle.mjs', '--assets-only']);
  });
}

if (process.argv.includes('--tests')) {
  const stamp = 'dist/.compiled';
  buildIfOutdated(stamp, transpiledDirectories, () => {
    for (const directory of transpiledDirectories) removeOrphans(directory);
    // A change to the transpiler or its settings affects every file.
    const settingsMs = Math.max(...['scripts/transpile.mjs', 'tsconfig.json'].map(lastModifiedMs));
    const sinceMs = lastModifiedMs(stamp) < settingsMs ? 0 : lastModifiedMs(stamp);
    const args = ['scripts/transpile.mjs', String(sinceMs), ...transpiledDirectories];
    runStep('transpiling', [process.execPath, ...args]);
  });
}
