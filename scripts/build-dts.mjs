// Writes the library's type declarations to dist/bundle, once for `import` and once for `require`.
// Only modules that are reachable from the declarations of the entry points are included. The
// options of startCluster are generated from the flag table, with each flag's help as the comment.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, posix } from 'node:path';
import { bundleToString, importString } from './esbuild.mjs';
import { entryPoints, fromRoot, readJson } from './project.mjs';

/** @import { SourceFile, TypeChecker } from 'typescript' */
/** @typedef {typeof import('typescript')} TypeScript */
/** @typedef {typeof import('../cluster/flags/library-options.ts')} OptionsModule */

const optionsFile = 'cluster/flags/library-options.ts';
const builtInTypesFile = 'schemas/built-in-types.d.ts';
const checksumFile = 'dist/library-types.json';
const moduleTypes = { 'dist/bundle/types': 'module', 'dist/bundle/types-commonjs': 'commonjs' };

/**
 * Importing the compiler would also scan it for named exports, which doubles its load time.
 *
 * @type {(name: 'typescript') => TypeScript}
 */
const require = createRequire(import.meta.url);

async function buildDeclarations() {
  const ts = require('typescript');
  const sources = findReachableSources(ts);
  const flagsDirectory = dirname(optionsFile);
  const flagSources = readdirSync(fromRoot(flagsDirectory), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `${flagsDirectory}/${name}`);
  const inputs = [
    ...new Set([...sources, ...flagSources, 'runtime/options/flag-parser.ts', builtInTypesFile]),
  ];
  const program = ts.createProgram(
    inputs.map((input) => fromRoot(input)),
    {
      // Other modules need not be read, because these files annotate everything that they export.
      noResolve: true,
      declaration: true,
      emitDeclarationOnly: true,
      target: ts.ScriptTarget.ESNext,
      module: ts.ModuleKind.NodeNext,
      lib: ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts'],
      types: [],
    },
  );
  const options = /** @type {OptionsModule} */ (await importString(bundleToString(optionsFile)));
  for (const source of sources) {
    const file = program.getSourceFile(fromRoot(source));
    assert(file, `${source} does not exist`);
    /** @param {string} text */
    const write = (text) => {
      writeForEachFormat(source.replace(/\.ts$/, '.d.ts'), addLibReference(text));
    };
    if (source === optionsFile) write(formatOptions(ts, program.getTypeChecker(), file, options));
    else
      program.emit(
        file,
        (_, text) => {
          write(text);
        },
        undefined,
        true,
      );
  }
  writeForEachFormat(builtInTypesFile, readFileSync(fromRoot(builtInTypesFile), 'utf8'));
  for (const [directory, type] of Object.entries(moduleTypes))
    writeFileSync(fromRoot(directory, 'package.json'), `{ "type": "${type}" }\n`);

  const checksums = [...inputs, 'scripts/build-dts.mjs'].map((path) => [path, checksumOf(path)]);
  writeFileSync(fromRoot(checksumFile), JSON.stringify(Object.fromEntries(checksums)));
}

function isUpToDate() {
  const outputs = [checksumFile, ...Object.keys(moduleTypes)];
  if (!outputs.every((path) => existsSync(fromRoot(path)))) return false;
  const checksums = /** @type {Record<string, string>} */ (readJson(checksumFile));
  return Object.entries(checksums).every(
    ([path, checksum]) => existsSync(fromRoot(path)) && checksumOf(path) === checksum,
  );
}

/** @param {string} path */
const checksumOf = (path) =>
  createHash('sha256')
    .update(readFileSync(fromRoot(path)))
    .digest('hex');

/**
 * @param {string} name
 * @param {string} text
 */
function writeForEachFormat(name, text) {
  for (const directory of Object.keys(moduleTypes)) {
    const path = fromRoot(directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
}

/**
 * The reference lets projects compile that do not list `esnext.disposable` in their own `lib`.
 *
 * @param {string} text
 */
const addLibReference = (text) =>
  text.includes('Symbol.asyncDispose')
    ? `/// <reference lib="esnext.disposable" />\n${text}`
    : text;

/**
 * Returns the entry points and every source that their declarations import, directly or not.
 *
 * @param {TypeScript} ts
 */
function findReachableSources(ts) {
  const sources = new Set(Object.values(entryPoints));
  for (const source of sources) {
    if (source === optionsFile) continue;
    const text = readFileSync(fromRoot(source), 'utf8');
    const { outputText } = ts.transpileDeclaration(text, { fileName: source });
    for (const { fileName } of ts.preProcessFile(outputText).importedFiles) {
      if (fileName.startsWith('.') && !fileName.endsWith('/built-in-types.js'))
        sources.add(posix.join(dirname(source), fileName));
    }
  }
  return [...sources];
}

/**
 * Expands the mapped type FlagOptions into an interface, so that editors show each option's help.
 *
 * @param {TypeScript} ts
 * @param {TypeChecker} checker
 * @param {SourceFile} file
 * @param {OptionsModule} options
 */
function formatOptions(ts, checker, file, options) {
  const module = checker.getSymbolAtLocation(file);
  const symbol = module && checker.tryGetMemberInModuleExports('FlagOptions', module);
  assert(symbol, `${optionsFile} does not export FlagOptions`);
  const properties = checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol));
  assert(properties.length > 0, 'FlagOptions is empty: add the modules that it needs to `inputs`');
  const lines = properties.map((property) => {
    const type = checker.typeToString(
      checker.getTypeOfSymbol(property),
      undefined,
      ts.TypeFormatFlags.NoTruncation,
    );
    const flag = options.optionRows.get(property.name);
    assert(flag, `the option ${property.name} has no flag`);
    const help = options.replaceFlagsWithOptions(flag.help).replace(/\.?$/, '.');
    const defaultValue = flag.default ? ` Default: ${flag.default}.` : '';
    const comment = `${help.charAt(0).toUpperCase()}${help.slice(1)}${defaultValue}`;
    return `    /** ${comment} */\n    readonly ${property.name}?: ${type};`;
  });
  return `export interface FlagOptions {\n${lines.join('\n')}\n}\n`;
}

// This takes two seconds, so it is skipped, and the compiler not loaded, if no input changed.
if (!isUpToDate()) await buildDeclarations();
