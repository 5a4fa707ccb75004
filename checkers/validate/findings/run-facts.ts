// Answers the questions of filters.ts that depend on the options or on the run's other files. For
// example: does --exclude match the finding's file, and does a cluster deploy that file? `RunFacts`
// is unrelated to the type `Fact` of facts.ts, which is a tag on one finding.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import { isError } from '../../../client/diagnostics/problem.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { listAliases } from '../../ignore-pattern.ts';
import type { BaselineRun } from '../baseline/baseline-run.ts';
import type { Inputs } from '../collect-inputs.ts';
import type { IgnoreContext, IgnorePattern } from '../ignore.ts';
import type { Results } from '../input.ts';
import type { Run } from '../prepare-run.ts';
import { realPathOf } from '../survey.ts';
import type { Diagnostic, ValidateOptions } from '../types.ts';
import { asInTemplate, type Finding } from './finding.ts';
import { isBrokenByTemplate } from './placeholders.ts';

export class RunFacts {
  readonly options: ValidateOptions;
  readonly #run: Run;
  readonly #inputs: Inputs;
  readonly #results: Results;
  readonly #selectedNames: ReadonlySet<string>;
  readonly #ignoreContext: IgnoreContext;
  readonly #baseline: BaselineRun | undefined;
  /** A cache for `isInBaseline`: for each list of findings, those that the baseline accepts. */
  readonly #accepted = new Map<readonly Finding[], ReadonlySet<Finding>>();
  readonly #filesWithSyntaxErrors: ReadonlySet<string>;
  /** The results of `listTemplatedDocuments`, by file. */
  readonly #templatedDocuments = new Map<string, readonly ParsedDocument[]>();

