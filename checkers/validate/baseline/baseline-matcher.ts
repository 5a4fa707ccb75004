// Decides which findings the baseline accepts. Findings are grouped by their entry name, which is
// the file, code, severity, object and field (see entry.ts). Each group then looks for an entry:
//
// 1. The entry with the group's own name.
// 2. An entry that names another file, from which the object has moved (see move-finder.ts).
// 3. Steps 1 and 2 again, under the "legacy" name that earlier versions of frontdesk would write.
//
// An entry accepts its findings unless they exceed its counts. For example, an entry with `count: 1`
// accepts `imag` in one container of a Pod, and nothing once a second container has that typo too.
//
// A run may select only some files, as a pre-commit hook does. To reach the same verdict as a run on
// the whole repository, it also counts the findings in unselected files that use up the same
// entries.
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
import { findMoves } from './move-finder.js';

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

/** How one version of frontdesk turns findings into the name and the counts of an entry. */
interface EntryFormat {
  readonly nameOf: (finding: Finding) => EntryName;
  readonly count: typeof countFindings;
}

export interface MatcherContext {
  readonly inputs: Inputs;
  readonly results: Results;
  /**
   * The findings of related unselected files, and the files that git listed at the baseline's last
   * commit. A run first matches without them, and gathers them only if a match is uncertain.
   */
  readonly evidence: Evidence | undefined;
}

