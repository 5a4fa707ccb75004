// Makes a clone runnable: installs the packages that the build needs, and builds dist/bundle. Steps
// that are up to date are skipped. This file imports no packages, because none may be installed yet.
//
//   --tools         Also install Jest, the linters and the other packages of test/tools.
//   --playground    Also install the packages of playground/, which nothing else needs.
//   --install-only  Build nothing.
//   --no-types      Leave out the library's type declarations, and the compiler that writes them.
//   --assets-only   Build only the files in dist/bundle that the source reads when it runs unbundled.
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

if (hasFlag('--tools')) await installTools();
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
