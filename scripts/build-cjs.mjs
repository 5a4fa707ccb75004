// Builds the library and the programs as CommonJS files, whose compiled code V8 can cache. Each module
// in them is evaluated on first use. The entry points only load one of these files.
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { nodeOptions, writeBundle } from './esbuild.mjs';
import { entryPoints, fromRoot, root } from './project.mjs';

/** @type {((path: string) => Record<string, object>) & Pick<NodeJS.Require, 'resolve'>} */
const require = createRequire(import.meta.url);

/** @typedef {typeof import('../cli/command-table.ts')} CommandTable */

const outdir = 'dist/bundle/commonjs';
/** esbuild requires an external file by its path from `outdir`. */
const pathToRoot = '../../../';

/** `lsp` has its own bundle, because its code would add to the start of a server. */
const omittedModule = './lsp/lsp.ts';

// jose is only an ES module, which Jest cannot require(). A separate file calls import() instead.
// Module#require loads that file with Node.js's loader, even in Jest.
const joseImporter = 'import-jose.js';
const banner = `const urlOfBundle=require('node:url').pathToFileURL(__filename).href;
const importJoseFromCommonJs=()=>new(require('node:module').Module)(__filename).require(__dirname+'/${joseImporter}')();`;

/** @type {import('esbuild').BuildOptions} */
const commonJsOptions = {
  ...nodeOptions,
  format: 'cjs',
  // jest supports import() only with --experimental-vm-modules.
  supported: { 'dynamic-import': false },
  define: { 'import.meta.url': 'urlOfBundle' },
  banner: { js: banner },
};

/**
 * Most runs of a short command call nothing in these modules, so each is loaded at the first use of
 * an export. esbuild turns each use of a named import into a property access.
 */
const lazyModulesBanner = `{
  const load = require;
  const lazyModules = [
    'node:child_process', 'node:crypto', 'node:os', 'node:perf_hooks', 'node:worker_threads',
  ];
  require = (name) => {
    if (!lazyModules.includes(name)) return load(name);
    return new Proxy({}, {
      get: (_target, key) => load(name)[key],
      ownKeys: () => Object.keys(load(name)),
    });
  };
}`;

/** @type {import('esbuild').BuildOptions} */
const shortCommandOptions = {
  banner: { js: `${banner}\n${lazyModulesBanner}` },
  // A path is bundled, unlike the name. It leads to the CommonJS build, which parses twice as fast.
  alias: { 'js-yaml': require.resolve('js-yaml') },
};

/** Returns the metafiles of the cached bundles. */
export function buildCommonJs() {
  const { index, store, testing } = entryPoints;
  const libraries = { index, store, testing };
  const programs = { program: 'cli/program.ts', worker: 'checkers/try/cases/case-worker.ts' };
  // cli/command-table.ts says which commands run from each file.
  const fullBundle = writeCachedBundle(
    'all.js',
    { ...libraries, ...programs, commandTable: 'cli/command-table.ts' },
    { external: [...(nodeOptions.external ?? []), omittedModule] },
  );
  const metafiles = [
    fullBundle,
    writeOverview(fullBundle),
    writeCachedBundle('validate.js', { program: 'cli/validate-program.ts' }, shortCommandOptions),
    ...writeClientCommands(),
    writeCachedBundle('lsp.js', { program: 'cli/lsp-program.ts' }),
  ];
  writeFileSync(fromRoot(outdir, 'package.json'), '{ "type": "commonjs" }\n');
  writeFileSync(fromRoot(outdir, joseImporter), "module.exports = () => import('jose');\n");
  const loader = { entryPoints: ['cluster/load-library.ts'], outfile: `${outdir}/load.js` };
  writeBundle({ ...nodeOptions, ...loader, format: 'cjs', sourcemap: false });
  const all = require(fromRoot(outdir, 'all.js'));
  for (const name of Object.keys(libraries)) {
    writeCommonJsModule(name);
    writeEsModule(name, all[name] ?? {});
  }
  // worker-pool.ts starts this file. Reading the property runs the worker's module.
  writeFileSync(fromRoot(outdir, 'case-worker.js'), "require('./load.js').library.worker;\n");
  writeStoreForBundlers();
  writeMain(/** @type {CommandTable} */ (all['commandTable']));
  return metafiles;
}

/**
 * Writes the program without the modules that the command tables load on demand. It can only list
 * the commands and print the version.
 *
 * @param {import('esbuild').Metafile} fullBundle
 */
