// Runs the last release's own tests of its manual and README against this build:
//
//   node test/release/main.ts [PART_OF_A_PATH ...]
//
// The pages, examples and tests come from the Git history, and the package that they use is
// replaced by the current one.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { hidePrograms } from '../support/jest/hide-programs.mjs';
import { lastRelease } from './releases.ts';
import { upgradeSteps } from './upgrade-steps.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const importFile = (directory, path) => import(pathToFileURL(join(directory, path)).href);

/** These compare the release's pages with its own source, so they say nothing about this build. */
const testsOfSource = /\/(configuration-files|facts|generated|links)\./;

function extractRelease(directory) {
  const archive = execFileSync('git', ['archive', lastRelease], { cwd: root, maxBuffer: 1 << 28 });
  execFileSync('tar', ['-x', '-C', directory], { input: archive });
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
}

function replaceInFile(directory, file, before, after) {
  const path = join(directory, file);
  const text = readFileSync(path, 'utf8');
  assert(text.includes(before), `the release's ${file} does not have "${before}"`);
  writeFileSync(path, text.split(before).join(after));
}

function applyUpgradeSteps(directory) {
  const changelog = readFileSync(join(root, 'CHANGELOG.md'), 'utf8').replaceAll(/\s+/g, ' ');
  for (const { entry, file, before, after } of upgradeSteps) {
    assert(changelog.includes(entry), `CHANGELOG.md does not have "${entry}"`);
    replaceInFile(directory, file, before, after);
    console.log(`Upgrade step in ${file}: ${entry}`);
  }
}

/** Later releases run their tests from the source, and need neither this step nor dist/checkers. */
async function transpileTests(directory) {
  const { sourceDirectories } = await importFile(directory, 'scripts/project.mjs');
  const transpile = ['scripts/transpile.mjs', '0', ...sourceDirectories, 'test'];
  execFileSync(process.execPath, transpile, { cwd: directory });
}

function installCurrentPackage(directory) {
  for (const path of ['package.json', 'dist/bundle', 'dist/bin', 'schemas', 'manifests/bootstrap'])
    cpSync(join(root, path), join(directory, path), { recursive: true });
  // The release's build would overwrite the current bundle.
  writeFileSync(join(directory, 'scripts/prepare.mjs'), '');
  // A test imports `validateManifests` from this module instead of from the package.
  const library = "export * from '../bundle/frontdesk/index.js';";
  writeFileSync(join(directory, 'dist/checkers/index.js'), library);
}

function selectTests(directory, filters) {
  const listTests = (folder) =>
    readdirSync(join(directory, folder))
      .filter((name) => name.endsWith('.test.ts'))
      .map((name) => `${folder}/${name}`);
  const files = [
    ...listTests('test/e2e').filter((file) => file.startsWith('test/e2e/readme.')),
    ...listTests('test/docs').filter((file) => !testsOfSource.test(file)),
  ];
  if (filters.length === 0) return files;
  return filters.flatMap((filter) => {
    const matching = files.filter((file) => file.includes(filter));
    assert(matching.length > 0, `no test of ${lastRelease} matches ${filter}`);
    return matching;
  });
}

/** Returns Jest's exit code. */
function runJest(directory, files) {
  const config = {
    rootDir: directory,
    roots: ['<rootDir>/test'],
    testRegex: `/(${files.join('|')})$`,
    testRunner: '<rootDir>/test/support/jest/native-runner.mjs',
    transform: {},
    testTimeout: 120_000,
    maxWorkers: Math.min(availableParallelism() + 1, 8),
  };
  const jest = [join(root, 'node_modules/jest/bin/jest.js'), '--config', JSON.stringify(config)];
  return spawnSync(process.execPath, jest, { cwd: directory, stdio: 'inherit' }).status ?? 1;
}

hidePrograms();

const directory = realpathSync(mkdtempSync(join(tmpdir(), 'frontdesk-release-')));
try {
  extractRelease(directory);
  applyUpgradeSteps(directory);
  await transpileTests(directory);
  installCurrentPackage(directory);
  process.exitCode = runJest(directory, selectTests(directory, process.argv.slice(2)));
} finally {
  rmSync(directory, { recursive: true, force: true });
}
