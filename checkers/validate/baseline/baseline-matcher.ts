// Decides which findings the baseline accepts. A finding belongs to the entry with its own name, or
// else to an entry whose object has moved to the finding's file. An entry accepts its findings
// unless they exceed its count.
import { getOrCompute } from '../../../runtime/collections.js';
import type { Inputs } from '../collect-inputs.js';
import { asInTemplate, listFindings, type Finding } from '../findings/finding.js';
import type { Results } from '../input.js';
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
import type { Evidence } from './evidence.js';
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
  readonly reported: readonly Finding[];
  /** The reported findings, and those in unselected files that count against the same entries. */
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

export interface MatcherContext {
  readonly inputs: Inputs;
  readonly results: Results;
  readonly evidence: Evidence | undefined;
}

export class BaselineMatcher {
  readonly #baseline: Baseline;
  readonly #context: MatcherContext;
  readonly #namer: EntryNamer;
  readonly #currentFormat: EntryFormat;
  /** Earlier releases recorded a chart's warning at its template, even if a value caused it. */
  readonly #legacyFormat: EntryFormat;

  constructor(baseline: Baseline, context: MatcherContext) {
    const namer = new EntryNamer(baseline, context.inputs);
    this.#baseline = baseline;
    this.#context = context;
    this.#namer = namer;
    this.#currentFormat = { nameOf: (it) => namer.nameOf(it), count: countFindings };
    this.#legacyFormat = {
      nameOf: (it) => namer.legacyNameOf(asInTemplate(it)),
      count: countLegacyFindings,
    };
  }

  compare(reported: readonly Finding[]): Comparison {
    const findings = [
      ...reported,
      ...this.#listErrorsOfOtherBuilds(reported),
      ...this.#listUnselectedTemplateWarnings(reported),
    ];
    const matches = new Map<Entry, Match>();
    const unmatched = this.#match(findings, this.#currentFormat, matches);
    this.#match(unmatched, this.#legacyFormat, matches);
    const accepted = new Set<Finding>();
    // If an entry has too many findings, it accepts none, because any of them may be the new one.
    for (const [entry, match] of matches)
      if (!exceeds(match.counts, entry))
        for (const finding of match.findings) accepted.add(finding);
    return { reported, findings, accepted, matches };
  }

  /** Returns the entries that would accept exactly these findings. */
  toEntries(findings: readonly Finding[]): Entry[] {
    const nameOf = (it: Finding): EntryName => this.#namer.redact(this.#namer.nameOf(it));
    const groups = groupByName(findings, { nameOf, count: countFindings });
    return groups.map(({ name, counts }) => ({ ...name, ...counts }));
  }

  /** A run on a new overlay builds only that one, but an entry counts all builds of the faulty base. */
  #listErrorsOfOtherBuilds(reported: readonly Finding[]): Finding[] {
    const others = this.#context.evidence?.unselectedFindings ?? [];
    if (others.length === 0) return [];
    const keys = new Set(reported.map((it) => keyOf(this.#namer.nameOf(it))));
    return others.filter(
      (it) => it.diagnostic.severity === 'error' && keys.has(keyOf(this.#namer.nameOf(it))),
    );
  }

  /**
   * A run on a values file leaves out the warnings in the chart's templates. Their entries would
   * then look unused, and accept a new faulty value in the legacy format. This returns those warnings.
   */
  #listUnselectedTemplateWarnings(reported: readonly Finding[]): Finding[] {
    const { inputs, results } = this.#context;
    const keys = new Set(
      reported
        .filter(isOutsideTemplate)
        .map((it) => keyOf(this.#legacyFormat.nameOf(it)))
        .filter((it) => this.#baseline.entries.has(it)),
    );
    if (keys.size === 0) return [];
    const covered = new Set([
      ...inputs.selectedNames,
      ...reported.filter(({ diagnostic }) => diagnostic.severity === 'warning').map(fileOf),
    ]);
    return listFindings(results).filter(
      (it) => !covered.has(fileOf(it)) && keys.has(keyOf(this.#namer.nameOf(it))),
    );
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
    const groups = groupByName(findings, format);
    for (const group of groups) {
      const entry = this.#findOwnEntry(group);
      if (entry !== undefined) add(group, entry);
      else withoutEntry.push({ ...group, name: this.#namer.redact(group.name) });
    }
    if (withoutEntry.length === 0) return [];

    const unused = [...this.#baseline.entries.values()].filter((it) => !matches.has(it));
    const { inputs, evidence } = this.#context;
    // A build also reports errors in unselected files, and those must not compete with themselves.
    const keys = new Set(groups.map(({ key }) => key));
    const unselected = groupByName(evidence?.unselectedFindings ?? [], format).filter(
      (it) => !keys.has(it.key) && this.#findOwnEntry(it) === undefined,
    );
    // If two files fit an entry equally well, the unselected one is the older copy.
    const finder = new MoveFinder(this.#baseline, inputs, evidence?.earlierFiles);
    const moves = finder.pair([...unselected, ...withoutEntry], unused);
    for (const [group, entry] of moves) if (keys.has(group.key)) add(group, entry);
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

const fileOf = ({ diagnostic }: Finding): string => diagnostic.file;

const isOutsideTemplate = ({ facts }: Finding): boolean =>
  facts.includes('placed-outside-template');

/**
 * Earlier releases knew no line for a chart's warning, and counted its different messages. One line
 * may print several faulty values, so only that count shows whether one of them is new.
 */
function countLegacyFindings(name: EntryName, findings: readonly Finding[]): Counts {
  const counts = countFindings(name, findings);
  if (counts.count === 1 || !findings.some(isOutsideTemplate)) return counts;
  const withoutLines = findings.map(asInTemplate).map((finding) => {
    const { range: _, ...diagnostic } = finding.diagnostic;
    return { ...finding, diagnostic };
  });
  return countFindings(name, withoutLines);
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