function writeOverview({ inputs }) {
  const omitted = ['cli/command-table.ts', 'cli/client-commands.ts', 'cli/help-of.ts']
    .flatMap((table) => inputs[table]?.imports ?? [])
    .filter(({ kind, path }) => kind === 'dynamic-import' && path !== 'cli/commands/version.ts')
    .map(({ path }) => `./${path}`);
  const external = [...(nodeOptions.external ?? []), omittedModule, ...omitted];
  return writeCachedBundle(
    'overview.js',
    { program: 'cli/program.ts' },
    { ...shortCommandOptions, external },
  );
}

/**
 * The client commands import these modules only for an invalid manifest or a rare flag. They include
 * the server's rules, which would be two thirds of the bundle.
 */
const deferredModules = [
  'checkers/repository/kustomize/program.ts',
  'cli/client/offline-check.ts',
  'client/apply/force-apply.ts',
  'client/diagnostics/locator.ts',
  'client/manifests/manifest-errors.ts',
];

/**
 * Writes the client commands as two files, which esbuild's own splitting does only for ES modules.
 * Each module is in one of them, so a class has one identity. The other file requires it by its path.
 * The main file runs from the code cache, where require() cannot find it, so it passes its exports to
 * the deferred file as `mainFile`.
 */
function writeClientCommands() {
  const program = 'cli/client-program.ts';
  const mainOptions = importFromOtherFile(
    deferredModules,
    "Object.assign(load('./client-deferred.js'), { mainFile: module.exports })",
  );
  // This first pass finds the modules of the main file.
  const { inputs } = writeCachedBundle('client-commands.js', { program }, mainOptions);
  const deferred = writeCachedBundle(
    'client-deferred.js',
    byOwnPath(deferredModules),
    importFromOtherFile(Object.keys(inputs), 'module.exports.mainFile'),
  );
  const sharedModules = Object.values(deferred.outputs)
    .flatMap(({ imports }) => imports)
    .filter(({ path }) => path.startsWith(pathToRoot))
    .map(({ path }) => path.slice(pathToRoot.length));
  const exported = { program, ...byOwnPath(sharedModules) };
  return [writeCachedBundle('client-commands.js', exported, mainOptions), deferred];
}

/** @param {string[]} paths */
const byOwnPath = (paths) => Object.fromEntries(paths.map((path) => [path, path]));

/**
 * @param {string[]} paths The modules that the other file has.
 * @param {string} otherExports The expression for that file's exports.
 * @returns {import('esbuild').BuildOptions}
 */
function importFromOtherFile(paths, otherExports) {
  const redirect = `{
  const load = require;
  require = (name) =>
    name.startsWith('${pathToRoot}') ? ${otherExports}[name.slice(${pathToRoot.length})] : load(name);
}`;
  return {
    ...shortCommandOptions,
    banner: { js: [banner, lazyModulesBanner, redirect].join('\n') },
    external: [...(nodeOptions.external ?? []), ...paths.map((path) => `./${path}`)],
  };
}

/**
 * Writes the package's `bin`, and the same program at the path that users' unit files name.
 *
 * @param {CommandTable} table
 */
function writeMain({ commands }) {
  const bundles = Object.fromEntries(
    Object.entries(commands).map(([name, { bundle }]) => [name, { bundle }]),
  );
  const main = { entryPoints: ['cli/main.ts'], external: ['./program.ts'] };
  writeBundle({
    ...commonJsOptions,
    ...shortCommandOptions,
    ...main,
    inject: ['scripts/check-node-version.cjs'],
    // An old Node.js must parse the whole file to reach the check.
    target: 'es2020',
    define: { ...commonJsOptions.define, commandBundlesOfBuild: JSON.stringify(bundles) },
    outfile: `${outdir}/main.js`,
  });
  writeFileSync(
    fromRoot('dist/bundle/frontdesk/main.js'),
    `#!/usr/bin/env node
import { createRequire } from 'node:module';
createRequire(import.meta.url)('../commonjs/main.js');\n`,
    { mode: 0o755 },
  );
}

/**
 * A bundler cannot follow load.js, which reads all.js from its own directory. The store needs no
 * other file of the package, so package.json gives bundlers these under the condition "module".
 */
