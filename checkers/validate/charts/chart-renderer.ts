// Decides with which values each Helm chart is rendered, and runs the user's `helm template`. One
// chart with one set of values is a case. The cases come from two sources:
//
// - A HelmRelease or an Application (a delivery) gives a chart its values. See `renderFluxRelease`
//   and `renderArgoRelease`.
// - A chart in the repository has its own cases: its defaults, and values files such as
//   `ci/ha-values.yaml` and `values-prod.yaml`. See `renderLocalCharts`, which runs last.
//
// The output goes to chart-checks.ts, and a failure to chart-failures.ts. If the user has named
// only some files, a case is checked only if one of these selected files affects the case.
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { append } from '../../../runtime/collections/collections.ts';
import { compareAscending } from '../../../runtime/collections/compare.ts';
import { inParallel } from '../../../runtime/concurrency/in-parallel.ts';
import { describeObject } from '../../report.ts';
import { isPartOfSync } from '../../repository/argo/argo-sync.ts';
import { readText } from '../../repository/files/source-files.ts';
import { postRender } from '../../repository/flux/post-render.ts';
import { listWithDependencies, readYamlOrEmpty } from '../../repository/helm/chart-dependencies.ts';
import { readValuesCopies } from '../../repository/helm/chart-files.ts';
import type { TemplateOutput } from '../../repository/helm/helm-output.ts';
import { requireHelm } from '../../repository/helm/helm-template.ts';
import { renderChart, type ChartInput, type Deployer } from '../../repository/helm/render-chart.ts';
import { prepareChart } from '../../repository/helm/prepare-release.ts';
import type { Capabilities, PreparedChart } from '../../repository/model/chart.ts';
import type { FluxRelease, Release, RenderContext } from '../../repository/model/delivery.ts';
import { NotRendered } from '../../repository/model/not-rendered.ts';
import type { RenderedManifest, Rendering } from '../../repository/model/rendering.ts';
import { isInside } from '../../repository/files/root.ts';
import { maxParallelRenderers } from '../../repository/programs/run-renderer.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import type { DeployedResults } from '../deployed/deployed-results.ts';
import type { Provenance } from '../deployed/provenance.ts';
import type { SelectedFiles } from '../deployed/selected-files.ts';
import type { Survey } from '../host.ts';
import type { Run } from '../prepare-run.ts';
import { realPathOf } from '../survey.ts';
import { AllTemplates, type RenderedCase } from './all-templates.ts';
import { findRepeatedObjects, findUnknownHooks } from './case-warnings.ts';
import type { ChartCase } from './chart-case.ts';
import type { ChartChecks } from './chart-checks.ts';
import type { ChartFailures } from './chart-failures.ts';
import { findCapabilities } from './cluster-apis.ts';
import { findMissingDependency } from './missing-values.ts';
import { findUnreadValues } from './unread-values.ts';
import { findValuesFiles, type ValuesFiles } from './values-files.ts';

export interface ChartRendererDeps {
  readonly context: RenderContext;
  readonly survey: Survey;
  readonly run: Run;
  readonly selected: SelectedFiles;
  readonly provenance: Provenance;
  readonly results: DeployedResults;
  readonly checks: ChartChecks;
  readonly failures: ChartFailures;
}

/**
 * Of the Helm flags that a release's settings stand for, only these affect the rendering. The
 * others concern the cluster, and an older Helm lacks some of them.
 */
const renderingFlags = ['--no-hooks', '--skip-schema-validation'];

type Output = Pick<TemplateOutput, 'manifests' | 'directoryCrds' | 'documents'>;
const noOutput: Output = { manifests: [], directoryCrds: [], documents: [] };

interface CaseResult {
  /**
   * The case, if its output must be checked. It is absent if Helm has failed, or if no selected
   * file affects the case.
   */
  readonly chartCase?: ChartCase;
  readonly output: Output;
}

/** A case that a chart has by itself, without a delivery. */
interface OwnCase {
  /** A `complete` file must have all required values, and a `partial` one may lack some. */
  readonly type: 'defaults' | 'complete' | 'partial';
  /** The values file. The defaults have none. */
  readonly file?: string;
}

