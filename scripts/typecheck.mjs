// Checks the types of each TypeScript project. Two more checks use only some of the compiler's
// errors: that Node.js can load the tests, and that VS Code has the APIs of the language server.
import { spawnSync } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { isStringLiteral } from 'typescript/ast/is';
import { API, formatDiagnostics } from 'typescript/sync';
import { ImportGraph } from './import-graph.mjs';
import { fromRoot, root } from './project.mjs';

/** @import { Program } from 'typescript/sync' */

/** The codes of the compiler's errors, by their meaning. */
const errorCodes = {
  missingModule: [2307, 2732, 2834, 2835, 2882],
  missingExport: [1192, 2305, 2459, 2460, 2613, 2614, 2724],
  missingGlobal: [2304, 2503, 2552, 2583],
  missingProperty: [2339, 2550, 2551],
  /** Node.js would look for a value with the name of the type. */
  typeImportedAsValue: [1205, 1448, 1484, 1485, 18042, 18043],
  unstrippableSyntax: [1294],
};

/** @param {string} text */
function fail(text) {
  console.error(text.trimEnd());
  process.exitCode = 1;
}

/** @param {string} project */
function checkProject(project) {
  const args = [fromRoot('node_modules/typescript/bin/tsc'), '--project', project];
  const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
  if (status !== 0) process.exitCode = 1;
}

/**
 * Reports syntax errors, and the other errors that have one of the codes.
 *
 * @param {string} title
 * @param {Program} program
 * @param {string[]} files
 * @param {number[]} codes
 */
function reportErrors(title, program, files, codes) {
  const errors = [
    ...program.getProgramDiagnostics(),
    ...program.getSyntacticDiagnostics(files),
    ...program.getSemanticDiagnostics(files).filter(({ code }) => codes.includes(code)),
  ];
  if (errors.length > 0) fail(`${title}:\n${formatDiagnostics(errors, program)}`);
}

/**
 * The compiler resolves `./a.js` to `./a.ts`, but Node.js does not.
 *
 * @param {Program} program
 * @param {string} file
 */
function reportMissingJavaScript(program, file) {
  for (const { text } of program.getSourceFile(file)?.imports.filter(isStringLiteral) ?? []) {
    if (/^\..*\.js$/.test(text) && !existsSync(join(dirname(file), text)))
      fail(`${relative(root, file)}: ${text} does not exist`);
  }
}

/** Tests get no type check, so only the errors that keep a file from loading count. */
function checkTests() {
  using compiler = new API({ cwd: root });
  const { options, fileNames } = compiler.parseConfigFile(fromRoot('test/tsconfig.json'));
  const scripts = globSync('test/**/*.mjs', { cwd: root }).map((path) => fromRoot(path));
  const files = [...fileNames, ...scripts];
  const program = compiler.createProgram(files, { ...options, noCheck: false, checkJs: true });
  reportErrors('Node.js cannot load these tests', program, files, [
    ...errorCodes.missingModule,
    ...errorCodes.missingExport,
    ...errorCodes.typeImportedAsValue,
    ...errorCodes.unstrippableSyntax,
  ]);
  for (const file of files) reportMissingJavaScript(program, file);
}

/** Only missing names count, because the older types also describe existing APIs differently. */
function checkLanguageServer() {
  using compiler = new API({ cwd: root });
  const config = fromRoot('editors/vscode/tsconfig.server.json');
  const { options, fileNames } = compiler.parseConfigFile(config);
  // A module from which only types are imported does not run in the editor.
  const graph = new ImportGraph(root, ['static', 'dynamic']);
  const modules = fileNames.flatMap((file) => [
    ...graph.modulesOf(relative(root, file).replaceAll(sep, '/')),
  ]);
  const files = [...new Set(modules)]
    .filter((module) => module.endsWith('.ts'))
    .map((module) => fromRoot(module));
  const program = compiler.createProgram(fileNames, options);
  reportErrors('The Node.js of VS Code lacks these APIs (see editors/README.md)', program, files, [
    ...errorCodes.missingModule,
    ...errorCodes.missingExport,
    ...errorCodes.missingGlobal,
    ...errorCodes.missingProperty,
  ]);
}

for (const project of ['.', 'console/ui', 'playground', 'scripts']) checkProject(project);
checkTests();
checkLanguageServer();
