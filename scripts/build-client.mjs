// Builds `frontdesk/client` as one ES module and one CommonJS file, which do not load the server. A
// user's bundler must be able to follow every import, and to convert the ES module to CommonJS. So
// that module imports only Node.js's own modules, and has no import.meta.
import { nodeOptions, writeBundle } from './esbuild.mjs';
import { entryPoints } from './project.mjs';

/** The modules that the bundled CommonJS packages require(). */
const requiredModules = ['tty', 'util'];

const requireBanner = [
  ...requiredModules.map((name) => `import ${name}OfBundle from 'node:${name}';`),
  `const require = (name) => ({ ${requiredModules.map((name) => `${name}: ${name}OfBundle`).join(', ')} })[name];`,
].join('\n');

/** @type {import('esbuild').BuildOptions} */
const clientOptions = {
  ...nodeOptions,
  entryPoints: [entryPoints.client],
  external: [],
  alias: { 'node:module': './scripts/client-require.mjs' },
  define: { 'import.meta.url': '""' },
};

/** Returns the metafiles of the bundles. */
export function buildClient() {
  const esModule = writeBundle({
    ...clientOptions,
    format: 'esm',
    banner: { js: requireBanner },
    outfile: 'dist/bundle/frontdesk/client.js',
  });
  const unavailable = Object.values(esModule.outputs)
    .flatMap(({ imports }) => imports)
    .find(({ kind, path }) => kind === 'require-call' && !requiredModules.includes(path));
  if (unavailable !== undefined) throw new Error(`add ${unavailable.path} to requiredModules`);
  const commonJs = writeBundle({
    ...clientOptions,
    format: 'cjs',
    // jest supports import() only with --experimental-vm-modules.
    supported: { 'dynamic-import': false },
    outfile: 'dist/bundle/commonjs/client.js',
  });
  return [esModule, commonJs];
}
