// Compiles JSON Schemas with ajv, so that the program never loads it. Compiling takes a second. The
// first line of each output is a checksum of the inputs, which lets the next build skip it.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import { transformSync } from 'esbuild';
import { bundleToString, importString } from './esbuild.mjs';
import { fromRoot, readJson } from './project.mjs';

/** @typedef {typeof import('../apiserver/schema/compile-validators.ts')} Compiler */
/** @typedef {{ definitions: Parameters<Compiler['compileChecks']>[0] }} Schemas */

export async function buildValidators() {
  const compilerCode = bundleToString('apiserver/schema/compile-validators.ts');
  await writeIfOutdated('type-checks.txt', [compilerCode, read(typesFile)], () =>
    compileBuiltInTypes(compilerCode),
  );
  const files = readdirSync(fromRoot('schemas')).filter((name) => name.endsWith('.schema.json'));
  const inputs = ['scripts/build-validators.mjs', ...files.map((name) => `schemas/${name}`)];
  await writeIfOutdated('input-checks.txt', inputs.map(read), () => compileInputSchemas(files));
}

const typesFile = 'schemas/kubernetes-types.json';

/** @param {string} path */
const read = (path) => readFileSync(fromRoot(path), 'utf8');

/**
 * @param {string} name
 * @param {string[]} inputs
 * @param {() => Promise<string>} compile
 */
async function writeIfOutdated(name, inputs, compile) {
  const target = fromRoot('dist/bundle', name);
  const head = `// ${createHash('sha256').update(inputs.join()).digest('hex')}\n`;
  if (existsSync(target) && readFileSync(target, 'latin1').startsWith(head)) return;
  // The file is replaced atomically, because a running server may be reading it.
  writeFileSync(`${target}.new`, head + (await compile()));
  renameSync(`${target}.new`, target);
}

/**
 * Each line has a type name, a tab and a minified function, so a server parses only the validators
 * that it uses.
 *
 * @param {string} compilerCode
 */
async function compileBuiltInTypes(compilerCode) {
  const compiler = /** @type {Compiler} */ (await importString(compilerCode));
  const { definitions } = /** @type {Schemas} */ (readJson(typesFile));
  const properties = [...compiler.compileChecks(definitions)].map(
    ([name, code]) => `${JSON.stringify(name)}: ${code}`,
  );
  const { code } = transformSync(`validators = {${properties.join(',\n')}}`, { minify: true });
  // Converting a function to a string returns its source text, which is now minified.
  /** @type {unknown} */
  const validators = runInNewContext(code);
  const lines = Object.entries(/** @type {object} */ (validators)).map(
    ([name, validator]) => `${name}\t${String(validator)}`,
  );
  return `${lines.join('\n')}\n`;
}

/**
 * Returns the function body that validate-input.ts loads, with one export for each file and for
 * each of its definitions.
 *
 * @param {string[]} files
 */
async function compileInputSchemas(files) {
  const { Ajv, Name } = await import('ajv');
  const standalone = (await import('ajv/dist/standalone/index.js')).default;
  const ajv = new Ajv({
    verbose: true,
    allowUnionTypes: true,
    strictTypes: false,
    // The library accepts an infinite delay.
    strictNumbers: false,
    // The generated code would otherwise require a module of ajv to count characters.
    unicode: false, // oxlint-disable-line typescript/no-deprecated
    logger: false,
    code: { source: true, formats: new Name('formats') },
  });
  /** @type {Record<string, string>} */
  const refs = {};
  for (const file of files) {
    const schema = /** @type {{ definitions: object }} */ (readJson(`schemas/${file}`));
    ajv.addSchema(schema, file);
    // The generated code calls the functions that validate-input.ts supplies.
    for (const [, format = ''] of JSON.stringify(schema).matchAll(/"format":"([^"]+)"/g))
      ajv.addFormat(format, () => true);
    const name = file.replace('.schema.json', '');
    refs[name] = file;
    for (const key of Object.keys(schema.definitions))
      refs[`${name}#${key}`] = `${file}#/definitions/${key}`;
  }
  return transformSync(standalone.default(ajv, refs), { minify: true }).code;
}
