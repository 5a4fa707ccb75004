// Decides which findings the baseline accepts. A finding belongs to the entry with its own name, or
// else to an entry whose object has moved to the finding's file. An entry accepts its findings
// unless they exceed its count.
import { getOrCompute } from '../../../runtime/collections.js';
import type { Inputs } from '../collect-inputs.js';
import { asInTemplate, type Finding } from '../findings/finding.js';
import type { Baseline } from './baseline-file.js';
import { EntryNamer } from './entry-namer.js';
import {
  countFindings,
  exceeds,
  keyOf,
  type Counts,
  type Entry,
  type EntryName,
  type FindingGroup,
} from './entry.js';
import { MoveFinder } from './move-finder.js';

/** The findings that belong to one entry. */
export interface Match {
  readonly findings: readonly Finding[];
  readonly counts: Counts;
  /** Whether one of the findings is in another file than the entry names. */
  readonly hasMoved: boolean;
}

/** The result of comparing a list of findings with the baseline. */
export interface Comparison {
  readonly findings: readonly Finding[];
  readonly accepted: ReadonlySet<Finding>;
  /** An entry without any finding is absent. */
  readonly matches: ReadonlyMap<Entry, Match>;
}

/** How findings are named and counted. */
interface EntryFormat {
  readonly nameOf: (finding: Finding) => EntryName;
  readonly count: typeof countFindings;
}

export class BaselineMatcher {
  readonly #baseline: Baseline;
  readonly #inputs: Inputs;
  readonly #namer: EntryNamer;
  readonly #currentFormat: EntryFormat;
  /** Earlier releases recorded a chart's warning at its template, even if a value caused it. */
  readonly #legacyFormat: EntryFormat;

  constructor(baseline: Baseline, inputs: Inputs) {
    const namer = new EntryNamer(baseline, inputs);
    this.#baseline = baseline;
    this.#inputs = inputs;
    this.#namer = namer;
    this.#currentFormat = { nameOf: (it) => namer.nameOf(it), count: countFindings };
    this.#legacyFormat = {
      nameOf: (it) => namer.legacyNameOf(asInTemplate(it)),
      count: (name, findings) => countFindings(name, findings.map(asInTemplate)),
    };
  }

  compare(findings: readonly Finding[]): Comparison {
    const matches = new Map<Entry, Match>();
    const unmatched = this.#match(findings, this.#currentFormat, matches);
    this.#match(unmatched, this.#legacyFormat, matches);
    const accepted = new Set<Finding>();
    // If an entry has too many findings, it accepts none, because any of them may be the new one.
    for (const [entry, match] of matches)
      if (!exceeds(match.counts, entry))
        for (const finding of match.findings) accepted.add(finding);
    return { findings, accepted, matches };
  }

  /** Returns the entries that would accept exactly these findings. */
  toEntries(findings: readonly Finding[]): Entry[] {
    const nameOf = (it: Finding): EntryName => this.#namer.redact(this.#namer.nameOf(it));
    const groups = groupByName(findings, { nameOf, count: countFindings });
    return groups.map(({ name, counts }) => ({ ...name, ...counts }));
  }

  /** Adds each finding to the match of its entry, and returns the findings that have no entry. */
  #match(findings: readonly Finding[], format: EntryFormat, matches: Map<Entry, Match>): Finding[] {
    const add = (group: FindingGroup, entry: Entry): void => {
      const earlier = matches.get(entry);
      const all = earlier?.findings.concat(group.findings) ?? group.findings;
      matches.set(entry, {
        findings: all,
        counts: earlier === undefined ? group.counts : format.count(entry, all),
        hasMoved: earlier?.hasMoved === true || group.name.file !== entry.file,
      });
    };
    const withoutEntry: FindingGroup[] = [];
    for (const group of groupByName(findings, format)) {
      const entry = this.#findOwnEntry(group);
      if (entry !== undefined) add(group, entry);
      else withoutEntry.push({ ...group, name: this.#namer.redact(group.name) });
    }
    if (withoutEntry.length === 0) return [];

    const unused = [...this.#baseline.entries.values()].filter((it) => !matches.has(it));
    const moves = new MoveFinder(this.#baseline, this.#inputs).pair(withoutEntry, unused);
    for (const [group, entry] of moves) add(group, entry);
    return withoutEntry.filter((it) => !moves.has(it)).flatMap((it) => it.findings);
  }

  #findOwnEntry({ key, name }: FindingGroup): Entry | undefined {
    const { entries } = this.#baseline;
    const exact = entries.get(key);
    if (exact !== undefined) return exact;
    const redacted = this.#namer.redact(name);
    // An error's entry also accepts a warning, which the error becomes if no cluster deploys its
    // file.
    return entries.get(keyOf(redacted)) ?? entries.get(keyOf({ ...redacted, severity: 'error' }));
  }
}

function groupByName(all: readonly Finding[], format: EntryFormat): FindingGroup[] {
  const byKey = new Map<string, { name: EntryName; findings: Finding[] }>();
  for (const finding of all) {
    const name = format.nameOf(finding);
    getOrCompute(byKey, keyOf(name), () => ({ name, findings: [] })).findings.push(finding);
  }
  return Array.from(byKey, ([key, { name, findings }]) => ({
    key,
    name,
    findings,
    counts: format.count(name, findings),
  }));
}