/** The data that all own cases of one chart share. */
interface OwnCasesContext {
  readonly chart: string;
  readonly prepared: PreparedChart;
  readonly valuesFiles: ValuesFiles;
  readonly hasUnknownValues: boolean;
  /** Whether another chart of the repository has this one as a dependency. */
  readonly isDependency: boolean;
  /** Whether more than one of the chart's own cases is rendered. */
  readonly hasSeveralCases: boolean;
}

/** Returns the input for one of a chart's own cases, with the defaults of `helm template`. */
const inputOf = (chart: string, prepared: PreparedChart, file: string | undefined): ChartInput => ({
  chart,
  prepared,
  name: 'release-name',
  namespace: 'default',
  values: file === undefined ? [] : [{ content: Buffer.from(readText(file)), file }],
  digest: prepared.digest,
});

export class ChartRenderer {
  readonly capabilities: Capabilities;
  readonly #deps: ChartRendererDeps;
  /**
   * The charts to which a delivery or a kustomization's `helmCharts` gives values. Their defaults
   * alone are not a case, because the repository does not install them that way.
   */
  readonly #declared = new Set<string>();
  /**
   * The local charts that a HelmRelease takes from a tag or a commit. The working copy may differ,
   * so it is not rendered with the HelmRelease's values. Such a chart counts as `hasUnknownValues`.
   */
  readonly #pinned = new Set<string>();
  /** The charts whose own cases have been handled. */
  readonly #done = new Set<string>();
  /** For --all-templates, the cases of each chart that Helm has rendered without an error. */
  readonly #renderedCases = new Map<string, RenderedCase[]>();
  #localDependencies: ReadonlySet<string> | undefined;

  constructor(deps: ChartRendererDeps) {
    this.#deps = deps;
    this.capabilities = findCapabilities(deps.run.catalog, deps.survey.files);
  }

  markDeclared(chart: string): void {
    this.#declared.add(realPathOf(chart));
  }

  markPinned(chart: string): void {
    this.#pinned.add(chart);
  }

  /** Whether a selected file belongs to a chart or to one of its local dependencies. */
  isSelected(chart: string): boolean {
    return listWithDependencies(chart).some((it) => this.#deps.selected.has(it));
  }

  /** Renders a HelmRelease, and returns its objects as they are after its post-renderers. */
  async renderFluxRelease(release: FluxRelease): Promise<readonly RenderedManifest[]> {
    const { checks, failures, context } = this.#deps;
    const { chartCase, output } = await this.#renderRelease(release, 'flux', release.install.flags);
    if (release.postRender === undefined || output.manifests.length === 0) {
      if (chartCase !== undefined) checks.addDocuments(chartCase, output.documents);
      return output.manifests;
    }
    const { manifests, errors } = await postRender(output, release, context);
    if (chartCase === undefined) return manifests;
    checks.addPostRendered(chartCase, output, manifests);
    for (const error of errors) failures.addPostRenderFailure(chartCase, error);
    return manifests;
  }

  /** Renders the chart of an Application. */
  async renderArgoRelease(release: Release, flags: readonly string[]): Promise<Rendering> {
    const { chartCase, output } = await this.#renderRelease(release, 'argo-cd', flags);
    // Hooks that a sync does not apply, such as `pre-delete`, are not checked.
    const unsynced = new Set(
      output.manifests
        .filter(({ object }) => !isPartOfSync(object))
        .map((it) => it.written?.document),
    );
    const documents = output.documents.filter(({ document }) => !unsynced.has(document));
    if (chartCase !== undefined) this.#deps.checks.addDocuments(chartCase, documents);
    return { manifests: output.manifests, errors: [] };
  }

  /**
   * Renders the case of a delivery. The case is checked only if a selected file affects it. A chart
   * whose templates have Flux or Argo CD objects is always rendered, because a selected file may
   * affect what those objects deploy.
   */
  async #renderRelease(
    release: Release,
    deployer: Deployer,
    flags: readonly string[],
  ): Promise<CaseResult> {
    const { selected, provenance, survey } = this.#deps;
    const { name, namespace, owner, values, workspace } = release;
    // A downloaded chart is used unpacked, so that a mistake can be traced to its template.
    const pulled = release.downloads.chart;
    const chart =
      pulled === undefined ? resolve(release.displayPath) : realPathOf(pulled.directory);
    this.markDeclared(chart);
    const files = readValuesCopies(values, workspace);
    const isAffected =
      this.isSelected(chart) ||
      files.some(({ file }) => file !== undefined && selected.has(file)) ||
      provenance.isAffected(owner);
    const hasDeliveries = [...survey.gitOps.deliveries].some((file) => isInside(chart, file));
    if (!isAffected && !hasDeliveries) return { output: noOutput };
    const input: ChartInput = {
      chart,
      // Helm gets the unpacked directory in place of the downloaded archive, too.
      prepared: { ...release, path: release.chart === pulled?.archive ? chart : release.chart },
      name,
      namespace,
      values: files,
      assignments: values,
      flags: flags.filter((flag) => renderingFlags.includes(flag)),
      digest: release.chartDigest,
    };
    const label = describeObject({
      ...owner,
      namespace: owner.metadata.namespace,
      name: owner.metadata.name ?? '',
    });
    const description = {
      name: label,
      owner,
      isPulled: pulled !== undefined,
    };
    // A values file has a `location` in place of its content if it could not be read.
    const missingFile = files.find(({ location }) => location !== undefined)?.file;
    if (missingFile !== undefined) {
      const run = { chart, path: release.chart, args: [], values: [] };
      if (isAffected) this.#deps.failures.addMissingValues({ ...description, run }, missingFile);
      return { output: noOutput };
    }
    return this.#renderCase(description, input, deployer, { isChecked: isAffected });
  }

