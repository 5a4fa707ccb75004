// Turns the command's arguments into source files, test files and mutants.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { posix } from 'node:path';
import picomatch from 'picomatch';
import { ImportGraph } from '../../scripts/import-graph.mjs';
import { fromRoot, root } from '../../scripts/project.mjs';
import { areas } from './areas.mjs';
import { hashOf } from './instrument.mjs';

/** @typedef {import('./instrument.mjs').Mutant} Mutant */

/**
 * Returns a function that tells whether a test file matches one of the patterns, which leave out
 * `test/` and the suffix.
 *
 * @param {string[]} patterns
 * @returns {(file: string) => boolean}
 */
function matcherOf(patterns) {
  const isMatch = picomatch(patterns);
  return (file) => isMatch(file.replace(/^test\/|(\.gate|\.full)?\.test\.ts$/g, ''));
}

/** @param {string[]} args */
const readGitLines = (...args) =>
  execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' }).split('\n');

/** @param {string[]} targets Areas, folders or files. */
export const listSources = (targets) =>
  targets.flatMap((target) => {
    const paths = areas[target]?.sources ?? [target];
    const files = readGitLines('ls-files', '--cached', '--others', '--exclude-standard', ...paths);
    const sources = files.filter(
      (file) => /(?<!\.d)\.ts$/.test(file) && existsSync(fromRoot(file)),
    );
    if (sources.length === 0) throw new Error(`${target} is not an area and has no source files`);
    return sources;
  });

/**
 * Returns the first and last line of each change since a commit, by file.
 *
 * @param {string[]} sources
 * @param {string} commit
 * @returns {Map<string, [number, number][]>}
 */
export function findChangedLines(sources, commit) {
  const untracked = readGitLines('ls-files', '--others', '--exclude-standard');
  const changed = readGitLines('diff', '--name-only', commit, '--');
  const readHunks = (file) =>
    readGitLines('diff', '--unified=0', '--no-color', '--no-ext-diff', commit, '--', file)
      .map((line) => /^@@ \S+ \+(\d+)(?:,(\d+))?/.exec(line))
      .filter((match) => match !== null)
      .map(([, first, count = 1]) => [Number(first), Number(first) + Number(count) - 1]);
  const ranges = new Map();
  for (const file of sources) {
    if (untracked.includes(file)) ranges.set(file, [[1, Infinity]]);
    else if (changed.includes(file)) ranges.set(file, readHunks(file));
  }
  return ranges;
}

/** @param {string} source */
function testPatternsOf(source) {
  const contains = (path) => `${source}/`.startsWith(`${path}/`);
  const area = Object.values(areas).find(({ sources }) => sources.some(contains));
  if (area) return area.tests;
  let folder = posix.dirname(source);
  while (!existsSync(fromRoot('test', folder))) folder = posix.dirname(folder);
  return [`${folder}/**`];
}

/** @param {string} pattern It may be the path of a file or folder, as for `npm test`. */
function toNamePatterns(pattern) {
  const name = pattern
    .replace(/^(?:\.\/)?test\//, '')
    .replace(/(?:(?:\.gate|\.full)?\.test\.ts|\/)$/, '');
  return name.includes('*') ? [name] : [name, `${name}/**`];
}

/**
 * Returns the test files of any tier that import one of the sources, directly or not. `all` has the
 * nearest first, and `nearby` has those for the first pass.
 *
 * @param {string[]} sources
 * @param {string[]} [patterns] Only files that match one are used.
 */
export function listTests(sources, patterns = ['**']) {
  const graph = new ImportGraph(root, ['static', 'dynamic']);
  const files = readdirSync(fromRoot('test'), { recursive: true, encoding: 'utf8' })
    .map((name) => `test/${name}`)
    .filter((file) => file.endsWith('.test.ts'))
    .filter(matcherOf(patterns.flatMap(toNamePatterns)))
    .filter((file) => {
      const modules = graph.modulesOf(file);
      return sources.some((source) => modules.has(source));
    })
    .sort();
  if (files.length === 0) throw new Error('found no test that imports the mutated files');

  const isInArea = matcherOf([...new Set(sources.flatMap(testPatternsOf))]);
  const layers = new Set(sources.map((source) => source.split('/')[0]));
  const isInLayer = (file) => layers.has(file.split('/')[1]);
  const shortFiles = files.filter((file) => !file.endsWith('.full.test.ts'));
  const nearby = shortFiles.filter(isInArea);
  const groups = [nearby, files.filter(isInArea), shortFiles.filter(isInLayer), shortFiles, files];
  return { nearby, all: [...new Set(groups.flat())] };
}

/**
 * Shuffles the mutants by the seed, and returns `size` of them after the first `skip`.
 *
 * @param {Mutant[]} mutants
 * @param {{ size: number, skip: number, seed: number }} options
 */
export const takeSample = (mutants, { size, skip, seed }) =>
  mutants
    .map((mutant) => ({ mutant, rank: hashOf(seed, mutant.key) }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(skip, skip + size)
    .map(({ mutant }) => mutant)
    .sort((a, b) => a.id - b.id);
