// Implements --all-templates for one chart. A template inside `{{ if .Values.ingress.enabled }}` is
// not checked unless some values enable it, so this file makes such values up:
//
// 1. It starts from values with which the chart is known to render, usually the defaults.
// 2. It adds the edits of generated-values.ts, such as `ingress.enabled=true`. If Helm then fails,
//    the edits are bisected, and those that work are kept.
// 3. It checks the objects that earlier renderings did not have.
// 4. It reports each mistake with a short `helm template --set …` command that reproduces it.
//
// The made-up values are only samples, and may be wrong for the chart. So a mistake is left out if
// a sample may have caused it. The others, such as an unknown field, are reported as warnings.
import { join } from 'node:path';
import { checkDocument } from '../../../client/diagnostics/check-file.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import type { FileResult } from '../../../client/diagnostics/file-result.ts';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { isError, isWithin } from '../../../client/diagnostics/problem.ts';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import type { SourceField } from '../../repository/files/source-files.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import {
  renderChart,
  type ChartInput,
  type ChartRendering,
} from '../../repository/helm/render-chart.ts';
import { dependenciesOf } from '../../repository/helm/chart-dependencies.ts';
import { TemplateFiles } from '../../repository/helm/template-files.ts';
import type { Capabilities } from '../../repository/model/chart.ts';
import type { Position } from '../../repository/model/rendering.ts';
import { hasFact, withFact } from '../findings/facts.ts';
import { resultOf, type Input } from '../input.ts';
import type { CaseValues } from './case-values.ts';
import type { ChartCase } from './chart-case.ts';
import type { ChartChecks, ChartChecksDeps } from './chart-checks.ts';
import { atTemplate, mistakeKeyOf } from './chart-diagnostics.ts';
import {
  listValueEdits,
  rounds,
  sampleText,
  toSetFlag,
  type ValueEdit,
} from './generated-values.ts';
import {
  explainHelmFailure,
  mayNeedOtherChart,
  missesBuiltInObject,
  unknownHelper,
  type Failure,
} from './helm-failure.ts';
import { listValuePaths, readTemplates, type TemplateText } from './template-text.ts';

/** A case (one chart with one set of values) that Helm has rendered without an error. */
export interface RenderedCase {
  readonly chartCase: ChartCase;
  readonly input: ChartInput;
  /** The documents that are checked already. */
  readonly documents: readonly SourceField[];
}

type Deps = ChartChecksDeps & { readonly checks: ChartChecks };
type Edits = readonly ValueEdit[];

/** An object that Helm has rendered with generated values. */
interface GeneratedObject {
  /** The input that checks the object, and finds the causes of its mistakes. */
  readonly input: Input;
  /** The path of the object's template. */
  readonly template: string;
  readonly edits: Edits;
}

const maxRenderingsPerRound = 20;
const reportedCodes = ['unknown-field', 'wrong-type', 'unknown-kind', 'not-an-object'];

/**
 * Whether a mistake is of a kind that samples do not cause. An invalid value counts only if the
 * check suggests a fix, such as `TCP` for `tcp`. No sample is that close to a valid value.
 */
const isReportable = ({ code, fixes }: Diagnostic): boolean =>
  reportedCodes.includes(code) || (code === 'invalid-value' && fixes !== undefined);

/** Whether the reported line has the faulty value as literal text, without any `{{`. */
const isAtLiteralLine = ({ excerpt = [] }: Diagnostic): boolean =>
  excerpt.some(({ mark, text }) => mark !== undefined && !text.includes('{{'));

/**
 * Whether a placed mistake may come from a value that is still missing, or from a sample. This is a
 * second filter after `isReportable`, because it needs the mistake's cause.
 */
const mayBeFalseAlarm = (placed: Diagnostic): boolean =>
  hasFact(placed, 'from-missing-value') ||
  (placed.code === 'invalid-value' && !isAtLiteralLine(placed));

/**
 * Whether Helm has failed because a template misspells a value, includes an unknown named template,
 * or reads a built-in object wrongly, as in `.Releas.Name`. No sample can cause that.
 */
