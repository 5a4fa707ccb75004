// Writes the library's type declarations to dist/bundle, once for `import` and once for `require`.
// Only modules that are reachable from the declarations of the entry points are included. The
// options of startCluster are generated from the flag table, with each flag's help as the comment.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, posix } from 'node:path';
import { API, TypeFormatFlags } from 'typescript/sync';
import { bundleToString, importString } from './esbuild.mjs';
import { entryPoints, fromRoot } from './project.mjs';

/** @typedef {typeof import('../cluster/flags/library-options.ts')} OptionsModule */

const optionsFile = 'cluster/flags/library-options.ts';
const builtInTypesFile = 'schemas/built-in-types.d.ts';
const moduleTypes = { 'dist/bundle/types': 'module', 'dist/bundle/types-commonjs': 'commonjs' };

/** This matches the path in `from './a.ts'` and in `import("./a.ts")`. */
const sourceImport = /(?<=(?:from |import\()['"])\.[^'"]+\.ts(?=['"])/g;

const sources = new Set(Object.values(entryPoints));

using compiler = new API();
const program = compiler.createProgram(
  [...sources].map((source) => fromRoot(source)),
  compiler.parseConfigFile(fromRoot('tsconfig.json')).options,
);

/** @param {string} source */
function emitDeclarations(source) {
  const [output] = program.getDeclarationEmit([fromRoot(source)]).outputFiles.values();
  assert(output, `the compiler wrote no declarations for ${source}`);
  // The reference lets projects compile that do not list `esnext.disposable` in their own `lib`.
  return output.text.includes('Symbol.asyncDispose')
    ? `/// <reference lib="esnext.disposable" />\n${output.text}`
    : output.text;
}

/** Expands the mapped type FlagOptions into an interface, so that editors show each option's help. */
async function formatOptions() {
  // The module is bundled, because Node.js does not strip types below a node_modules directory.
  const options = /** @type {OptionsModule} */ (await importString(bundleToString(optionsFile)));
  const { checker } = program.getProject();
  const file = program.getSourceFile(fromRoot(optionsFile));
  const module = file && checker.getSymbolAtLocation(file);
  const symbol = module && checker.getMemberInModuleExports(module, 'FlagOptions');
  assert(symbol, `${optionsFile} does not export FlagOptions`);
  const properties = checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol));
  assert.equal(properties.length, options.optionRows.size, 'FlagOptions must have every option');
  const lines = properties.map((property) => {
    const type = checker.typeToString(
      checker.getTypeOfSymbol(property),
      undefined,
      TypeFormatFlags.NoTruncation,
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

// The loop also visits the sources that it adds.
for (const source of sources) {
  const text = source === optionsFile ? await formatOptions() : emitDeclarations(source);
  writeForEachFormat(source.replace(/\.ts$/, '.d.ts'), text);
  for (const [path] of text.matchAll(sourceImport)) sources.add(posix.join(dirname(source), path));
}
writeForEachFormat(builtInTypesFile, readFileSync(fromRoot(builtInTypesFile), 'utf8'));
for (const [directory, type] of Object.entries(moduleTypes))
  writeFileSync(fromRoot(directory, 'package.json'), `{ "type": "${type}" }\n`);