  /**
   * Renders a chart such as an app of apps: its templates have Flux or Argo CD objects, and no
   * delivery installs it. There is one result for each complete values file, or else one for the
   * defaults. The caller treats each result as the entrypoint of a separate cluster.
   */
  async renderEntrypoint(chart: string): Promise<Rendering[]> {
    const outputs = await this.#renderOwnCases(chart, { isEntrypoint: true });
    return outputs.map(({ manifests }) => ({ manifests, errors: [] }));
  }

  /**
   * Renders the own cases of the remaining charts, and then runs --all-templates if it is given. A
   * subchart in `charts/` is rendered only through its parent.
   */
  async renderLocalCharts(): Promise<void> {
    const { charts } = this.#deps.survey;
    const isSubchart = (chart: string): boolean =>
      basename(dirname(chart)) === 'charts' && existsSync(join(chart, '..', '..', 'Chart.yaml'));
    const pending = charts.filter((chart) => !isSubchart(chart) && !this.#done.has(chart));
    const render = async (chart: string): Promise<void> => {
      await this.#renderOwnCases(chart, { isEntrypoint: false });
    };
    await inParallel(pending, render, maxParallelRenderers);
    if (this.#deps.run.options.allTemplates !== true) return;
    const selectedCharts = charts.filter((chart) => !isSubchart(chart) && this.isSelected(chart));
    const renderAll = (chart: string): Promise<void> =>
      this.#renderAllTemplates(chart).catch((error: unknown) => {
        if (!(error instanceof NotRendered)) throw error;
        this.#deps.checks.unchecked.reportUnchecked(chart, error);
      });
    await inParallel(selectedCharts, renderAll, maxParallelRenderers);
  }

