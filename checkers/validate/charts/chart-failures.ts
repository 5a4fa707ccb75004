// Turns a failure of Helm into an error at its cause, or into a chart that was not checked.
import { basename, join } from 'node:path';
import {
  stringOrEmpty,
  type Json,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { Locator } from '../../../client/diagnostics/locator.js';
import {
  findPaths,
  hasPlaceholder,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.js';
import { explainSyntax } from '../../../client/diagnostics/syntax.js';
import { isIgnoredByGit } from '../../repository/files/find-files.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import { NotRendered } from '../../repository/model/not-rendered.js';
import type { HelmRun, RenderError } from '../../repository/model/rendering.js';
import { isArchive } from '../../repository/model/project-format.js';
import { resultOf, type Input } from '../input.js';
import { NeedsValues, type ChartCase } from './chart-case.js';
import type { ChartChecks, ChartChecksDeps } from './chart-checks.js';
import { atTemplate, atValue } from './chart-diagnostics.js';
import { explainHelmFailure, mayNeedOtherChart } from './helm-failure.js';
import { textOf } from './template-text.js';

type FailedRendering = Extract<ReturnType<typeof explainHelmFailure>, { type: 'failed' }>;

/** Whether a case has only some of an installation's values, and the others could prevent its failure. */
function mayPassWithFurtherValues(failure: FailedRendering, chartCase: ChartCase): boolean {
  const { lacksValue = false, hasWrongType = false } = failure;
  const { isPartial = false, lacksChart = false, hasUnknownValues = false } = chartCase;
  return (isPartial || lacksChart) && (lacksValue || (hasUnknownValues && hasWrongType));
}

export class ChartFailures {
  readonly #deps: ChartChecksDeps;
  readonly #checks: ChartChecks;

  constructor(deps: ChartChecksDeps, checks: ChartChecks) {
    this.#deps = deps;
    this.#checks = checks;
  }

  /** Adds the failure of an entry of `helmCharts`. */
  addFailure({ run, text }: { run: HelmRun; text: string }, tree: Tree | undefined): void {
    this.addFailedCase(this.#checks.caseOfEntry(run, tree), { error: text });
  }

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
    const add = (diagnostic: Diagnostic, place?: Input['place']): void => {
      this.#checks.addFinding(chartCase, diagnostic, place);
    };
    switch (explanation.type) {
      case 'not-rendered':
        this.#checks.addNotRendered(run.chart, explanation.reason, chartCase);
        return;
      case 'bad-values': {
        const { file, document } = explanation.content;
        const locator = Locator.forSecret(nameOf(file), document);
        for (const it of explainSyntax(document, locator).diagnostics) add(it);
        return;
      }
      case 'bad-output': {
        const { file, message } = explanation;
        const failure: Diagnostic = {
          file: nameOf(file),
          severity: 'error',
          code: 'build-failed',
          message,
        };
        // Helm gives no line in the template, so the template's output is checked to find one.
        add(failure, async (result, catalog) => {
          const found = isArchive(file)
            ? undefined
            : await this.#checks.findUnreadable(chartCase, file, catalog);
          return found === undefined ? result : resultOf(found);
        });
        return;
      }
      case 'failed':
        // A missing dependency is reported separately, and a subchart is also checked with its parent.
        if (chartCase.lacksChart === true && mayNeedOtherChart(error, run.chart)) return;
        if (!isAborted && mayPassWithFurtherValues(explanation, chartCase))
          this.#checks.addNotRendered(run.chart, new NeedsValues(), chartCase);
        else
          this.#addUnlessIncomplete(chartCase, this.#placeFailure(explanation, run), (owner) => {
            const { line, lacksValue = false } = explanation;
            const paths = lacksValue && line ? values.listPathsIn(textOf(line), line.template) : [];
            return this.#checks.emptyDefaults.affectsValues(owner, paths);
          });
    }
  }

  /** @param isIncomplete Finds out whether an empty default of the owner's own chart causes the failure. */
  #addUnlessIncomplete(
    chartCase: ChartCase,
    failure: Diagnostic,
    isIncomplete: (owner: KubeObject) => Promise<boolean>,
  ): void {
    const { owner } = chartCase;
    this.#checks.addFinding(chartCase, failure, async (result) =>
      owner !== undefined && (await isIncomplete(owner))
        ? resultOf([this.#checks.recordIncompleteOwner(chartCase, failure)])
        : result,
    );
  }

  /**
   * Places a failure at its value if that is known, or else at the template's line or at
   * Chart.yaml.
   */
  #placeFailure({ message, line, at }: FailedRendering, { chart }: HelmRun): Diagnostic {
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
      this.#atOwner(chartCase, ['spec', 'postRenderers'], mistake),
    );
  }

  addMissingValues(chartCase: ChartCase, file: string): void {
    const namesFile = (value: Json | undefined): boolean =>
      stringOrEmpty(value).endsWith(basename(file));
    const [path = ['spec']] = findPaths(chartCase.owner?.['spec'], ['spec'], namesFile);
    const message = `the values file ${this.#deps.selected.nameOf(file)} does not exist`;
    if (isIgnoredByGit(file) || hasPlaceholder(file))
      this.#checks.addNotRendered(chartCase.run.chart, new NotRendered(message), chartCase);
    else
      this.#addUnlessIncomplete(
        chartCase,
        this.#atOwner(chartCase, path, { code: 'missing-file', message }),
        (owner) => this.#checks.emptyDefaults.affectsField(owner, path),
      );
  }

  #atOwner(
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
