// Runs the documentation examples and the library and CLI tests of a release against this build:
//
//   npm run test:release -- [--commit COMMIT | --oldest-and-newest] [PART_OF_A_PATH ...]
//
// The release's files come from the Git history. Its entry points are replaced by those of the
// current package, and its own server is made unusable, so no request reaches the old code.
// A failure must have an entry in exceptions.ts.
import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join, posix, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { recordedCommits } from '../store/upgrade/server.js';
import { hasHistory } from '../support/programs/earlier-build.js';
import { exceptions, skippedFiles, skippedTest, inapplicableTests } from './exceptions.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const { ImportGraph } = await import(pathToFileURL(join(root, 'scripts/import-graph.mjs')).href);

/** The tests of the pages, the commands and the library. The others test the server's insides. */
const candidates = [
  /^test\/(docs|cli|checkers)\//,
  /^test\/(apiserver|cluster)\/(test-controls\/|testing\/|[^/]+$)/,
  /^test\/e2e\/(readme|smoke|test-controls)\./,
  /^test\/store\/start-store\./,
];

/** Extracts and transpiles the release. Returns the sources that now lead to the current build. */
async function prepareRelease(commit, directory) {
  const archive = execFileSync('git', ['archive', commit], { cwd: root, maxBuffer: 1 << 28 });
  execFileSync('tar', ['-x', '-C', directory], { input: archive });
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  const project = pathToFileURL(join(directory, 'scripts/project.mjs')).href;
  // 2733fdb1 does not export its directories.
  const { sourceDirectories = ['apiserver', 'store', 'runtime', 'cli'], entryPoints } =
    await import(project);
  const transpile = ['scripts/transpile.mjs', '0', ...sourceDirectories, 'test'];
  execFileSync(process.execPath, transpile, { cwd: directory });

  for (const path of ['package.json', 'dist/bundle', 'dist/bin', 'schemas', 'manifests/bootstrap'])
    cpSync(join(root, path), join(directory, path), { recursive: true });
  // The release's build would overwrite the current bundle.
  writeFileSync(join(directory, 'scripts/prepare.mjs'), '');

  const replace = (source, code) => {
    writeFileSync(join(directory, 'dist', source.replace(/ts$/, 'js')), code);
  };
  const bundle = (path) => JSON.stringify(pathToFileURL(join(directory, 'dist/bundle', path)));
  for (const [name, source] of Object.entries<string>(entryPoints))
    replace(source, `export * from ${bundle(`frontdesk/${name}.js`)};`);
  replace('cli/main.ts', `import ${bundle('frontdesk/main.js')};`);
  // This is the function that the `frontdesk` command calls with its arguments.
  replace(
    'cli/program.ts',
    `import all from ${bundle('commonjs/all.js')}; export const { program } = all.program;`,
  );
  // Since 6a4228fd, the package's entry point re-exports modules that the tests import directly.
  const isSplit = existsSync(join(directory, 'checkers/index.ts'));
  const library = isSplit ? ['cluster/index.ts', 'checkers/index.ts'] : [entryPoints.index];
  for (const source of library) replace(source, `export * from ${bundle('frontdesk/index.js')};`);
  replace(
    posix.join(library[0], '../server/server.ts'),
    "export function startServer() { throw new Error('startServer is not public'); }",
  );
  const programs = ['cli/program.ts', 'test/support/program.ts'];
  return [...Object.values<string>(entryPoints), ...library, ...programs];
}

/** Whether a test imports an entry point, directly or through the tests' helpers. */
function usesEntryPoint(test, entryPoints, graph) {
  const files = graph.modulesOf(test, (module) => module.startsWith('test/'));
  return entryPoints.some((entryPoint) => files.has(entryPoint));
}

