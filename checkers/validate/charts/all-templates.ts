// Implements --all-templates for one chart: it renders the chart with generated values that enable
// more templates, and checks the new output. The values are only samples, so it reports only
// mistakes that no value can cause, such as an unknown field.
import { join } from 'node:path';
import { checkDocument } from '../../../client/diagnostics/check-file.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { isError, isWithin } from '../../../client/diagnostics/problem.js';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.js';
import type { SourceField } from '../../repository/files/source-files.js';
import { portableNameOf } from '../../repository/files/working-directory.js';
import {
  renderChart,
  type ChartInput,
  type ChartRendering,
} from '../../repository/helm/render-chart.js';
import { dependenciesOf } from '../../repository/helm/chart-dependencies.js';
import { TemplateFiles } from '../../repository/helm/template-files.js';
import type { Capabilities } from '../../repository/model/chart.js';
import type { Position } from '../../repository/model/rendering.js';
import { hasFact, withFact } from '../findings/facts.js';
import { resultOf, type Input } from '../input.js';
import type { ChartCase } from './chart-case.js';
import type { ChartChecks, ChartChecksDeps } from './chart-checks.js';
import { atTemplate, mistakeKeyOf } from './chart-diagnostics.js';
import {
  listValueEdits,
  rounds,
  sampleText,
  toSetFlag,
  type ValueEdit,
} from './generated-values.js';
import {
  explainHelmFailure,
  mayNeedOtherChart,
  missesBuiltInObject,
  unknownHelper,
} from './helm-failure.js';
import { listValuePaths, readTemplates, type TemplateText } from './template-text.js';

/** A case that Helm has rendered. */
export interface RenderedCase {
  readonly chartCase: ChartCase;
  readonly input: ChartInput;
  /** The documents that are checked already. */
  readonly documents: readonly SourceField[];
}

type Deps = ChartChecksDeps & { readonly checks: ChartChecks };
type Edits = readonly ValueEdit[];

const maxRenderingsPerRound = 20;
const reportedCodes = ['unknown-field', 'wrong-type', 'unknown-kind', 'not-an-object'];

/**
 * Whether no sample can have caused a mistake. An invalid value counts if it has a fix, like `tcp`.
 */
const isReportable = ({ code, fixes }: Diagnostic): boolean =>
  reportedCodes.includes(code) || (code === 'invalid-value' && fixes !== undefined);

/** Whether the chart itself has the faulty value, in its values or as the literal text of a template. */
const isWrittenOut = ({ excerpt = [] }: Diagnostic): boolean =>
  excerpt.some(({ mark, text }) => mark !== undefined && !text.includes('{{'));

const mayComeFromSample = (placed: Diagnostic): boolean =>
  hasFact(placed, 'from-missing-value') ||
  (placed.code === 'invalid-value' && !isWrittenOut(placed));

const asGenerated = (diagnostic: Diagnostic, command: string): Diagnostic =>
  withFact({ ...diagnostic, command }, 'from-generated-values');

export class AllTemplates {
  readonly #start: RenderedCase;
  readonly #capabilities: Capabilities;
  readonly #deps: Deps;
  readonly #templates: readonly TemplateText[];
  readonly #renderings = new Map<string, Promise<ChartRendering>>();
  readonly #checkedTexts: Set<string>;

  constructor(start: RenderedCase, capabilities: Capabilities, deps: Deps) {
    this.#start = start;
    // All CRDs are claimed to exist, because a template such as a ServiceMonitor tests
    // `.Capabilities`.
    this.#capabilities = { ...capabilities, hasCrd: () => true };
    this.#deps = deps;
    this.#templates = readTemplates(start.input.chart);
    this.#checkedTexts = new Set(start.documents.map(({ document }) => document.text));
    deps.context.secrets.addPublicWords([sampleText]);
  }

  async check(): Promise<void> {
    const { chartCase, input } = this.#start;
    const { values } = this.#deps.checks.cases.placementOf(chartCase);
    let kept: Edits = [];
    for (const round of rounds) {
      const edits = listValueEdits(round, input.chart, values, this.#templates);
      kept = await this.#keepRenderable(kept, edits, this.#renderings.size + maxRenderingsPerRound);
      if (kept.length + input.prepared.askedApis.names.length > 0)
        this.#addObjects(await this.#render(kept), kept);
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
    if (isAborted) return kept;
    if (edits.length === 1) {
      await this.#addFailure(error, kept, edits);
      return kept;
    }
    // The split separates the edits that the failing template reads, because the others usually all
    // work.
    const suspects =
      this.#listNarrowings(edits, this.#locate(error)).find(
        (it) => it.length > 0 && it.length < edits.length,
      ) ?? edits.slice(edits.length >> 1);
    const others = edits.filter((it) => !suspects.includes(it));
    return this.#keepRenderable(
      await this.#keepRenderable(kept, others, maxRenderings),
      suspects,
      maxRenderings,
    );
  }

