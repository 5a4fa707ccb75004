// Makes a clone runnable: installs the packages that the build needs, and builds dist/bundle. Steps
// that are up to date are skipped. This file imports no packages, because none may be installed yet.
//
//   --tools         Also install Jest, the linters and the other packages of test/tools.
//   --tests         As --tools, and transpile the sources and tests to dist/, where Jest loads them.
//   --playground    Also install the packages of playground/, which nothing else needs.
//   --install-only  Build nothing.
//   --no-types      Leave out the library's type declarations, and the compiler that writes them.
//   --assets-only   Build only the files in dist/bundle that the transpiled sources read.
//   --clean         Rebuild dist/bundle from scratch, for `npm pack`.
import './check-node-version.cjs';
import { existsSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  installBuildPackages,
  installPackagesOf,
  installTools,
  refuseGlobalLinkToClone,
} from './install.mjs';
import { findModelPackage } from './model-package.mjs';
import { fromRoot, sourceDirectories } from './project.mjs';
import { runIfNeeded, runStep } from './run-step.mjs';

/** The playground's page runs only in a browser. */
const transpiledDirectories = [
  ...sourceDirectories,
  'playground/shell',
  'playground/cluster',
  'playground/node',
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
async function buildIfOutdated(stamp, inputs, build) {
  await runIfNeeded(
    () => isOutdated(stamp, inputs),
    () => {
      const start = new Date();
      build();
      writeFileSync(fromRoot(stamp), '');
      utimesSync(fromRoot(stamp), start, start);
    },
  );
}

/** @param {string} flag */
const hasFlag = (flag) => process.argv.includes(flag);

// An install below triggers the package's `prepare` script, which is this file again.
if (process.env['FRONTDESK_PREPARING'] !== undefined) process.exit(0);

refuseGlobalLinkToClone();

const needsTypes = !hasFlag('--no-types') && !hasFlag('--assets-only');

if (hasFlag('--tools') || hasFlag('--tests')) await installTools();
else await installBuildPackages({ needsTypes });
if (hasFlag('--playground')) await installPackagesOf('playground');
if (hasFlag('--install-only')) process.exit(0);

await runIfNeeded(
  () => !existsSync(fromRoot(findModelPackage().directory)),
  () => {
    runStep('downloading field descriptions', [process.execPath, 'scripts/download-models.mjs']);
  },
);

const bundleStamp = 'dist/bundle/.built';
const bundleFlags = hasFlag('--clean') ? ['--clean'] : [];
if (bundleFlags.length > 0) rmSync(fromRoot(bundleStamp), { force: true });
const bundleInputs = ['index.ts', ...sourceDirectories, 'schemas'];
if (!hasFlag('--assets-only')) {
  await buildIfOutdated(bundleStamp, bundleInputs, () => {
    runStep('bundling', [process.execPath, 'scripts/bundle.mjs', ...bundleFlags]);
  });
} else if (isOutdated(bundleStamp, bundleInputs)) {
  await buildIfOutdated('dist/bundle/.assets', bundleInputs, () => {
    runStep('building assets', [process.execPath, 'scripts/bundle.mjs', '--assets-only']);
  });
}

if (needsTypes) {
  await buildIfOutdated('dist/bundle/.declared', bundleInputs, () => {
    runStep('writing type declarations', [process.execPath, 'scripts/build-dts.mjs']);
  });
}

if (hasFlag('--tests')) {
  const stamp = 'dist/.compiled';
  await buildIfOutdated(stamp, transpiledDirectories, () => {
    for (const directory of transpiledDirectories) removeOrphans(directory);
    // A change to the transpiler or its settings affects every file.
    const settingsMs = Math.max(...['scripts/transpile.mjs', 'tsconfig.json'].map(lastModifiedMs));
    const sinceMs = lastModifiedMs(stamp) < settingsMs ? 0 : lastModifiedMs(stamp);
    const args = ['scripts/transpile.mjs', String(sinceMs), ...transpiledDirectories];
    runStep('transpiling', [process.execPath, ...args]);
  });
}