const isWrongName = (failure: Failure, error: string, values: CaseValues): boolean =>
  failure.isMisspelled === true || missesBuiltInObject(error, values) || unknownHelper.test(error);

/** Adds the command that reproduces a finding. The fact makes the finding a warning. */
const asGenerated = (diagnostic: Diagnostic, command: string): Diagnostic =>
  withFact({ ...diagnostic, command }, 'from-generated-values');

export class AllTemplates {
  readonly #start: RenderedCase;
  readonly #capabilities: Capabilities;
  readonly #deps: Deps;
  readonly #templates: readonly TemplateText[];
  /** Caches the renderings by their flags. Its size is the number of renderings so far. */
  readonly #renderings = new Map<string, Promise<ChartRendering>>();
  /** The text of each object that has been checked, so that an unchanged one is skipped. */
  readonly #checkedTexts: Set<string>;

  constructor(start: RenderedCase, capabilities: Capabilities, deps: Deps) {
    this.#start = start;
    // All CRDs are claimed to exist, to enable the templates that test `.Capabilities` for one.
    this.#capabilities = { ...capabilities, hasCrd: () => true };
    this.#deps = deps;
    this.#templates = readTemplates(start.input.chart);
    this.#checkedTexts = new Set(start.documents.map(({ document }) => document.text));
    // Reports hide the values of Secrets wherever they occur. The word `sample` is exempted,
    // because a template may print it into a Secret.
    deps.context.secrets.addPublicWords([sampleText]);
  }