  constructor(run: Run, inputs: Inputs, results: Results, baseline: BaselineRun | undefined) {
    this.#baseline = baseline;
    this.options = run.options;
    this.#run = run;
    this.#inputs = inputs;
    this.#results = results;
    this.#selectedNames = new Set(inputs.selectedNames);
    const diagnostics = [...results.values()].flatMap((it) => it.diagnostics);
    this.#filesWithSyntaxErrors = new Set(
      diagnostics.filter(({ code }) => code === 'syntax').map(({ file }) => file),
    );
    this.#ignoreContext = createIgnoreContext(run);
  }

  /**
   * Whether the finding's file is at or below a named path, or is included by a kustomization at or
   * below one.
   */
  isSelected(finding: Finding): boolean {
    return matchesHereOrInTemplate(finding, ({ diagnostic }) =>
      this.#selectedNames.has(diagnostic.file),
    );
  }

  isExcluded(finding: Finding): boolean {
    return matchesHereOrInTemplate(finding, ({ diagnostic }) =>
      this.#inputs.isExcluded(diagnostic.file),
    );
  }

  /** Whether a built object has an error that it does not have in its own file. */
  isErrorOfOverlay({ diagnostic, input: { checkOrigin } }: Finding): boolean {
    if (!isError(diagnostic) || checkOrigin === undefined) return false;
    const withoutPatches = checkOrigin(this.#run.catalog, {});
    return !withoutPatches.diagnostics.some(
      ({ code, range }) => code === diagnostic.code && range?.line === diagnostic.range?.line,
    );
  }

  /** Whether the finding is an error that an overlay could fix by adding something. */
  isMissingPart({ diagnostic, input }: Finding): boolean {
    const { code, object, range } = diagnostic;
    if (!isError(diagnostic)) return false;
    if (code !== 'cel-rule')
      return ['missing-field', 'missing-file', 'build-failed'].includes(code);
    // A CEL rule often requires one of two fields, as in `has(self.chart) || has(self.chartRef)`.
    // Its failure counts as a missing part if the object also lacks a required field at the same
    // line.
    return (this.#results.get(input)?.diagnostics ?? []).some(
      (it) =>
        it.code === 'missing-field' &&
        it.object?.name === object?.name &&
        it.range?.line === range?.line,
    );
  }

  /** Whether the repository's clusters are known, and none of them deploys the finding's input. */
  isUndeployed({ input: { deployedAs = [] } }: Finding): boolean {
    const isUndeployed = (path: string): boolean =>
      this.#inputs.deployed.some(({ coverage }) => coverage.isUndeployed(path));
    return deployedAs.length > 0 && deployedAs.every(isUndeployed);
  }

  /** Whether the setting `preprocessed` says that another tool fills in the file. */
  isPreprocessed(file: string): boolean {
    // A pattern of the flag may be relative to the working directory or to any searched directory.
    const { matchesPreprocessed, searchedDirectories = [] } = this.#run;
    return ['.', ...searchedDirectories].some((it) => matchesPreprocessed(file, it));
  }

  /**
   * Returns the YAML documents of a file that do not parse because of syntax such as `{{ if .A }}`.
   * For a chart's template, it returns none: the run checks Helm's output, in which a syntax error
   * is a real mistake.
   */
  listTemplatedDocuments(file: string): readonly ParsedDocument[] {
    // Only a file with a `syntax` finding counts. A build also reads files that need not be YAML at
    // all, such as those of a `configMapGenerator`.
    if (!this.#filesWithSyntaxErrors.has(file)) return [];
    const { roles, sources } = this.#inputs.host;
    return getOrCompute(this.#templatedDocuments, file, () => {
      if (roles.of(file) === 'chart-template') return [];
      return sources
        .documentsOf(realPathOf(file))
        .map((it) => it.document)
        .filter(isBrokenByTemplate);
    });
  }

  /** Whether the finding is in a document that template syntax makes unparsable. */
  isInTemplatedDocument({ diagnostic: { file, range } }: Finding): boolean {
    const line = range?.line ?? 0;
    return this.listTemplatedDocuments(file).some(
      ({ firstLine, text }) =>
        line >= firstLine && line <= firstLine + text.trimEnd().split('\n').length,
    );
  }

  /**
   * @param open All findings that reach the baseline. An entry accepts only a certain number of
   *   findings, so they are all matched together, at the first call.
   */
  isInBaseline(finding: Finding, open: readonly Finding[]): boolean {
    const baseline = this.#baseline;
    if (baseline === undefined) return false;
    return getOrCompute(this.#accepted, open, () => baseline.accept(open)).has(finding);
  }

  isIgnored(finding: Finding): boolean {
    const { diagnostic, input } = finding;
    const patterns = this.#run.settings.ignore;
    if (patterns.length === 0) return false;
    const isMatched = (it: Diagnostic): boolean =>
      patterns.some((pattern) =>
        pattern.matches({ ...finding, diagnostic: it }, this.#ignoreContext),
      );
    if (matchesHereOrInTemplate(finding, (it) => isMatched(it.diagnostic))) return true;
    // A pattern has an object's built name, such as `prod-web`. While an editor postpones the
    // build, the finding has the written name `web`, so the estimated built names are tried too.
    // Each built name must match, because an unmatched overlay would still report the finding.
    const names = (diagnostic.object && input.listBuiltNames?.(diagnostic.object)) ?? [];
    return names.length > 0 && names.every((object) => isMatched({ ...diagnostic, object }));
  }

  /** Returns the patterns of --ignore that match none of the ignored findings. */
  listUnusedPatterns(ignored: readonly Finding[]): IgnorePattern[] {
    return this.#run.settings.ignore.filter(
      (pattern) =>
        !ignored.some((finding) =>
          matchesHereOrInTemplate(finding, (it) => pattern.matches(it, this.#ignoreContext)),
        ),
    );
  }
}

/**
 * Tests a finding at its own file, and at the template that `asInTemplate` finds. The user may thus
 * name either `values.yaml` or the template.
 */
function matchesHereOrInTemplate(
  finding: Finding,
  matches: (finding: Finding) => boolean,
): boolean {
  const inTemplate = asInTemplate(finding);
  return matches(finding) || (inTemplate !== finding && matches(inTemplate));
}

function createIgnoreContext({ catalog, directories }: Run): IgnoreContext {
  const aliasesOf = (kind: string): string[] => listAliases(kind, catalog.resources);
  const listKindNames = (): string[] => {
    // Only built-in kinds count, so that a pattern means the same whichever CRDs a run has loaded.
    const builtIn = catalog.resources.filter(({ isCustom }) => isCustom !== true);
    const kinds = new Set(builtIn.map(({ kind }) => kind));
    return [...kinds].flatMap((it) => [it.toLowerCase(), ...listAliases(it, builtIn)]);
  };
  let kindNames: ReadonlySet<string> | undefined;
  return {
    directory: directories.ignore ?? '.',
    aliasesOf,
    isKind: (word) => (kindNames ??= new Set(listKindNames())).has(word.toLowerCase()),
  };
}