/** Returns one result for each test that ran, and one for each file that failed as a whole. */
function runJest(files, directory) {
  const outputFile = join(directory, 'results.json');
  const config = {
    rootDir: directory,
    roots: ['<rootDir>/dist/test'],
    testRegex: `/dist/(${files.map((file) => file.replace(/ts$/, 'js')).join('|')})$`,
    testRunner: '<rootDir>/test/support/jest/native-runner.mjs',
    testNamePattern: `^(?!${skippedTest.title}$)`,
    transform: {},
    testTimeout: 120_000,
    maxWorkers: Math.min(availableParallelism() + 1, 8),
    maxConcurrency: Math.min(availableParallelism() + 1, 5),
  };
  const jest = [join(root, 'node_modules/jest/bin/jest.js'), '--config', JSON.stringify(config)];
  const { stderr } = spawnSync(process.execPath, [...jest, '--json', '--outputFile', outputFile], {
    cwd: directory,
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  if (!existsSync(outputFile)) throw new Error(`Jest wrote no results:\n${stderr}`);
  return JSON.parse(readFileSync(outputFile, 'utf8')).testResults.flatMap((suite) => {
    const file = relative(join(directory, 'dist'), suite.name).replace(/js$/, 'ts');
    const tests = suite.assertionResults.map(({ fullName, status, failureMessages }) => ({
      file,
      title: fullName,
      status,
      message: failureMessages.join('\n'),
    }));
    console.log(`${((suite.endTime - suite.startTime) / 1000).toFixed(1).padStart(6)} s  ${file}`);
    const failedOutsideTests =
      suite.status === 'failed' && !tests.some(({ status }) => status === 'failed');
    const whole = { file, title: '(the file)', status: 'failed', message: suite.message };
    return failedOutsideTests ? [...tests, whole] : tests;
  });
}

/** Prints the results, and returns whether each failure has an exception. */
function report(results, known) {
  // An entry names the failure's text too, so that it cannot hide another one in the same test.
  const matches = ({ title, message }, failure) =>
    title.test(failure.title) && message.test(failure.message);
  const covers = (exception, failure) =>
    failure.file === exception.file && matches(exception, failure);
  if (results.some(({ title }) => title === skippedTest.title))
    console.log(`Not run: ${skippedTest.title}: ${skippedTest.reason}`);
  const allFailures = results.filter(({ status }) => status === 'failed');
  const failures = allFailures.filter((failure) => {
    const inapplicable = inapplicableTests.find((each) => matches(each, failure));
    if (inapplicable) console.log(`Not applicable: ${failure.file}: ${inapplicable.reason}`);
    return inapplicable === undefined;
  });
  for (const exception of known) {
    if (!results.some(({ file }) => file === exception.file)) continue;
    const count = failures.filter((failure) => covers(exception, failure)).length;
    const outcome = count === 0 ? 'Unused exception' : `Exception for ${count} of the tests`;
    console.log(`${outcome} in ${exception.file}: ${exception.reason}`);
  }
  const broken = failures.filter((failure) => !known.some((each) => covers(each, failure)));
  for (const { file, title, message } of broken)
    console.log(`\nFAILED ${file}: ${title}\n${message.replace(/^ +at .*\n?/gm, '')}`);
  const passed = results.filter(({ status }) => status === 'passed').length;
  const skipped = results.length - passed - allFailures.length;
  const inapplicableCount = allFailures.length - failures.length;
  const excepted = failures.length - broken.length;
  console.log(
    `\n${passed} passed, ${broken.length} failed, ${excepted} excepted, ` +
      `${inapplicableCount} not applicable, ${skipped} skipped`,
  );
  return broken.length === 0;
}

/** Returns whether the release's tests pass, apart from the exceptions. */
async function testRelease(commit, filters, directory) {
  if (!hasHistory(commit)) throw new Error(`this clone does not have the commit ${commit}`);
  const entryPoints = await prepareRelease(commit, directory);
  const graph = new ImportGraph(directory, ['static']);
  const selected = readdirSync(join(directory, 'test'), { recursive: true, encoding: 'utf8' })
    .map((name) => `test/${name}`)
    .filter((file) => file.endsWith('.test.ts') && candidates.some((each) => each.test(file)))
    .filter((file) => filters.length === 0 || filters.some((filter) => file.includes(filter)))
    .filter((file) => usesEntryPoint(file, entryPoints, graph));
  for (const file of selected)
    if (file in skippedFiles) console.log(`Not run: ${file}: ${skippedFiles[file]}`);
  const files = selected.filter((file) => !(file in skippedFiles));
  if (files.length === 0) throw new Error(`no test of ${commit} matches ${filters.join(', ')}`);
  console.log(`Running ${files.length} test files of ${commit} against the current build`);
  return report(runJest(files, directory), exceptions[commit] ?? []);
}

const { values, positionals: filters } = parseArgs({
  allowPositionals: true,
  options: {
    commit: { type: 'string', default: recordedCommits.at(-1) },
    'oldest-and-newest': { type: 'boolean' },
  },
});
// This module is not transpiled, so it is loaded from the source tree.
const { hidePrograms } = await import(
  pathToFileURL(join(root, 'test/support/jest/hide-programs.mjs')).href
);
hidePrograms();
const releases = recordedCommits.filter((commit) => commit in exceptions);
const commits = values['oldest-and-newest'] ? [releases[0], releases.at(-1)] : [values.commit];
for (const commit of commits) {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'frontdesk-release-')));
  try {
    if (!(await testRelease(commit, filters, directory))) process.exitCode = 1;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