  async check(): Promise<void> {
    const { chartCase, input } = this.#start;
    const { values } = this.#deps.checks.cases.placementOf(chartCase);
    let kept: Edits = [];
    for (const round of rounds) {
      const edits = listValueEdits(round, input.chart, values, this.#templates);
      const maxRenderings = this.#renderings.size + maxRenderingsPerRound;
      kept = await this.#keepRenderable(kept, edits, maxRenderings);
      // Even without an edit, a chart that tests `.Capabilities` may print new objects. Unlike in
      // the first rendering, all CRDs now exist.
      const mayHaveNewOutput = kept.length > 0 || input.prepared.askedApis.names.length > 0;
      if (mayHaveNewOutput) this.#addObjects(await this.#render(kept), kept);
    }
  }

  #render(edits: Edits): Promise<ChartRendering> {
    const { input } = this.#start;
    const flags = [...(input.flags ?? []), ...edits.map((it) => toSetFlag(it).join('=')).sort()];
    const key = flags.join('\n');
    const context = { ...this.#deps.context, capabilities: this.#capabilities };
    const rendering =
      this.#renderings.get(key) ?? renderChart({ ...input, flags }, 'helm', context);
    this.#renderings.set(key, rendering);
    return rendering;
  }

  /**
   * Returns `kept` plus those `edits` with which the chart still renders. If Helm fails, the edits
   * are split in two, and each part is tried in turn.
   */
  async #keepRenderable(kept: Edits, edits: Edits, maxRenderings: number): Promise<Edits> {
    if (edits.length === 0 || this.#renderings.size >= maxRenderings) return kept;
    const all = [...kept, ...edits];
    const { error, isAborted = false } = await this.#render(all);
    if (error === undefined) return all;
    // Helm has timed out or crashed. Bisecting would repeat that, so all of `edits` are given up.
    if (isAborted) return kept;
    if (edits.length === 1) {
      await this.#addFailure(error, kept, edits);
      return kept;
    }
    // The edits that the failing template reads are split off, because the others usually all work.
    // If that does not divide the edits, they are halved.
    const isProperSubset = (subset: Edits): boolean =>
      subset.length > 0 && subset.length < edits.length;
    const suspects =
      this.#listRelevantSubsets(edits, this.#locate(error)).find(isProperSubset) ??
      edits.slice(Math.floor(edits.length / 2));
    const others = edits.filter((it) => !suspects.includes(it));
    const keptWithOthers = await this.#keepRenderable(kept, others, maxRenderings);
    return this.#keepRenderable(keptWithOthers, suspects, maxRenderings);
  }

  #locate(error: string): Position | undefined {
    return new TemplateFiles(this.#start.input.chart).locateError(error);
  }

  /**
   * Guesses which edits the template line `at` depends on. Returns three sets, the smallest first:
   * 1. The edits that are read near that line, or by the first `if`, which usually encloses it.
   * 2. Set 1, plus each edit to `true` that the template reads.
   * 3. All edits that the template reads.
   */
  #listRelevantSubsets(edits: Edits, at: Position | undefined): Edits[] {
    const { text = '', lines = [] } = this.#templates.find(({ file }) => file === at?.file) ?? {};
    const listEditsReadIn = (templateText: string): Edits => {
      const paths = listValuePaths(templateText);
      return edits.filter(({ path }) => paths.some((it) => isWithin(path, it)));
    };
    const line = at?.line ?? 0;
    const firstCondition = lines.find((it) => /\{\{-?\s*if\b/.test(it));
    const nearbyLines = lines.slice(Math.max(0, line - 3), line + 1);
    const nearby = listEditsReadIn([firstCondition, ...nearbyLines].join('\n'));
    const inTemplate = listEditsReadIn(text);
    const nearbyAndBooleans = inTemplate.filter((it) => it.value === true || nearby.includes(it));
    return [nearby, nearbyAndBooleans, inTemplate];
  }

  /**
   * Returns the case of a rendering with generated values. In it, a missing value causes neither an
   * error (`isPartial`) nor a warning that the chart was not checked (`isOptional`).
   */
  #caseOf({ run }: ChartRendering): ChartCase {
    return {
      run,
      name: this.#start.chartCase.name,
      isPartial: true,
      isOptional: true,
      knownValuesFiles: this.#start.chartCase.knownValuesFiles,
    };
  }

  /**
   * Reports a failure of Helm, unless the sample value may be its cause.
   * @param culprit The one edit that makes Helm fail when it is added to `kept`.
   */
  async #addFailure(error: string, kept: Edits, culprit: Edits): Promise<void> {
    const { checks, context, selected } = this.#deps;
    const all = [...kept, ...culprit];
    const chartCase = this.#caseOf(await this.#render(all));
    const { values } = checks.cases.placementOf(chartCase);
    const explanation = explainHelmFailure(
      error,
      chartCase.run,
      values,
      context.repository.kustomizations.sources,
    );
    // The chart is rendered without a dependency or without its parent, which may be the cause.
    if (this.#start.chartCase.lacksChart === true && mayNeedOtherChart(error, chartCase.run.chart))
      return;
    // Only invalid YAML (`bad-output`) and a wrong name are blamed on the template. Any other
    // failure may come from the sample, an old Helm or an invalid values file.
    const isTemplateAtFault =
      explanation.type === 'bad-output' ||
      (explanation.type === 'failed' && isWrongName(explanation, error, values));
    if (!isTemplateAtFault) return;

    const at = this.#locate(error);
    const guesses = this.#listRelevantSubsets(kept, at).map((it) => [...it, ...culprit]);
    // Errors are compared without their line numbers, which change with the other values.
    const withoutNumbers = (text = ''): string => text.replaceAll(/\d+/g, '');
    const command = await this.#findCommand(
      guesses,
      all,
      (it) => withoutNumbers(it.error) === withoutNumbers(error),
    );
    const file = at?.file ?? join(chartCase.run.chart, 'Chart.yaml');
    const line = explanation.type === 'failed' ? explanation.line : undefined;
    const failure = atTemplate(
      { file, severity: 'warning', code: 'build-failed', message: explanation.message },
      file,
      line,
      selected.nameOf,
    );
    // For invalid YAML, Helm's message names no line of the template. So the first mistake in the
    // template's output is reported instead.
    checks.addFinding(chartCase, failure, async (_, catalog) => {
      const found =
        explanation.type === 'bad-output'
          ? await checks.findUnreadable(chartCase, explanation.file, catalog)
          : undefined;
      return resultOf((found ?? [failure]).map((it) => asGenerated(it, command)));
    });
  }