  /**
   * Runs --all-templates, which adds generated values to one case of a chart. It prefers the
   * defaults, because the user can most easily reproduce a mistake with them.
   */
  async #renderAllTemplates(chart: string): Promise<void> {
    const { context, run, results } = this.#deps;
    run.onProgress?.(`rendering all templates of ${portableNameOf(chart)}`);
    const candidates = this.#renderedCases.get(chart) ?? [];
    // A declared chart has no case for its defaults, so they are rendered here. This is skipped if
    // no case of the chart has been rendered (`results.charts`).
    if (this.#declared.has(chart) && results.charts.has(chart)) {
      const input = inputOf(chart, await this.#prepare(chart), undefined);
      const output = await renderChart(input, 'helm', {
        ...context,
        capabilities: this.capabilities,
      });
      const chartCase = { run: output.run, name: undefined };
      if (output.error === undefined) candidates.push({ chartCase, input, documents: [] });
    }
    // The case of the defaults has no name, so it sorts first.
    const [start] = candidates.sort((a, b) =>
      compareAscending(a.chartCase.name ?? '', b.chartCase.name ?? ''),
    );
    if (start !== undefined) await new AllTemplates(start, this.capabilities, this.#deps).check();
  }

  /**
   * Prepares a chart for Helm by adding its dependencies. One that is not available is left out.
   * @throws NotRendered if the chart cannot be rendered, as when Helm is not installed.
   */
  #prepare(chart: string): Promise<PreparedChart> {
    const { context } = this.#deps;
    requireHelm();
    return context.cache.charts.get(`own cases of ${chart}`, () =>
      prepareChart(
        { path: chart, pulled: undefined, files: [] },
        { ...context, omitsMissing: true },
      ),
    );
  }

