// Compiles the validators of the built-in types with ajv and writes dist/bundle/type-checks.txt.
// Each line has a type name, a tab and a minified function, so a server parses only the validators
// that it uses. Compiling takes a second; the first line is a checksum of the inputs, which lets
// the next build skip it.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import { transformSync } from 'esbuild';
import { bundleToString, importString } from './esbuild.mjs';
import { fromRoot, readJson } from './project.mjs';

/** @typedef {typeof import('../apiserver/schema/compile-validators.js')} Compiler */
/** @typedef {{ definitions: Parameters<Compiler['compileChecks']>[0] }} Schemas */

const target = fromRoot('dist/bundle/type-checks.txt');
const schemaFile = 'schemas/kubernetes-types.json';

export async function buildValidators() {
  const compilerCode = bundleToString('apiserver/schema/compile-validators.ts');
  const checksum = createHash('sha256')
    .update(compilerCode)
    .update(readFileSync(fromRoot(schemaFile)))
    .digest('hex');
  if (existsSync(target) && readFileSync(target, 'latin1').startsWith(`${checksum}\n`)) return;

  const compiler = /** @type {Compiler} */ (await importString(compilerCode));
  const { definitions } = /** @type {Schemas} */ (readJson(schemaFile));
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
  // The file is replaced atomically, because a running server may be reading it.
  writeFileSync(`${target}.new`, `${checksum}\n${lines.join('\n')}\n`);
  renameSync(`${target}.new`, target);
}
