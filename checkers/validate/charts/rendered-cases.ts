// Keeps what is needed to trace a mistake back to its cause, for each case (one chart with one set
// of values) that Helm has rendered: the case's values, and the places where they are written.
//
// A value may be written in another chart. In an Argo CD app of apps, a parent chart renders the
// Application that owns the case, and passes some of its own values on. So the value `memory` of
// the child chart may be written as `apps[3].values.memory` in the parent's values.yaml.
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { isSamePath, type FieldPath } from '../../../client/diagnostics/problem.js';
import { getOrCompute } from '../../../runtime/collections.js';
import { fieldAt, selectFields, type SourceField } from '../../repository/files/source-files.js';
import type { RenderContext } from '../../repository/model/delivery.js';
import type { HelmRun } from '../../repository/model/rendering.js';
import type { Provenance } from '../deployed/provenance.js';
import { CaseValues, type ChartValue } from './case-values.js';
import type { ChartCase } from './chart-case.js';
import { ChartPlacement } from './chart-placement.js';
import { MarkedChart } from './marked-chart.js';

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

  /**
   * Returns a case's `ChartPlacement`, which holds its values and finds the causes of its errors.
   */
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
   * Returns where a value of a case is written. If the value has no place of its own, because a
   * parent chart has rendered the case's Application, the search continues in the parent's values.
   * It does not enter a downloaded parent, which the user cannot edit.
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
 * Returns the value of a parent chart that has been passed on as a child chart's value. It has the
 * same content, and its path ends with the child's path, as `apps[3].values.memory` does for
 * `memory`. If several values fit, the name of the child's Application must tell them apart.
 */
function findPassedValue(
  { path, value }: ChartValue,
  ownerName: string | undefined,
  parentValues: CaseValues,
): ChartValue | undefined {
  const fitting = parentValues
    .list()
    .filter((it) => equalJson(it.value, value) && isSamePath(it.path.slice(-path.length), path));
  // The entry of the Application `web` is either `apps.web`, or has `name: web` as `apps[3]` may.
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