  #locate(error: string): Position | undefined {
    return new TemplateFiles(this.#start.input.chart).locateError(error);
  }

  /** Returns the edits that a place in a template is likely to depend on, the smallest set first. */
  #listNarrowings(edits: Edits, at: Position | undefined): Edits[] {
    const { text = '', lines = [] } = this.#templates.find(({ file }) => file === at?.file) ?? {};
    const readIn = (part: string): Edits => {
      const paths = listValuePaths(part);
      return edits.filter(({ path }) => paths.some((it) => isWithin(path, it)));
    };
    // The first `if` usually enables the whole template, and the lines nearby enable this line.
    const line = at?.line ?? 0;
    const near = [
      lines.find((it) => /\{\{-?\s*if\b/.test(it)),
      ...lines.slice(Math.max(0, line - 3), line + 1),
    ];
    const nearEdits = readIn(near.join('\n'));
    const withSwitches = readIn(text).filter((it) => it.value === true || nearEdits.includes(it));
    return [nearEdits, withSwitches, readIn(text)];
  }

  #caseOf({ run }: ChartRendering): ChartCase {
    return {
      run,
      name: this.#start.chartCase.name,
      isRequested: false,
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
    if (this.#start.chartCase.lacksChart === true && mayNeedOtherChart(error, chartCase.run.chart))
      return;
    const isCertain = missesBuiltInObject(error, values) || unknownHelper.test(error);
    if (
      explanation.type !== 'bad-output' &&
      !(explanation.type === 'failed' && (isCertain || explanation.isMisspelled === true))
    )
      return;
    const at = this.#locate(error);
    const guesses = this.#listNarrowings(kept, at).map((it) => [...it, ...culprit]);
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
    checks.addFinding(chartCase, failure, async (_, catalog) => {
      const found =
        explanation.type === 'bad-output'
          ? await checks.findUnreadable(chartCase, explanation.file, catalog)
          : undefined;
      return resultOf((found ?? [failure]).map((it) => asGenerated(it, command)));
    });
  }

  #addObjects(rendering: ChartRendering, edits: Edits): void {
    if (rendering.error !== undefined) return;
    this.#deps.checks.addDocuments(
      this.#caseOf(rendering),
      rendering.documents,
      (input, written) => {
        const { text } = written.document;
        if (this.#checkedTexts.has(text)) return undefined;
        this.#checkedTexts.add(text);
        const place: Input['place'] = async (result, catalog) => {
          const diagnostics: Diagnostic[] = [];
          for (const found of result.diagnostics.filter((it) => this.#claim(it))) {
            const [placed] =
              (await input.place?.({ ...result, diagnostics: [found] }, catalog))?.diagnostics ??
              [];
            if (placed === undefined || mayComeFromSample(placed)) continue;
            const hasMistake = ({ file, document }: SourceField): boolean =>
              file === written.file &&
              checkDocument(input.name, document, catalog, { isListed: true }).diagnostics.some(
                (it) => mistakeKeyOf(it) === mistakeKeyOf(found),
              );
            const line = placed.through?.line ?? placed.range?.line ?? 0;
            const guesses = this.#listNarrowings(edits, { file: written.file, line });
            const command = await this.#findCommand(guesses, edits, (it) =>
              it.documents.some(hasMistake),
            );
            diagnostics.push(asGenerated(placed, command));
          }
          return { ...result, diagnostics };
        };
        return { ...input, place };
      },
    );
  }

  /** Whether a mistake is to be reported. It is also recorded, so that it is reported only once. */
  #claim(found: Diagnostic): boolean {
    const { foundMistakes } = this.#deps.checks;
    // A generated map has the keys `sample-a` and `sample-b`, which show one mistake twice.
    const key = mistakeKeyOf(found).replace(/sample-\w/, '');
    if (!isError(found) || !isReportable(found) || foundMistakes.has(key)) return false;
    foundMistakes.add(key);
    return true;
  }

  /**
   * Returns a short `helm template` command that reproduces a mistake. It has the first of
   * `guesses` that still shows the mistake, or else all edits.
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

  /** The inline values of a delivery are left out, because they may come from a Secret. */
  #formatCommand(edits: Edits): string {
    const { chart, values, prepared } = this.#start.input;
    const { names } = prepared.askedApis;
    // The run has rendered a copy with the dependencies added, so the user's command must add them
    // too.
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
