// Decides which findings the baseline accepts. Findings are grouped by their entry ID (see entry.ts).
// Each group then looks for an entry:
//
// 1. The entry with the group's ID. A warning may also use the entry of the same error.
// 2. An entry for another file, from which the object has moved (see move-finder.ts).
//
// An entry accepts its findings unless they exceed its counts. For example, an entry with `count: 1`
// accepts `prot` in one unnamed port of a Service, and nothing once a second one has that typo too.
//
// A run on a few files, as in a pre-commit hook, must reach the same verdict as a run on all files.
// It therefore also counts the findings in unselected files that use up the same entries.
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import type { Inputs } from '../collect-inputs.ts';
import type { Finding } from '../findings/finding.ts';
import type { Results } from '../input.ts';
import type { Baseline } from './baseline-file.ts';
import { EntryIds } from './entry-ids.ts';
import {
  countFindings,
  exceeds,
  keyOf,
  type Counts,
  type Entry,
  type EntryId,
  type FindingGroup,
} from './entry.ts';
import type { Evidence } from './evidence.ts';
import { findMoves } from './move-finder.ts';

/** The findings that belong to one entry. */
export interface Match {
  readonly findings: readonly Finding[];
  readonly counts: Counts;
  /** Whether one of the findings is in another file than the entry names. */
  readonly hasMoved: boolean;
}

/** The result of comparing a list of findings with the baseline. */
export interface Comparison {
  /** The findings that the run would report without a baseline. */
  readonly reported: readonly Finding[];
  /** The reported findings, and those in unselected files that count against the same entries. */
  readonly counted: readonly Finding[];
  readonly accepted: ReadonlySet<Finding>;
  /** An entry without any finding is absent. */
  readonly matches: ReadonlyMap<Entry, Match>;
}

export interface MatcherContext {
  readonly inputs: Inputs;
  readonly results: Results;
  /**
   * The findings of related unselected files, and the files as they were at the baseline's last
   * commit. A run first matches without them, and gathers them only if a match is uncertain.
   */
  readonly evidence: Evidence | undefined;
}

export class BaselineMatcher {
  readonly #baseline: Baseline;
  readonly #context: MatcherContext;
  readonly #ids: EntryIds;

  constructor(baseline: Baseline, context: MatcherContext) {
    this.#baseline = baseline;
    this.#context = context;
    this.#ids = new EntryIds(baseline, context.inputs);
  }

  compare(reported: readonly Finding[]): Comparison {
    const counted = [...reported, ...this.#listErrorsOfOtherBuilds(reported)];
    const matches = this.#match(counted);
    const accepted = new Set<Finding>();
    // If an entry has too many findings, it accepts none, because any of them may be the new one.
    for (const [entry, match] of matches)
      if (!exceeds(match.counts, entry))
        for (const finding of match.findings) accepted.add(finding);
    return { reported, counted, accepted, matches };
  }

  /** Returns the entries that would accept exactly these findings. */
  toEntries(findings: readonly Finding[]): Entry[] {
    const idOf = (it: Finding): EntryId => this.#ids.redact(this.#ids.idOf(it));
    const groups = groupById(findings, idOf);
    return groups.map(({ id, counts }) => ({ ...id, ...counts }));
  }

  /**
   * Returns the errors of unselected builds that have the ID of a reported error.
   *
   * Suppose that an entry with `builds: 2` accepts an error in a base of two overlays. Without these
   * errors, a run on only a new, third overlay would count one build and pass.
   */
  #listErrorsOfOtherBuilds(reported: readonly Finding[]): Finding[] {
    const unselected = this.#context.evidence?.unselectedFindings ?? [];
    if (unselected.length === 0) return [];
    const reportedKeys = new Set(reported.map((it) => keyOf(this.#ids.idOf(it))));
    return unselected.filter(
      (it) => it.diagnostic.severity === 'error' && reportedKeys.has(keyOf(this.#ids.idOf(it))),
    );
  }

  /** Returns the findings of each entry that has any. */
  #match(findings: readonly Finding[]): Map<Entry, Match> {
    const matches = new Map<Entry, Match>();
    const addMatch = (group: FindingGroup, entry: Entry): void => {
      // An entry gets several groups if, for example, its file was split in two.
      const earlier = matches.get(entry);
      const combined = earlier?.findings.concat(group.findings) ?? group.findings;
      matches.set(entry, {
        findings: combined,
        counts: earlier === undefined ? group.counts : countFindings(entry, combined),
        hasMoved: earlier?.hasMoved === true || group.id.file !== entry.file,
      });
    };
    const withoutEntry: FindingGroup[] = [];
    const groups = groupById(findings, (it) => this.#ids.idOf(it));
    for (const group of groups) {
      const entry = this.#findEntryById(group);
      if (entry !== undefined) addMatch(group, entry);
      else withoutEntry.push({ ...group, id: this.#ids.redact(group.id) });
    }
    if (withoutEntry.length === 0) return matches;

    const { inputs, evidence } = this.#context;
    const moves = findMoves(
      // Unselected files come first, so that they win a tie. A pre-commit hook selects the changed
      // files, so an unselected file is probably the original, and a selected one a copy.
      [...this.#listCompetingGroups(groups), ...withoutEntry],
      [...this.#baseline.entries.values()].filter((it) => !matches.has(it)),
      {
        baselineDirectory: this.#baseline.directory,
        inputs,
        earlierFiles: evidence?.earlierFiles ?? new Map(),
      },
    );
    const ownGroups = new Set(withoutEntry);
    for (const [group, entry] of moves) if (ownGroups.has(group)) addMatch(group, entry);
    return matches;
  }

  /**
   * Returns the groups of unselected findings that have no entry. They compete with `ownGroups` for
   * entries, because an entry's object may really have moved to an unselected file.
   */
  #listCompetingGroups(ownGroups: readonly FindingGroup[]): FindingGroup[] {
    // A group must not compete with itself, and a check of unselected files may find it again.
    const ownKeys = new Set(ownGroups.map(({ key }) => key));
    const unselected = this.#context.evidence?.unselectedFindings ?? [];
    return groupById(unselected, (it) => this.#ids.idOf(it)).filter(
      (group) => !ownKeys.has(group.key) && this.#findEntryById(group) === undefined,
    );
  }

  #findEntryById({ key, id }: FindingGroup): Entry | undefined {
    const { entries } = this.#baseline;
    const exact = entries.get(key);
    if (exact !== undefined) return exact;
    // An entry has `<hidden>` where the finding's ID has the value of a Secret.
    const redacted = this.#ids.redact(id);
    // The entry of an error also accepts the same mistake as a warning. An error becomes a warning
    // when no cluster deploys its file any more.
    const fitting = [redacted, { ...redacted, severity: 'error' } as const].flatMap((it) => [
      it,
      { ...it, fingerprint: undefined },
    ]);
    return fitting.map((it) => entries.get(keyOf(it))).find((it) => it !== undefined);
  }
}

function groupById(
  allFindings: readonly Finding[],
  idOf: (finding: Finding) => EntryId,
): FindingGroup[] {
  const byKey = new Map<string, { id: EntryId; findings: Finding[] }>();
  for (const finding of allFindings) {
    const id = idOf(finding);
    getOrCompute(byKey, keyOf(id), () => ({ id, findings: [] })).findings.push(finding);
  }
  return Array.from(byKey, ([key, { id, findings }]) => ({
    key,
    id,
    findings,
    counts: countFindings(id, findings),
  }));
}
