import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** @typedef {import('./instrument.mjs').Mutant} Mutant */

/** @param {Mutant} mutant */
const versionOf = ({ key, fileHash }) => `${key} ${fileHash}`;

/** @param {string} code */
const abbreviate = (code) => code.replaceAll(/\s+/g, ' ').replace(/^(.{70}).+/, '$1…');

/** The verdicts, in a file with one JSON object per line. An edit outdates those of its source. */
export class Results {
  #path;
  #statuses = new Map();

  /** @param {string} path */
  constructor(path) {
    this.#path = path;
    mkdirSync(dirname(path), { recursive: true });
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [];
    for (const result of lines.map((line) => JSON.parse(line)))
      this.#statuses.set(versionOf(result), result.status);
  }

  /** @param {Mutant} mutant */
  statusOf(mutant) {
    return this.#statuses.get(versionOf(mutant)) ?? 'untested';
  }

  /** @param {Mutant} mutant */
  isDetected(mutant) {
    return ['killed', 'timeout'].includes(this.statusOf(mutant));
  }

  /**
   * @param {Mutant} mutant
   * @param {import('./mutant-tester.mjs').Verdict} verdict
   */
  add(mutant, verdict) {
    this.#statuses.set(versionOf(mutant), verdict.status);
    appendFileSync(this.#path, `${JSON.stringify({ ...mutant, ...verdict })}\n`);
  }

  /** @param {Mutant} mutant */
  describe(mutant) {
    const { file, line, column, original, replacement } = mutant;
    const change = `${abbreviate(original)} → ${abbreviate(replacement)}`;
    return `${file}:${line}:${column} ${this.statusOf(mutant)}: ${change}`;
  }

  /** @param {Mutant[]} mutants */
  summarize(mutants) {
    const count = (status) => mutants.filter((mutant) => this.statusOf(mutant) === status).length;
    const counts = ['killed', 'timeout', 'survived', 'uncovered'].map(
      (status) => `${count(status)} ${status}`,
    );
    const percent = (100 * (count('killed') + count('timeout'))) / mutants.length;
    return `${mutants.length} mutants: ${counts.join(', ')}. Detected: ${percent.toFixed(1)}%.`;
  }
}
