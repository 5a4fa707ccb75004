// Paths and package metadata for the build scripts. This file imports no packages, because
// prepare.mjs loads it before any are installed.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('..', import.meta.url));

/** The layers of the package, from top to bottom. */
export const sourceDirectories = [
  'cli',
  'checkers',
  'cluster',
  'console',
  'simulation',
  'controllers',
  'client',
  'apiserver',
  'store',
  'runtime',
];

/** All layers. A file may import only its own layer and those below it. */
export const layers = ['playground', ...sourceDirectories];

/** The sources of `frontdesk` and of its subpaths, such as `frontdesk/store`, by output name. */
export const entryPoints = {
  index: 'index.ts',
  client: 'client/index.ts',
  store: 'store/start-store.ts',
  testing: 'cluster/testing/index.ts',
};

/** @param {string[]} segments */
export const fromRoot = (...segments) => join(root, ...segments);

/**
 * @param {string} path Relative to the repository root.
 * @returns {unknown}
 */
export const readJson = (path) => JSON.parse(readFileSync(fromRoot(path), 'utf8'));

/**
 * @typedef {object} Manifest
 * @property {string} name
 * @property {string} version
 * @property {string} [license]
 * @property {Record<string, string>} [dependencies]
 * @property {Record<string, string>} [devDependencies]
 * @property {Record<string, string>} [peerDependencies]
 */

/** @param {string} directory A package's directory, relative to the repository root. */
export const readManifest = (directory) =>
  /** @type {Manifest} */ (readJson(join(directory, 'package.json')));

/** @typedef {{ version: string, integrity: string, dev?: true, optional?: true, link?: true }} Locked */
/** @typedef {{ packages: Record<string, Locked> }} Lockfile */

/**
 * Returns the third-party packages of a lockfile, by the path at which they are installed.
 *
 * @param {string} directory The lockfile's directory, relative to the repository root.
 */
export function readLockfile(directory) {
  const { packages } = /** @type {Lockfile} */ (readJson(join(directory, 'package-lock.json')));
  return Object.fromEntries(
    Object.entries(packages).filter(
      ([path, { link }]) => path.startsWith('node_modules/') && link !== true,
    ),
  );
}
