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
  /** For each test file, the mutants with which it has passed in the second pass. */
  #survivorsByFile = new Map();

  /** @param {string} path */
  constructor(path) {
    this.#path = path;
    mkdirSync(dirname(path), { recursive: true });
    const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [];
    for (const line of lines) this.#apply(JSON.parse(line));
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
    if (verdict.status !== this.statusOf(mutant)) this.#append({ ...mutant, ...verdict });
  }

  /**
   * @param {string} testFile
   * @param {Mutant[]} mutants
   */
  addSurvivors(testFile, mutants) {
    this.#append({ testFile, survivors: mutants.map(versionOf) });
  }

  /**
   * @param {string} testFile
   * @param {Mutant[]} mutants
   */
  haveSurvived(testFile, mutants) {
    return mutants.every((mutant) => this.#survivorsByFile.get(testFile)?.has(versionOf(mutant)));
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

  #append(record) {
    this.#apply(record);
    appendFileSync(this.#path, `${JSON.stringify(record)}\n`);
  }

  #apply(record) {
    if (record.testFile === undefined) {
      this.#statuses.set(versionOf(record), record.status);
    } else {
      const earlier = this.#survivorsByFile.get(record.testFile) ?? [];
      this.#survivorsByFile.set(record.testFile, new Set([...earlier, ...record.survivors]));
    }
  }
}