export class BaselineMatcher {
  readonly #baseline: Baseline;
  readonly #context: MatcherContext;
  readonly #namer: EntryNamer;
  readonly #currentFormat: EntryFormat;
  /**
   * Earlier versions recorded a chart's warning at its template, even if a line of a values file
   * caused it. The current format names the values file, and `asInTemplate` undoes that.
   */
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
    const counted = [
      ...reported,
      ...this.#listErrorsOfOtherBuilds(reported),
      ...this.#listUnselectedTemplateWarnings(reported),
    ];
    const matches = new Map<Entry, Match>();
    const unmatched = this.#addMatches(counted, this.#currentFormat, matches);
    this.#addMatches(unmatched, this.#legacyFormat, matches);
    const accepted = new Set<Finding>();
    // If an entry has too many findings, it accepts none, because any of them may be the new one.
    for (const [entry, match] of matches)
      if (!exceeds(match.counts, entry))
        for (const finding of match.findings) accepted.add(finding);
    return { reported, counted, accepted, matches };
  }

  /** Returns the entries that would accept exactly these findings. */
  toEntries(findings: readonly Finding[]): Entry[] {
    const nameOf = (it: Finding): EntryName => this.#namer.redact(this.#namer.nameOf(it));
    const groups = groupByName(findings, { nameOf, count: countFindings });
    return groups.map(({ name, counts }) => ({ ...name, ...counts }));
  }

  /**
   * Returns the same errors as the reported ones, from builds that this run has not selected.
   *
   * Suppose that an entry with `builds: 2` accepts an error in a base of two overlays. A run on
   * only a new, third overlay would count one build and pass, unless it counts the other two as
   * well.
   */
  #listErrorsOfOtherBuilds(reported: readonly Finding[]): Finding[] {
    const unselected = this.#context.evidence?.unselectedFindings ?? [];
    if (unselected.length === 0) return [];
    const reportedKeys = new Set(reported.map((it) => keyOf(this.#namer.nameOf(it))));
    return unselected.filter(
      (it) => it.diagnostic.severity === 'error' && reportedKeys.has(keyOf(this.#namer.nameOf(it))),
    );
  }

  /**
   * Returns the warnings in a chart's templates that a run on only its values file does not report.
   *
   * Suppose that the baseline accepts `memory: 1.2Gi` in `templates/pod.yaml`, and the user adds
   * `memory: 1.3Gi` to `values.yaml`. In the legacy format, the new warning has the name of the
   * template's entry. It would be accepted, unless the template's own warning uses up that entry.
   */
  #listUnselectedTemplateWarnings(reported: readonly Finding[]): Finding[] {
    const { inputs, results } = this.#context;
    // These are the entries of templates that a reported warning would claim by its legacy name.
    const contestedKeys = new Set(
      reported
        .filter(isOutsideTemplate)
        .map((it) => keyOf(this.#legacyFormat.nameOf(it)))
        .filter((key) => this.#baseline.entries.has(key)),
    );
    if (contestedKeys.size === 0) return [];
    // The warnings of these files are in `reported` already, and must not count twice.
    const filesWithReportedWarnings = new Set([
      ...inputs.selectedNames,
      ...reported.filter(({ diagnostic }) => diagnostic.severity === 'warning').map(fileOf),
    ]);
    return listFindings(results).filter(
      (it) =>
        !filesWithReportedWarnings.has(fileOf(it)) &&
        contestedKeys.has(keyOf(this.#namer.nameOf(it))),
    );
  }

  /** Adds each finding to the match of its entry, and returns the findings that have no entry. */
  #addMatches(
    findings: readonly Finding[],
    format: EntryFormat,
    matches: Map<Entry, Match>,
  ): Finding[] {
    const addMatch = (group: FindingGroup, entry: Entry): void => {
      // An entry gets several groups if, for example, its file was split in two.
      const earlier = matches.get(entry);
      const combined = earlier?.findings.concat(group.findings) ?? group.findings;
      matches.set(entry, {
        findings: combined,
        counts: earlier === undefined ? group.counts : format.count(entry, combined),
        hasMoved: earlier?.hasMoved === true || group.name.file !== entry.file,
      });
    };
    const withoutEntry: FindingGroup[] = [];
    const groups = groupByName(findings, format);
    for (const group of groups) {
      const entry = this.#findOwnEntry(group);
      if (entry !== undefined) addMatch(group, entry);
      else withoutEntry.push({ ...group, name: this.#namer.redact(group.name) });
    }
    if (withoutEntry.length === 0) return [];

    const { inputs, evidence } = this.#context;
    const moves = findMoves(
      // The groups of unselected files come first, so that they win a tie. A pre-commit hook
      // selects the changed files, so an unselected file is probably the original, and a selected
      // one a copy.
      [...this.#listCompetingGroups(groups, format), ...withoutEntry],
      [...this.#baseline.entries.values()].filter((it) => !matches.has(it)),
      {
        baselineDirectory: this.#baseline.directory,
        inputs,
        earlierFiles: evidence?.earlierFiles ?? new Set(),
      },
    );
    const ownGroups = new Set(withoutEntry);
    for (const [group, entry] of moves) if (ownGroups.has(group)) addMatch(group, entry);
    return withoutEntry.filter((it) => !moves.has(it)).flatMap((it) => it.findings);
  }

  /**
   * Returns the findings in unselected files that have no entry. Such a file may be the one to
   * which an entry's object has really moved.
   */
  #listCompetingGroups(ownGroups: readonly FindingGroup[], format: EntryFormat): FindingGroup[] {
    // A check of unselected files may repeat a finding of this run, which must not compete with
    // itself.
    const ownKeys = new Set(ownGroups.map(({ key }) => key));
    return groupByName(this.#context.evidence?.unselectedFindings ?? [], format).filter(
      (group) => !ownKeys.has(group.key) && this.#findOwnEntry(group) === undefined,
    );
  }

  #findOwnEntry({ key, name }: FindingGroup): Entry | undefined {
    const { entries } = this.#baseline;
    const exact = entries.get(key);
    if (exact !== undefined) return exact;
    // An entry has `<hidden>` where the finding's name has the value of a Secret.
    const redacted = this.#namer.redact(name);
    // An error becomes a warning when no cluster deploys its file any more. That is no new mistake,
    // so the entry of an error also accepts the warning.
    return entries.get(keyOf(redacted)) ?? entries.get(keyOf({ ...redacted, severity: 'error' }));
  }
}

const fileOf = ({ diagnostic }: Finding): string => diagnostic.file;

/** Whether a chart's warning is shown in a values file or a helper, and not in its object's template. */
const isOutsideTemplate = ({ facts }: Finding): boolean =>
  facts.includes('placed-outside-template');

/**
 * Counts a chart's warnings by their messages and not by their lines, as earlier versions did.
 *
 * For example, one template line prints `0.2Gi` from one values file and `0.3Gi` from another. By
 * line, that would be one mistake, and the entry for `0.2Gi` would accept `0.3Gi` too.
 */
function countLegacyFindings(name: EntryName, findings: readonly Finding[]): Counts {
  const counts = countFindings(name, findings);
  if (counts.count === 1 || !findings.some(isOutsideTemplate)) return counts;
  // Findings without a position are told apart by their messages.
  const withoutLines = findings.map(asInTemplate).map((finding) => {
    const { range: _, ...diagnostic } = finding.diagnostic;
    return { ...finding, diagnostic };
  });
  return countFindings(name, withoutLines);
}

function groupByName(allFindings: readonly Finding[], format: EntryFormat): FindingGroup[] {
  const byKey = new Map<string, { name: EntryName; findings: Finding[] }>();
  for (const finding of allFindings) {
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
