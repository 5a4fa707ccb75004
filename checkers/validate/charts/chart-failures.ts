// Reports a chart that could not be rendered with one set of values (a case). helm-failure.ts
// interprets Helm's error, and this file usually adds one of two results to the report:
//
// - An error, at the value or the template line that causes the failure.
// - An entry under "Not checked", if the failure need not be a mistake. For example,
//   `required "host is needed"` is meant to fail with the chart's defaults alone.
//
// A missing values file and a failed post-renderer are reported here too. Both are mistakes of the
// `owner`, which is the HelmRelease or the Application that deploys the case.
import { basename, join } from 'node:path';
import {
  stringOrEmpty,
  type Json,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import { Locator } from '../../../client/diagnostics/locator.ts';
import {
  findPaths,
  hasPlaceholder,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.ts';
import { explainSyntax } from '../../../client/diagnostics/syntax.ts';
import { isIgnoredByGit } from '../../repository/files/find-files.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import { NotRendered } from '../../repository/model/not-rendered.ts';
import type { HelmRun, RenderError } from '../../repository/model/rendering.ts';
import { isArchive } from '../../repository/model/project-format.ts';
import { resultOf } from '../input.ts';
import type { CaseValues } from './case-values.ts';
import { NeedsValues, type ChartCase } from './chart-case.ts';
import type { ChartChecks, ChartChecksDeps } from './chart-checks.ts';
import { atTemplate, atValue } from './chart-diagnostics.ts';
import { explainHelmFailure, mayNeedOtherChart, type Failure } from './helm-failure.ts';
import { textOf } from './template-text.ts';

/** Whether a real installation may have values that the case lacks, and that avoid the failure. */
function mayPassWithFurtherValues(failure: Failure, chartCase: ChartCase): boolean {
  const { lacksValue = false, hasWrongType = false } = failure;
  const { isPartial = false, lacksChart = false, hasUnknownValues = false } = chartCase;
  const mayGetFurtherValues = isPartial || lacksChart;
  // A default of the wrong type is excused only if the repository also installs the chart with
  // other values, which may override it.
  return mayGetFurtherValues && (lacksValue || (hasUnknownValues && hasWrongType));
}

/** If a template has failed for lack of a value, returns the values that its line reads. */
function listLackingPaths({ line, lacksValue = false }: Failure, values: CaseValues): FieldPath[] {
  return lacksValue && line ? values.listPathsIn(textOf(line), line.template) : [];
}

export class ChartFailures {
  readonly #deps: ChartChecksDeps;
  readonly #checks: ChartChecks;

  constructor(deps: ChartChecksDeps, checks: ChartChecks) {
    this.#deps = deps;
    this.#checks = checks;
  }

  /** Reports that Helm has failed for an entry of `helmCharts`. `text` is Helm's error. */
  addFailure({ run, text }: { run: HelmRun; text: string }, tree: Tree | undefined): void {
    this.addFailedCase(this.#checks.caseOfEntry(run, tree), { error: text });
  }

  /**
   * Reports that Helm has failed for a case.
   * @param isAborted Whether Helm has timed out or crashed, as in an endless loop. The error then
   *   names no cause, so the failure is never excused as a missing value.
   */
  addFailedCase(
    chartCase: ChartCase,
    { error, isAborted = false }: { error: string; isAborted?: boolean },
  ): void {
    const { run } = chartCase;
    const { nameOf } = this.#deps.selected;
    const { values } = this.#checks.cases.placementOf(chartCase);
    const explanation = explainHelmFailure(
      error,
      run,
      values,
      this.#deps.context.repository.kustomizations.sources,
    );
    switch (explanation.type) {
      case 'not-rendered':
        this.#checks.unchecked.reportUnchecked(run.chart, explanation.reason, chartCase);
        return;
      case 'bad-values': {
        const { file, document } = explanation.content;
        // Any value in the file may be a credential, so the excerpt shows none.
        const locator = Locator.forSecret(nameOf(file), document);
        for (const it of explainSyntax(document, locator).diagnostics)
          this.#checks.addFinding(chartCase, it);
        return;
      }
      case 'bad-output':
        this.#addBadOutput(chartCase, explanation);
        return;
      case 'failed':
        // Nothing is reported if the cause may be an absent dependency or parent chart. An absent
        // dependency has a warning of its own. A chart with a parent is also checked through it.
        if (chartCase.lacksChart === true && mayNeedOtherChart(error, run.chart)) return;
        if (!isAborted && mayPassWithFurtherValues(explanation, chartCase)) {
          this.#checks.unchecked.reportUnchecked(run.chart, new NeedsValues(), chartCase);
          return;
        }
        this.#addUnlessFromEmptyDefault(chartCase, this.#placeFailure(explanation, run), (owner) =>
          this.#checks.emptyDefaults.affectsValues(owner, listLackingPaths(explanation, values)),
        );
    }
  }

  /**
   * Reports a template whose output is not valid YAML. Helm gives no line in the template, so that
   * output is checked later, and its first mistake replaces Helm's message.
   */
  #addBadOutput(chartCase: ChartCase, { file, message }: { file: string; message: string }): void {
    const failure: Diagnostic = {
      file: this.#deps.selected.nameOf(file),
      severity: 'error',
      code: 'build-failed',
      message,
    };
    this.#checks.addFinding(chartCase, failure, async (result, catalog) => {
      // A template inside a `.tgz` archive has no line to point at, so Helm's message stays.
      if (isArchive(file)) return result;
      const found = await this.#checks.findUnreadable(chartCase, file, catalog);
      return found === undefined ? result : resultOf(found);
    });
  }

  /**
   * Reports an error, or lists the case as not checked if an empty default is the cause. Such a
   * default belongs to the chart that has rendered the case's owner. See empty-defaults.ts.
   */
  #addUnlessFromEmptyDefault(
    chartCase: ChartCase,
    failure: Diagnostic,
    isFromEmptyDefault: (owner: KubeObject) => Promise<boolean>,
  ): void {
    const { owner } = chartCase;
    this.#checks.addFinding(chartCase, failure, async (result) =>
      owner !== undefined && (await isFromEmptyDefault(owner))
        ? resultOf([this.#checks.unchecked.recordEmptyDefault(chartCase, failure)])
        : result,
    );
  }

  /** Uses the first of these places that is known: the value, the template's line, Chart.yaml. */
  #placeFailure({ message, line, at }: Failure, { chart }: HelmRun): Diagnostic {
    const { nameOf } = this.#deps.selected;
    const file = nameOf(join(chart, 'Chart.yaml'));
    const failure: Diagnostic = { file, severity: 'error', code: 'build-failed', message };
    const through = line && { file: nameOf(line.template.file), line: line.line };
    if (at !== undefined) return { ...atValue(failure, undefined, at, undefined, nameOf), through };
    return line === undefined ? failure : atTemplate(failure, line.template.file, line, nameOf);
  }

  addPostRenderFailure(chartCase: ChartCase, { message }: RenderError): void {
    const mistake = { code: 'build-failed', message } as const;
    this.#checks.addFinding(
      chartCase,
      this.#placeAtOwner(chartCase, ['spec', 'postRenderers'], mistake),
    );
  }

  /** Reports a values file that does not exist, at the field of the owner that names it. */
  addMissingValues(chartCase: ChartCase, file: string): void {
    const namesFile = (value: Json | undefined): boolean =>
      stringOrEmpty(value).endsWith(basename(file));
    const [path = ['spec']] = findPaths(chartCase.owner?.['spec'], ['spec'], namesFile);
    const message = `the values file ${this.#deps.selected.nameOf(file)} does not exist`;
    // The file may exist at deployment. A pipeline may create a file that Git ignores, or fill in a
    // name such as `values-${ENV}.yaml`.
    if (isIgnoredByGit(file) || hasPlaceholder(file))
      this.#checks.unchecked.reportUnchecked(
        chartCase.run.chart,
        new NotRendered(message),
        chartCase,
      );
    else
      this.#addUnlessFromEmptyDefault(
        chartCase,
        this.#placeAtOwner(chartCase, path, { code: 'missing-file', message }),
        (owner) => this.#checks.emptyDefaults.affectsField(owner, path),
      );
  }

  #placeAtOwner(
    { owner, run }: ChartCase,
    path: FieldPath,
    mistake: Pick<Problem, 'code' | 'message'>,
  ): Diagnostic {
    const { provenance, selected } = this.#deps;
    return owner === undefined
      ? { ...mistake, file: selected.nameOf(run.chart), severity: 'error' }
      : provenance.place(owner, path, mistake);
  }
}
