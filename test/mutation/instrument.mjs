// Stryker's instrumenter generates the mutants, and puts each behind a switch in the source.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { installPackagesOf } from '../../scripts/install.mjs';
import { fromRoot } from '../../scripts/project.mjs';

/**
 * @typedef {object} Mutant
 * @property {number} id The number of its switch in this run, and its index among all mutants.
 * @property {string} key Identifies it across runs, even if other lines of its file change.
 * @property {string} file
 * @property {string} fileHash
 * @property {number} line Lines and columns start at 1.
 * @property {number} column
 * @property {number} endLine
 * @property {string} original
 * @property {string} replacement
 */

/** @typedef {{ name: string, content: string }} SourceFile */

/** @param {unknown[]} parts */
export const hashOf = (...parts) =>
  createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 16);

async function loadInstrumenter() {
  await installPackagesOf('.ci/stryker');
  const require = createRequire(fromRoot('.ci/stryker/package.json'));
  const url = pathToFileURL(require.resolve('@stryker-mutator/instrumenter'));
  const { Instrumenter } = await import(url.href);
  const logger = { debug() {}, info() {}, warn: console.error, isDebugEnabled: () => false };
  return new Instrumenter(logger);
}

/**
 * @param {string[]} paths
 * @returns {Promise<{ files: SourceFile[], mutants: Mutant[] }>}
 */
export async function instrument(paths) {
  const sources = new Map(paths.map((path) => [path, readFileSync(fromRoot(path), 'utf8')]));
  const instrumenter = await loadInstrumenter();
  const { files, mutants } = await instrumenter.instrument(
    [...sources].map(([name, content]) => ({ name, content, mutate: true })),
    { plugins: null, excludedMutations: [], ignorers: [] },
  );

  const keys = new Set();
  function describe({ id, fileName, location: { start, end }, replacement }) {
    const source = sources.get(fileName);
    const lines = source.split('\n').slice(start.line, end.line + 1);
    const original = lines.with(-1, lines.at(-1).slice(0, end.column)).join('\n');
    let key = hashOf(fileName, original, start.column, replacement);
    while (keys.has(key)) key = hashOf(key);
    keys.add(key);
    return {
      id: Number(id),
      key,
      file: fileName,
      fileHash: hashOf(source),
      line: start.line + 1,
      column: start.column + 1,
      endLine: end.line + 1,
      original: original.slice(start.column),
      replacement,
    };
  }
  return { files, mutants: mutants.map(describe) };
}

/** A thread that a test starts has no switches, and runs the original code. */
const switchOf = (id) => `globalThis.isMutantActive?.(${id})`;

/** Returns code that wraps an arrow function, so that its switch is read at each call. */
const functionSwitchOf = (id) => `((_, original) => new Proxy(original, {
  apply: (...args) => (${switchOf(id)} ? undefined : Reflect.apply(...args)),
}))`;

/**
 * Connects the switches of the selected mutants to worker.mjs, and turns off the others. Stryker's
 * own switches and counters look up strings, which is slow in the loops of a simulation.
 *
 * @param {string} instrumented
 * @param {Set<number>} ids
 */
export function connectSwitches(instrumented, ids) {
  const connected = instrumented
    // Stryker replaces an arrow function where it is defined, which would often need a new process.
    .replaceAll(/stryMutAct_9fa48\("(\d+)"\) \? \(\) => undefined : (?=\(stryCov)/g, (code, id) =>
      ids.has(Number(id)) ? functionSwitchOf(id) : code,
    )
    // The counters of blocks stay, to show which tests are about the file.
    .replaceAll(/stryCov_9fa48\("(\d+)"\);/g, (_call, id) => `${switchOf(id)};`)
    .replaceAll(/stryCov_9fa48\("[^)]*\)/g, '0')
    .replaceAll(/stryMutAct_9fa48\("(\d+)"\)/g, (_call, id) =>
      ids.has(Number(id)) ? switchOf(id) : 'false',
    );
  return `globalThis.isModuleLoading = true;\n${connected}\nglobalThis.isModuleLoading = false;`;
}
