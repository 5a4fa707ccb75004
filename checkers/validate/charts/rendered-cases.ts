// Keeps what is known about each case that Helm has rendered: its values, where they are written, and
// which other case has rendered its Application or HelmRelease.
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { isSamePath, type FieldPath } from '../../../client/diagnostics/problem.js';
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
  /** The cases of a chart share its marked copies. */
  readonly #markedCharts = new Map<string, Promise<MarkedChart>>();

  constructor(deps: RenderedCasesDeps) {
    this.#deps = deps;
  }

  /** Remembers a case, so that the values of the deliveries in its output can be traced back to it. */
  add(chartCase: ChartCase): void {
    this.#cases.set(chartCase.run, chartCase);
  }

  /** Returns the case whose output has an object, if the object comes from a chart. */
  findRenderingCase(object: KubeObject): ChartCase | undefined {
    const run = this.#deps.provenance.helmRunOf(object);
    return run && this.#cases.get(run);
  }

  placementOf(chartCase: ChartCase): ChartPlacement {
    const { run } = chartCase;
    let placement = this.#placements.get(run);
    if (placement === undefined) {
      const values = new CaseValues(
        chartCase,
        this.#deps.context.repository.kustomizations.sources,
        (path) => this.#findInlineValue(chartCase, path),
      );
      placement = new ChartPlacement(run, values, (options) => {
        const key = `${String(options.marksHelpers)} ${run.path}`;
        const chart =
          this.#markedCharts.get(key) ?? MarkedChart.create(run, this.#deps.context, options);
        this.#markedCharts.set(key, chart);
        return chart;
      });
      this.#placements.set(run, placement);
    }
    return placement;
  }

  /**
   * Returns where a value of a case is written.
   * If another chart renders the case's Application, the value is written among that chart's values.
   */
  locateValue(value: ChartValue, { owner }: ChartCase): SourceField | undefined {
    const at = value.locate();
    const parent = owner && this.findRenderingCase(owner);
    if (at !== undefined || parent === undefined || parent.isPulled === true) return at;
    const passed = findPassedValue(value, owner?.metadata.name, this.placementOf(parent).values);
    return passed && this.locateValue(passed, parent);
  }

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
 * Returns the value that an app of apps has passed on to the chart of one of its Applications, such as
 * `apps[3].values.memory` for `memory`. If several fit, the Application's name must tell them apart.
 */
function findPassedValue(
  { path, value }: ChartValue,
  ownerName: string | undefined,
  parentValues: CaseValues,
): ChartValue | undefined {
  const equal = parentValues
    .list()
    .filter((it) => equalJson(it.value, value) && isSamePath(it.path.slice(-path.length), path));
  const isBelowName = (it: ChartValue): boolean =>
    it.path
      .slice(0, -path.length)
      .some(
        (key, index) =>
          key === ownerName ||
          parentValues.find([...it.path.slice(0, index + 1), 'name'])?.value === ownerName,
      );
  const candidates = equal.length > 1 ? equal.filter(isBelowName) : equal;
  return candidates.length === 1 ? candidates[0] : undefined;
}
