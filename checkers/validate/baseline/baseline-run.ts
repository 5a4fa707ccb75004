// Applies the baseline, the file of accepted findings, to one run of `validate`. The report first
// passes the run's findings to `accept`, which compares them with the entries (baseline-matcher.ts).
// Each entry then has an `EntryState`. The states decide whether the run warns about outdated
// entries, and how --write-baseline or --prune-baseline changes the file.
import { resolve } from 'node:path';
import { isError } from '../../../client/diagnostics/problem.ts';
import { pluralize } from '../../../runtime/text/pluralize.ts';
import { stopsCheck, withAdvice, type Finding } from '../findings/finding.ts';
import type { Run } from '../prepare-run.ts';
import type { Baseline, BaselineUpdate } from './baseline-file.ts';
import {
  BaselineMatcher,
  type Comparison,
  type Match,
  type MatcherContext,
} from './baseline-matcher.ts';
import { CheckedScope } from './checked-scope.ts';
import { exceeds, isGone, kindOf, type Counts, type Entry } from './entry.ts';
import { placeOf, type TentativeMatch } from './evidence.ts';

/** How the findings of this run compare with the count of an entry. */
type EntryState =
  /** The entry has as many findings as its count. */
  | 'current'
  /** The entry has as many findings as its count, but they are in another file. */
  | 'moved'
  /** The entry has more findings than its count. */
  | 'exceeded'
  /** The entry has fewer findings than its count, because a mistake was fixed or deleted. */
  | 'outdated'
  /** The entry has fewer findings than its count, but this run could not have found them all. */
  | 'unchecked';

interface BaselineContext extends MatcherContext {
  readonly run: Run;
  /** Whether new findings are accepted too, because the baseline is about to be written. */
  readonly acceptsAll: boolean;
}

/** Call `accept` with the run's findings before any other method. */
export class BaselineRun {
  readonly #baseline: Baseline;
  readonly #context: BaselineContext;
  readonly #matcher: BaselineMatcher;
  #comparison: Comparison = { reported: [], counted: [], accepted: new Set(), matches: new Map() };
  /** Explains for each finding of an exceeded entry why it is reported again. */
  readonly #advice = new Map<Finding, string>();
  // These three are computed at their first use, because only an entry with fewer findings than its
  // count needs them.
  #scope: CheckedScope | undefined;
  #newErrors: readonly Finding[] | undefined;
  #hasStoppedCheck: boolean | undefined;

  constructor(baseline: Baseline, context: BaselineContext) {
    this.#baseline = baseline;
    this.#context = context;
    this.#matcher = new BaselineMatcher(baseline, context);
  }

  /** Returns the accepted findings. */
  accept(findings: readonly Finding[]): ReadonlySet<Finding> {
    const comparison = this.#matcher.compare(findings);
    this.#comparison = comparison;
    for (const [entry, { counts, findings: matched }] of comparison.matches)
      if (exceeds(counts, entry))
        for (const it of matched) this.#advice.set(it, describeExcess(counts, entry));
    return this.#context.acceptsAll ? new Set(findings) : comparison.accepted;
  }

  /** Returns the findings that the baseline did not accept before this run. */
  listNew(): Finding[] {
    const { reported, accepted } = this.#comparison;
    return reported.filter((it) => !accepted.has(it));
  }