  #isLocalDependency(chart: string): boolean {
    // `listWithDependencies` returns the chart itself first, and then its `file://` dependencies.
    this.#localDependencies ??= new Set(
      this.#deps.survey.charts.flatMap((it) => listWithDependencies(it).slice(1)),
    );
    return this.#localDependencies.has(chart);
  }

  #addRefusedPatterns(chart: string, patterns: readonly string[]): void {
    for (const pattern of patterns) {
      const reason = `one of the values files ${pattern} leads out of the repository`;
      this.#deps.checks.unchecked.reportUnchecked(chart, new NotRendered(reason));
    }
  }

  /**
   * Renders those of a chart's own cases that a selected file affects. Only the output of the cases
   * that stand for a cluster is returned: the complete values files, or else the defaults.
   * @param isEntrypoint Whether to render the cases that stand for a cluster even if unaffected.
   */
  async #renderOwnCases(
    chart: string,
    { isEntrypoint }: { isEntrypoint: boolean },
  ): Promise<Output[]> {
    const { context, selected, checks } = this.#deps;
    this.#done.add(chart);
    // Reports hide the values of Secrets. The chart's name is exempted, because a default password
    // or user name often equals it.
    context.secrets.addPublicWords([basename(chart)]);
    const valuesFiles = await findValuesFiles(chart, this.#deps);
    const isChartSelected = this.isSelected(chart);
    if (isChartSelected) this.#addRefusedPatterns(chart, valuesFiles.refusedPatterns);

    const isAffected = ({ file }: OwnCase): boolean =>
      isChartSelected || (file !== undefined && selected.has(file));
    const standsForCluster = ({ type }: OwnCase): boolean =>
      type === (valuesFiles.complete.length > 0 ? 'complete' : 'defaults');
    const cases = this.#listOwnCases(chart, valuesFiles).filter(
      (it) => isAffected(it) || (isEntrypoint && standsForCluster(it)),
    );
    if (cases.length === 0) return [];

    const hasUnknownValues = valuesFiles.hasRequested || this.#isInstalledByRepository(chart);
    const isDependency = this.#isLocalDependency(chart);
    try {
      const metadata = readYamlOrEmpty(context.repository.confine(join(chart, 'Chart.yaml')));
      if (metadata['type'] === 'library') return [];
      const common: OwnCasesContext = {
        chart,
        prepared: await this.#prepare(chart),
        valuesFiles,
        hasUnknownValues,
        isDependency,
        hasSeveralCases: cases.length > 1,
      };
      const render = async (ownCase: OwnCase): Promise<Output[]> => {
        const isChecked = isAffected(ownCase);
        const output = await this.#renderOwnCase(ownCase, common, { isChecked });
        return standsForCluster(ownCase) ? [output] : [];
      };
      return (await Promise.all(cases.map(render))).flat();
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      if (cases.some(isAffected)) checks.unchecked.reportUnchecked(chart, error);
      // The deliveries in an entrypoint's output may apply a selected file.
      else this.#deps.results.recordMissingProgram(portableNameOf(chart) || '.', error);
      return [];
    }
  }

  /**
   * The defaults are left out if --each-values (`hasRequested`), a delivery or `helmCharts` says
   * which values the chart gets.
   */
  #listOwnCases(chart: string, { complete, partial, hasRequested }: ValuesFiles): OwnCase[] {
    const defaults: OwnCase[] =
      hasRequested || this.#declared.has(chart) ? [] : [{ type: 'defaults' }];
    return [
      ...defaults,
      ...complete.map((file): OwnCase => ({ type: 'complete', file })),
      ...partial.map((file): OwnCase => ({ type: 'partial', file })),
    ];
  }

  /**
   * Whether the repository may give a chart values that its own cases lack. Besides a delivery and
   * `helmCharts`, any Flux or Argo CD file that names the chart's path counts, such as an
   * ApplicationSet. A path to the repository root, such as `path: ./`, does not count.
   */
  #isInstalledByRepository(chart: string): boolean {
    return (
      this.#declared.has(chart) ||
      this.#pinned.has(chart) ||
      this.#deps.survey.gitOps.listFilesNaming(chart, { includesRoot: false }).length > 0
    );
  }

  async #renderOwnCase(
    { type, file }: OwnCase,
    common: OwnCasesContext,
    { isChecked }: { isChecked: boolean },
  ): Promise<Output> {
    const { context, checks } = this.#deps;
    const { chart, prepared, hasUnknownValues, isDependency, hasSeveralCases } = common;
    const { complete, partial } = common.valuesFiles;
    const input = inputOf(chart, prepared, file);
    const { sources } = context.repository.kustomizations;
    const missingDependency = findMissingDependency(input, prepared.complete, sources);
    const isPartial = type !== 'complete';
    // The defaults of a dependency may rely on values and named templates from its parent chart.
    const lacksParent = type === 'defaults' && isDependency;
    const description = {
      name: file && portableNameOf(file),
      hasUnknownValues,
      isPartial,
      otherPartialFiles: type === 'partial' ? partial.filter((it) => it !== file) : [],
      knownValuesFiles: isPartial ? [...complete, ...partial] : [],
      isOptional: (type === 'defaults' && hasSeveralCases) || lacksParent,
      lacksChart: missingDependency !== undefined || lacksParent,
    };
    const { chartCase, output } = await this.#renderCase(description, input, 'helm', { isChecked });
    if (chartCase !== undefined) checks.addDocuments(chartCase, output.documents);
    if (isChecked)
      checks.unchecked.checkDependencies(chart, prepared.complete, missingDependency, description);
    return output;
  }

  /**
   * Runs Helm for one case. If the case `isChecked`, this reports a failure of Helm, and the
   * warnings about the case as a whole. Checking each object of the output is left to the caller.
   */
  async #renderCase(
    description: Omit<ChartCase, 'run'>,
    input: ChartInput,
    deployer: Deployer,
    { isChecked }: { isChecked: boolean },
  ): Promise<CaseResult> {
    const { context, failures } = this.#deps;
    this.#deps.run.onProgress?.(`rendering ${description.name ?? portableNameOf(input.chart)}`);
    for (const { file } of input.values)
      if (file) this.#deps.results.usedValues.add(realPathOf(file));
    const result = await renderChart(input, deployer, {
      ...context,
      capabilities: this.capabilities,
    });
    const chartCase = { ...description, run: result.run };
    this.#deps.checks.cases.add(chartCase);
    if (result.error !== undefined) {
      if (isChecked) failures.addFailedCase(chartCase, { ...result, error: result.error });
      return { output: noOutput };
    }
    if (!isChecked) return { output: result };
    const rendered = { chartCase, input, documents: result.documents };
    if (this.#deps.run.options.allTemplates === true)
      append(this.#renderedCases, input.chart, rendered);
    const { checks, selected } = this.#deps;
    const warnings = [
      ...findRepeatedObjects(result, selected.nameOf),
      ...findUnknownHooks(result, selected.nameOf),
      ...(input.values.length === 0
        ? []
        : await findUnreadValues(result, checks.cases.placementOf(chartCase).values, this.#deps)),
    ];
    for (const warning of warnings) checks.addFinding(chartCase, warning);
    return { chartCase, output: result };
  }
}
