// Selects the tests that the changes since a commit can affect.
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { ImportGraph } from './import-graph.mjs';

/**
 * @typedef {object} AffectedTests
 * @property {string[]} nearby The tests in the directories that mirror those of the changed files.
 * @property {string[]} others
 */

/**
 * Considers commits, uncommitted changes and new files.
 *
 * @param {string} root The repository.
 * @param {string} commit
 * @returns {AffectedTests}
 * @throws if Git does not know the commit.
 */
export function findAffectedTests(root, commit) {
  /** @param {string[]} args */
  const listFiles = (...args) =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' })
      .split('\0')
      .filter((file) => file !== '');
  const newFiles = listFiles('ls-files', '-z', '--others', '--exclude-standard');
  const changedFiles = listFiles('diff', '-z', '--name-only', '--no-renames', commit, '--');
  const tests = [...listFiles('ls-files', '-z'), ...newFiles].filter(
    (file) => /^test\/.*\.test\.ts$/.test(file) && existsSync(join(root, file)),
  );
  const graph = new ImportGraph(root);
  const modulesByTest = new Map(tests.map((test) => [test, graph.modulesOf(test)]));

  /** @type {Set<string>} */
  const affected = new Set();
  /** @type {Set<string>} */
  const nearby = new Set();
  for (const file of [...changedFiles, ...newFiles]) {
    const neighbors = findNeighbors(file, tests);
    const importers = tests.filter((test) => modulesByTest.get(test)?.has(file) === true);
    // The imports do not show which tests read a fixture, a page or a schema.
    for (const test of importers.length > 0 ? importers : neighbors) {
      affected.add(test);
      if (neighbors.includes(test)) nearby.add(test);
    }
  }
  return { nearby: [...nearby], others: [...affected].filter((test) => !nearby.has(test)) };
}

/**
 * Returns the tests of the nearest directory under test/ that mirrors the file's path. For a file
 * without such a directory, such as package.json, that is all tests.
 *
 * @param {string} file
 * @param {readonly string[]} tests
 */
function findNeighbors(file, tests) {
  let directory = posix.dirname(file.startsWith('test/') ? file : `test/${file}`);
  if (file.endsWith('.md')) directory = 'test/docs';
  for (; directory !== 'test'; directory = posix.dirname(directory)) {
    const prefix = `${directory}/`;
    const neighbors = tests.filter((test) => test.startsWith(prefix));
    if (neighbors.length > 0) return neighbors;
  }
  return tests;
}