  /** Returns the matches that unselected files or git's history could disprove (see evidence.ts). */
  listTentativeMatches(): TentativeMatch[] {
    const { repositories } = this.#context.inputs;
    const selected = new Set(repositories.flatMap(({ selectedFiles }) => selectedFiles));
    const tentative: TentativeMatch[] = [];
    for (const [entry, match] of this.#comparison.matches)
      for (const finding of match.findings) {
        const isUnselectedError =
          isError(finding.diagnostic) && !selected.has(finding.diagnostic.file);
        if (match.hasMoved) tentative.push({ reason: 'moved', entry, finding });
        else if (isUnselectedError) tentative.push({ reason: 'shared', entry, finding });
      }
    return tentative;
  }

  /** Adds to a reported finding's hint why an entry that seems to fit does not accept it. */
  withReason(finding: Finding): Finding {
    const advice =
      this.#advice.get(finding) ?? this.#context.evidence?.historyAdvice.get(placeOf(finding));
    return advice === undefined ? finding : withAdvice(finding, advice);
  }

  /** Returns a warning if there are entries to prune. */
  describeOutdated(): string[] {
    const entries = this.#listEntries('moved', 'outdated');
    const [first] = entries;
    if (first === undefined) return [];
    const count = pluralize(entries.length, 'outdated entry', 'outdated entries');
    const example = `${first.code} for ${first.file ?? first.object ?? ''}`;
    const match = this.#findMatch(first);
    const move =
      match?.hasMoved === true
        ? `, which is now in ${match.findings[0]?.diagnostic.file ?? ''}`
        : '';
    return [
      `the baseline has ${count}, such as ${example}${move}; update it with --prune-baseline`,
    ];
  }

  /** Returns the change to the file that the run's options ask for. */
  planUpdate(): BaselineUpdate | undefined {
    const { writeBaseline = false, pruneBaseline = false } = this.#context.run.options;
    if (writeBaseline) return this.#planWrite();
    return pruneBaseline ? this.#planPrune() : undefined;
  }

  /** Returns the update that replaces all but the `unchecked` entries with the run's findings. */
  #planWrite(): BaselineUpdate {
    return {
      baseline: this.#baseline,
      removed: this.#listEntries('current', 'moved', 'exceeded', 'outdated'),
      added: this.#matcher.toEntries(this.#comparison.counted),
    };
  }

  /**
   * Returns the update that rewrites entries to fit the findings which they already accept. An
   * `exceeded` entry is kept as it is, because a higher count would accept a new mistake.
   */
  #planPrune(): BaselineUpdate {
    const removed = this.#listEntries('current', 'moved', 'outdated');
    const findings = removed.flatMap((it) => this.#findMatch(it)?.findings ?? []);
    return { baseline: this.#baseline, removed, added: this.#matcher.toEntries(findings) };
  }

  #listEntries(...states: EntryState[]): Entry[] {
    return [...this.#baseline.entries.values()].filter((it) => states.includes(this.#stateOf(it)));
  }

  #findMatch(entry: Entry): Match | undefined {
    return this.#comparison.matches.get(entry);
  }

  #stateOf(entry: Entry): EntryState {
    const match = this.#findMatch(entry);
    if (match !== undefined) {
      if (exceeds(match.counts, entry)) return 'exceeded';
      const hasFewerFindings = exceeds(entry, match.counts);
      if (!hasFewerFindings) return match.hasMoved ? 'moved' : 'current';
    }
    const { run, inputs, results } = this.#context;
    this.#scope ??= new CheckedScope(this.#baseline.directory, run, inputs, results);
    const isFixed = this.#scope.wouldFind(entry) && !this.#mayBeHiddenByNewError(entry);
    return isFixed ? 'outdated' : 'unchecked';
  }

  /**
   * Whether an entry's finding may come back once this run's new errors are fixed. Errors that
   * --write-baseline accepts are expected to stay, so they do not count.
   */
  #mayBeHiddenByNewError(entry: Entry): boolean {
    if (this.#context.acceptsAll || entry.file === undefined) return false;
    this.#newErrors ??= this.listNew().filter(({ diagnostic }) => isError(diagnostic));
    // A new error may hide a `server-warning`: the API server sends none for a rejected object.
    const isAboutSameKind = ({ diagnostic }: Finding): boolean =>
      diagnostic.object?.kind === kindOf(entry);
    if (entry.code === 'server-warning' && this.#newErrors.some(isAboutSameKind)) return true;
    // A file that is gone may have moved into a chart or a kustomization that cannot be rendered now.
    this.#hasStoppedCheck ??=
      this.#newErrors.some(stopsCheck) || this.#context.inputs.problems.missingPrograms.length > 0;
    return this.#hasStoppedCheck && isGone(resolve(this.#baseline.directory, entry.file));
  }
}

function describeExcess(found: Counts, entry: Entry): string {
  return found.count > entry.count
    ? `the baseline accepts ${entry.count} of these ${found.count} findings`
    : `the baseline accepts this in ${entry.builds ?? 1} of ${found.builds ?? 1} builds`;
}