  /**
   * Adds an input for each object of a rendering that has not been checked yet. `#placeMistakes`
   * later filters the mistakes of these inputs.
   */
  #addObjects(rendering: ChartRendering, edits: Edits): void {
    if (rendering.error !== undefined) return;
    const adapt = (input: Input, written: SourceField): Input | undefined => {
      const { text } = written.document;
      if (this.#checkedTexts.has(text)) return undefined;
      this.#checkedTexts.add(text);
      const object = { input, template: written.file, edits };
      return { ...input, place: (result, catalog) => this.#placeMistakes(object, result, catalog) };
    };
    this.#deps.checks.addDocuments(this.#caseOf(rendering), rendering.documents, adapt);
  }

  /**
   * Places an object's mistakes, and adds to each the command that reproduces it. A mistake is
   * dropped if it has been found before, or if it may be a false alarm.
   */
  async #placeMistakes(
    { input, template, edits }: GeneratedObject,
    result: FileResult,
    catalog: KindCatalog,
  ): Promise<FileResult> {
    const diagnostics: Diagnostic[] = [];
    for (const found of result.diagnostics.filter((it) => this.#recordIfNew(it))) {
      const placedResult = await input.place?.({ ...result, diagnostics: [found] }, catalog);
      const placed = placedResult?.diagnostics[0];
      if (placed === undefined || mayBeFalseAlarm(placed)) continue;
      const hasMistake = ({ file, document }: SourceField): boolean =>
        file === template &&
        checkDocument(input.name, document, catalog, { isListed: true }).diagnostics.some(
          (it) => mistakeKeyOf(it) === mistakeKeyOf(found),
        );
      // If the mistake is reported at a value, `through` has the line of the template.
      const line = placed.through?.line ?? placed.range?.line ?? 0;
      const guesses = this.#listRelevantSubsets(edits, { file: template, line });
      const command = await this.#findCommand(guesses, edits, (rendering) =>
        rendering.documents.some(hasMistake),
      );
      diagnostics.push(asGenerated(placed, command));
    }
    return { ...result, diagnostics };
  }

  /** Returns true for a reportable error that no rendering has shown before, and records it. */
  #recordIfNew(found: Diagnostic): boolean {
    const { foundMistakes } = this.#deps.checks;
    // A generated map has the keys `sample-a` and `sample-b`, which show one mistake twice.
    const key = mistakeKeyOf(found).replace(/sample-\w/, '');
    if (!isError(found) || !isReportable(found) || foundMistakes.has(key)) return false;
    foundMistakes.add(key);
    return true;
  }

  /**
   * Returns a short `helm template` command that reproduces a mistake. The command sets the first
   * of `guesses` that still shows the mistake, or else `all`.
   */
  async #findCommand(
    guesses: readonly Edits[],
    all: Edits,
    hasMistake: (rendering: ChartRendering) => boolean,
  ): Promise<string> {
    for (const edits of guesses)
      if (hasMistake(await this.#render(edits))) return this.#formatCommand(edits);
    return this.#formatCommand(all);
  }

  /**
   * The command leaves out the inline values of a HelmRelease or an Application, because they may
   * come from a Secret.
   */
  #formatCommand(edits: Edits): string {
    const { chart, values, prepared } = this.#start.input;
    const { names } = prepared.askedApis;
    // If `validate` has rendered a copy of the chart with the dependencies added, the user's
    // command must add them too.
    const lacksDependencies = prepared.path !== chart && dependenciesOf(chart).length > 0;
    const args = [
      portableNameOf(chart) || '.',
      ...(lacksDependencies ? ['--dependency-update'] : []),
      '--kube-version',
      this.#capabilities.kubeVersion ?? '',
      ...(names.length === 0 ? [] : ['--api-versions', names.join()]),
      ...values.flatMap(({ file }) =>
        file === undefined ? [] : ['--values', portableNameOf(file)],
      ),
      ...edits.flatMap(toSetFlag),
    ];
    return `helm template ${args.map(quoteArgument).join(' ')}`;
  }
}
