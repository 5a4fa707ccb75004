// Tells the user about a chart that could not be checked, or only in part, as when it needs values
// or lacks a dependency. The report lists it under "Not checked":
//
// - A local chart is listed by its path. Its Chart.yaml also gets a warning, such as
//   `the chart web was not checked, because it needs values`.
// - A downloaded chart is listed by the name of its case, such as the HelmRelease that installs it.
import { dirname, join, relative } from 'node:path';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import type { CompleteChart } from '../../repository/model/chart.ts';
import { LacksDependency, NotPublished, NotRendered } from '../../repository/model/not-rendered.ts';
import type { DeployedResults } from '../deployed/deployed-results.ts';
import type { Provenance } from '../deployed/provenance.ts';
import type { SelectedFiles } from '../deployed/selected-files.ts';
import { withFact } from '../findings/facts.ts';
import { findingInput } from '../input.ts';
import { placeAtLine } from '../kustomize/placement.ts';
import { findRefusedDependencies } from './case-warnings.ts';
import { NeedsValues, type ChartCase } from './chart-case.ts';
import { declaringFileOf } from './pulled-chart.ts';

interface UncheckedChartsDeps {
  readonly selected: SelectedFiles;
  readonly provenance: Provenance;
  readonly results: DeployedResults;
}

/** The fields of a case that are available before Helm runs. */
type ChartRequest = Partial<Omit<ChartCase, 'run'>>;

export class UncheckedCharts {
  readonly #deps: UncheckedChartsDeps;

  constructor(deps: UncheckedChartsDeps) {
    this.#deps = deps;
  }

  /**
   * Lists a chart as not fully checked if a dependency is `missing`. Also warns about each
   * dependency that `helm dependency build` would refuse, as when Chart.lock is out of date.
   */
  checkDependencies(
    chart: string,
    { outdated }: CompleteChart,
    missing: LacksDependency | undefined,
    request: ChartRequest,
  ): void {
    if (missing !== undefined) this.reportUnchecked(chart, missing, request);
    for (const warning of findRefusedDependencies(outdated, this.#deps.selected.nameOf))
      this.#deps.results.addInput(findingInput(warning, undefined), [chart]);
  }

  /**
   * Lists a chart as not checked, and adds the warning. The exception is a dependency or version
   * that its chart repository lacks, which is an error at its entry in Chart.yaml
   * (`reason.position`).
   */
  reportUnchecked(chart: string, reason: NotRendered, request: ChartRequest = {}): void {
    if (reason instanceof NotPublished && reason.position !== undefined) {
      const error = placeAtLine(reason.message, reason.position, this.#deps.selected.nameOf);
      this.#deps.results.addInput(findingInput(error, undefined), [chart]);
      return;
    }
    // The warning is added with an empty list of paths, so that the chart does not count as
    // checked. If the user names a directory with only this chart, the run must still fail with
    // "nothing was checked".
    for (const warning of this.recordUnchecked(chart, reason, request))
      this.#deps.results.addInput(findingInput(warning, dirname(warning.file)), []);
  }

  /**
   * Lists a case as not checked, and returns `error` with a fact that hides it. In an app of apps, a
   * parent chart renders the Application that installs the case's chart. If the parent's defaults
   * leave a value empty for the user to set, an error in the case is expected.
   */
  recordEmptyDefault(chartCase: ChartCase, error: Diagnostic): Diagnostic {
    const reason = new NotRendered('it needs a value that is empty in the chart that renders it');
    this.#deps.results.addNotRendered(
      'delivery',
      chartCase.name ?? '',
      declaringFileOf(chartCase, this.#deps),
      reason,
    );
    return withFact(error, 'from-missing-value');
  }

  /** Lists a chart as not checked, and returns the warning, if any, for the caller to report. */
  recordUnchecked(chart: string, reason: NotRendered, request: ChartRequest): Diagnostic[] {
    if (request.isPulled === true) {
      const file = declaringFileOf(request, this.#deps);
      this.#deps.results.addNotRendered('delivery', request.name ?? '', file, reason);
      return [];
    }
    const needsValues = reason instanceof NeedsValues;
    // A case that needs values is not listed if other cases check the chart.
    if (needsValues && request.isOptional === true) return [];
    const suffix = needsValues && request.name !== undefined ? ` with ${request.name}` : '';
    const name = (portableNameOf(chart) || '.') + suffix;
    const extent = reason instanceof LacksDependency ? 'not fully' : 'not';
    const file = join(chart, 'Chart.yaml');
    this.#deps.results.addNotRendered('chart', name, file, reason);
    // A missing program is an error of the whole run.
    if (reason.missingProgram !== undefined) return [];
    // A named case of a local chart is usually a values file, whose path is `request.name`.
    const hint =
      request.name === undefined
        ? 'add ci/test-values.yaml, or use --each-values'
        : `--each-values ${relative(chart, request.name)} shows what is missing`;
    const warning: Diagnostic = {
      file: this.#deps.selected.nameOf(file),
      range: { line: 1, column: 1, endColumn: 2 },
      severity: 'warning',
      code: 'not-built',
      message: `the chart ${name} was ${extent} checked, because ${reason.message}`,
      hint: needsValues ? hint : undefined,
    };
    return [warning];
  }
}
