// The esbuild settings that the build steps share. The build uses the synchronous API, because the
// asynchronous one leaves a child process running for a moment after the script exits.
import { buildSync } from 'esbuild';
import { readManifest, root } from './project.mjs';

/** @import { BuildOptions, Metafile } from 'esbuild' */

/**
 * Packages under `dependencies` are installed with frontdesk and stay external. Any other package
 * that the source imports is bundled.
 *
 * @type {BuildOptions}
 */
export const nodeOptions = {
  platform: 'node',
  target: 'node26',
  external: Object.keys(readManifest('.').dependencies ?? {}),
  // Only ES modules can be tree-shaken, so they are preferred where a package has both formats.
  mainFields: ['module', 'main'],
  // This leaves a quarter less to parse at startup. Identifiers are kept and lines stay short, so
  // a stack trace is readable without `--enable-source-maps`.
  minifyWhitespace: true,
  minifySyntax: true,
  lineLimit: 160,
  sourcemap: true,
  sourcesContent: false,
};

/**
 * Bundled CommonJS packages call require(), which an ES module does not have. There is no import.meta
 * if a user's bundler converts the store to CommonJS.
 */
export const requireBanner =
  "import{createRequire as createRequireOfBundle}from'node:module';const require=createRequireOfBundle(import.meta.url??__filename);";

/** `https-proxy-agent` needs `kerberos` only for its option `negotiate`, which frontdesk never sets. */
const absentPackages = {
  kerberos: './scripts/absent-package.mjs',
  'supports-color': './scripts/absent-package.mjs',
};

/**
 * Writes a bundle that ships in the package.
 *
 * @param {BuildOptions} options
 * @returns {Metafile} The bundle's inputs, from which THIRD_PARTY_LICENSES is generated.
 */
export function writeBundle(options) {
  return buildSync({
    absWorkingDir: root,
    bundle: true,
    legalComments: 'eof',
    logLevel: 'warning',
    ...options,
    alias: { ...absentPackages, ...options.alias },
    metafile: true,
  }).metafile;
}

/**
 * Bundles a TypeScript module and all its imports in memory, for a build step to run.
 *
 * @param {string} entryPoint
 */
export function bundleToString(entryPoint) {
  const { outputFiles } = buildSync({
    absWorkingDir: root,
    entryPoints: [entryPoint],
    bundle: true,
    format: 'esm',
    platform: 'node',
    write: false,
  });
  return outputFiles.map(({ text }) => text).join('');
}

/**
 * @param {string} code The result of `bundleToString`.
 * @returns {Promise<unknown>} The module's exports.
 */
export const importString = (code) => import(`data:text/javascript,${encodeURIComponent(code)}`);