function writeStoreForBundlers() {
  // The store's CommonJS dependencies call require(), which esbuild does not define in an ES module.
  const requireCheck = `try {
  require('node:os');
} catch (cause) {
  throw new Error('frontdesk/store cannot run from this bundle, because it has no require(). Bundle it as CommonJS, or mark frontdesk as external in the bundler.', { cause });
}\n`;
  writeFileSync(fromRoot(outdir, 'check-require.js'), requireCheck);
  writeFileSync(
    fromRoot(outdir, 'store-for-bundlers.js'),
    "require('./check-require.js');\nmodule.exports = require('./all.js').store;\n",
  );
  writeFileSync(
    fromRoot('dist/bundle/frontdesk/store-for-bundlers.js'),
    "import '../commonjs/check-require.js';\nexport * from './store-module.js';\n",
  );
}

/**
 * Writes a file for runtime/process/v8-code-cache.ts, with a getter for each module.
 *
 * @param {string} file
 * @param {Record<string, string>} pathsByName
 * @param {import('esbuild').BuildOptions} [options]
 */
function writeCachedBundle(file, pathsByName, options = {}) {
  const getters = Object.entries(pathsByName).map(
    ([name, path]) => `get '${name}'() { return require('./${path}'); }`,
  );
  const metafile = writeBundle({
    ...commonJsOptions,
    ...options,
    stdin: { contents: `module.exports = {${getters.join()}};`, resolveDir: root },
    outfile: `${outdir}/${file}`,
  });
  const code = readFileSync(fromRoot(outdir, file), 'utf8');
  assertAscii(code);
  // A user's bundler would fail to resolve the omitted module.
  const selfContained = code.replaceAll(
    new RegExp(`require\\(\\s*"${omittedModule}"\\)`, 'g'),
    '{}',
  );
  writeFileSync(fromRoot(outdir, file), unifyModuleKeys(selfContained));
  return metafile;
}

/**
 * One character outside ASCII makes every start decode the bundle as UTF-8 and store it with two
 * bytes per character. esbuild escapes such characters, except in regular expressions.
 *
 * @param {string} code
 */
function assertAscii(code) {
  const [excerpt] = /\P{ASCII}.{0,60}/u.exec(code) ?? [];
  if (excerpt !== undefined)
    throw new Error(`the bundle must be ASCII, so use a \\u escape in the source of: ${excerpt}`);
}

/**
 * esbuild wraps each module in an object literal whose only key is the module's path. V8 creates a
 * hidden class for each of these 2,000 keys, in quadratic time, which is 4% of a server's startup.
 * This gives all modules the same key. It is padded with spaces, so the source map stays valid.
 *
 * @param {string} code
 */
function unifyModuleKeys(code) {
  const unified = code.replace(/(?<=\b__(?:esm|commonJS)\(\s*\{\s*)"[^"]+"/g, (key) =>
    key.replace(/./g, ' ').replace(' ', '_'),
  );
  if (unified === code) throw new Error("the bundle has no module keys: check esbuild's wrappers");
  return unified;
}

/**
 * Returns the source of the error for an entry point that a user's bundler has moved away from the
 * package's other files.
 *
 * @param {string} name
 */
function formatBundledError(name) {
  const specifier = name === 'index' ? 'frontdesk' : `frontdesk/${name}`;
  const message = `${specifier} cannot run from this bundle, because it reads other files of its package. Mark it as external in the bundler, and install frontdesk beside the bundle. A controller needs only frontdesk/client, which can be bundled.`;
  return `new Error('${message}', { cause })`;
}

/**
 * Writes the entry point for `require`.
 *
 * @param {string} name
 */
function writeCommonJsModule(name) {
  writeFileSync(
    fromRoot(outdir, `${name}.js`),
    `try {
  module.exports = require('./load.js').library.${name};
} catch (cause) {
  if (typeof __dirname === 'string' && require('node:fs').existsSync(__dirname + '/all.js')) throw cause;
  throw ${formatBundledError(name)};
}\n`,
  );
}

/**
 * Writes the entry point for `import`, which exports what the one for `require` does.
 *
 * @param {string} name
 * @param {object} exports
 */
function writeEsModule(name, exports) {
  writeFileSync(
    fromRoot('dist/bundle/frontdesk', `${name}.js`),
    `import { createRequire } from 'node:module';
function load() {
  try {
    createRequire(import.meta.url).resolve('../commonjs/${name}.js');
  } catch (cause) {
    throw ${formatBundledError(name)};
  }
  return createRequire(import.meta.url)('../commonjs/${name}.js');
}
export const { ${Object.keys(exports).join(', ')} } = load();\n`,
  );
}
