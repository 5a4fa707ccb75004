// Builds the library for require(), which jest uses. esbuild cannot split CommonJS output, so all
// entry points share one file, in which each module is evaluated on first use.
import { writeFileSync } from 'node:fs';
import { nodeOptions, writeBundle } from './esbuild.mjs';
import { entryPoints, fromRoot, root } from './project.mjs';

const outdir = 'dist/bundle/commonjs';

// jose is only an ES module, which neither Jest nor Node.js 22 before 22.12 can require(). A separate
// file calls import() instead. Module#require loads that file with Node.js's loader, even in Jest.
const joseImporter = 'import-jose.js';
const banner = `const urlOfBundle=require('node:url').pathToFileURL(__filename).href;
const importJoseFromCommonJs=()=>new(require('node:module').Module)(__filename).require(__dirname+'/${joseImporter}')();`;

export function buildCommonJs() {
  // The server commands also start from this file, because V8 can cache its compiled code.
  const getters = Object.entries({ ...entryPoints, program: 'cli/program.ts' }).map(
    ([name, path]) => `get ${name}() { return require('./${path}'); }`,
  );
  const metafile = writeBundle({
    ...nodeOptions,
    stdin: { contents: `module.exports = {${getters.join()}};`, resolveDir: root },
    outfile: `${outdir}/all.js`,
    format: 'cjs',
    // jest supports import() only with --experimental-vm-modules.
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': 'urlOfBundle' },
    banner: { js: banner },
  });
  writeFileSync(fromRoot(outdir, 'package.json'), '{ "type": "commonjs" }\n');
  writeFileSync(fromRoot(outdir, joseImporter), "module.exports = () => import('jose');\n");
  for (const name of Object.keys(entryPoints)) {
    const code = `module.exports = require('./all.js').${name};\n`;
    writeFileSync(fromRoot(outdir, `${name}.js`), code);
  }
  return metafile;
}
