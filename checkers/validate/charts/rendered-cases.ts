// Remembers the values of each case that Helm has rendered, and finds where they are written. That
// is needed to trace a mistake in the output back to its cause.
//
// A value may be written in another chart. In an Argo CD app of apps, a parent chart renders the
// Application that owns the case, and passes some of its own values on. So the value `memory` of
// the child chart may be written as `apps[3].values.memory` in the parent's values.yaml.
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { isSamePath, type FieldPath } from '../../../client/diagnostics/problem.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { fieldAt, selectFields, type SourceField } from '../../repository/files/source-files.ts';
import type { RenderContext } from '../../repository/model/delivery.ts';
import type { HelmRun } from '../../repository/model/rendering.ts';
import type { Provenance } from '../deployed/provenance.ts';
import { CaseValues, type ChartValue } from './case-values.ts';
import type { ChartCase } from './chart-case.ts';
import { ChartPlacement } from './chart-placement.ts';
import { MarkedChart } from './marked-chart.ts';

interface RenderedCasesDeps {
  readonly context: RenderContext;
  readonly provenance: Provenance;
}

export class RenderedCases {
  readonly #deps: RenderedCasesDeps;
  readonly #cases = new Map<HelmRun, ChartCase>();
  readonly #placements = new Map<HelmRun, ChartPlacement>();
  /** The copies of charts that marked-chart.ts has made. All cases of a chart share them. */
  readonly #markedCharts = new Map<string, Promise<MarkedChart>>();

  constructor(deps: RenderedCasesDeps) {
    this.#deps = deps;
  }

  /** Remembers a case, so that `findRenderingCase` finds it for the objects in its output. */
  add(chartCase: ChartCase): void {
    this.#cases.set(chartCase.run, chartCase);
  }

  /** Returns the case that has rendered `object`, or undefined if `object` comes from no chart. */
  findRenderingCase(object: KubeObject): ChartCase | undefined {
    const run = this.#deps.provenance.helmRunOf(object);
    return run && this.#cases.get(run);
  }

  /** Returns the object that holds a case's values and finds the causes of its errors. */
  placementOf(chartCase: ChartCase): ChartPlacement {
    const { run } = chartCase;
    return getOrCompute(this.#placements, run, () => {
      const { sources } = this.#deps.context.repository.kustomizations;
      const findInline = (path: FieldPath) => this.#findInlineValue(chartCase, path);
      const values = new CaseValues(chartCase, sources, findInline);
      return new ChartPlacement(run, values, (options) => this.#getMarkedChart(run, options));
    });
  }

  #getMarkedChart(run: HelmRun, options: { marksHelpers: boolean }): Promise<MarkedChart> {
    const key = `${String(options.marksHelpers)} ${run.path}`;
    return getOrCompute(this.#markedCharts, key, () =>
      MarkedChart.create(run, this.#deps.context, options),
    );
  }

  /**
   * Returns where a value of a case is written. If no file has the value, the search continues in
   * the values of the parent chart that has rendered the case's Application. A downloaded parent is
   * not searched, because the user cannot edit it.
   */
  locateValue(value: ChartValue, { owner }: ChartCase): SourceField | undefined {
    const at = value.locate();
    const parent = owner && this.findRenderingCase(owner);
    if (at !== undefined || parent === undefined || parent.isPulled === true) return at;
    const passed = findPassedValue(value, owner?.metadata.name, this.placementOf(parent).values);
    return passed && this.locateValue(passed, parent);
  }

  /**
   * Finds a value that is in no values file: in the HelmRelease or Application (the `owner`), or in
   * the `valuesInline` of a kustomization's `helmCharts`. Only a case from `helmCharts` has a
   * `tree`.
   */
  #findInlineValue({ owner, tree }: ChartCase, path: FieldPath): SourceField | undefined {
    if (tree === undefined) return owner && this.#deps.provenance.findValue(owner, path);
    return tree.layers
      .flatMap(({ kustomization }) =>
        selectFields(kustomization.content, 'helmCharts.valuesInline'),
      )
      .map((values) => fieldAt(values, ...path))
      .find(({ value }) => value !== undefined);
  }
}

/**
 * Returns the parent chart's value from which a child chart's value comes. Both have the same
 * content, and the parent's path ends with the child's, as `apps[3].values.memory` does for
 * `memory`. If several values fit, exactly one must be in the entry of the child's Application
 * (`ownerName`).
 */
function findPassedValue(
  { path, value }: ChartValue,
  ownerName: string | undefined,
  parentValues: CaseValues,
): ChartValue | undefined {
  const fitting = parentValues
    .list()
    .filter((it) => equalJson(it.value, value) && isSamePath(it.path.slice(-path.length), path));
  // The entry of the Application `web` has the key `web`, or is a map with `name: web`.
  const isOwnerEntry = (entryPath: FieldPath): boolean =>
    entryPath.at(-1) === ownerName ||
    parentValues.find([...entryPath, 'name'])?.value === ownerName;
  const isInOwnerEntry = (candidate: ChartValue): boolean => {
    const prefix = candidate.path.slice(0, -path.length);
    return prefix.some((_, index) => isOwnerEntry(prefix.slice(0, index + 1)));
  };
  const candidates = fitting.length > 1 ? fitting.filter(isInOwnerEntry) : fitting;
  return candidates.length === 1 ? candidates[0] : undefined;
}
