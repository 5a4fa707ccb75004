// Makes the order of a report's `files` independent of which Helm or kustomize process finishes
// first.
//
// deployed/ renders a repository in the stages below. The renderings of a stage run in parallel,
// and each adds its inputs when it finishes. If the report listed the files in that order, the
// templates of the charts `api` and `web` could swap places from one run to the next. This file
// sorts the renderings within each stage. The objects of one rendering keep Helm's order.
import { basename } from 'node:path';
import { groupBy } from '../../runtime/collections.js';
import { compareAscending } from '../../runtime/compare.js';
import { isInside } from '../repository/files/root.js';
import { portableNameOf } from '../repository/files/working-directory.js';
import { isKustomizationFile } from '../repository/kustomize/program.js';
import type { Deployed } from './deployed/deployed.js';
import type { Survey } from './host.js';
import type { Input } from './input.js';
import type { SelectedTree } from './kustomize/select-trees.js';
import type { TreeOutcome } from './kustomize/tree-outcome.js';

const stages = [
  // The charts whose templates have Flux or Argo CD objects, such as an app of apps.
  'entrypoint-charts',
  // The charts of HelmReleases and Applications.
  'releases',
  // The kustomize builds of Flux and Argo CD objects. deployed/ already adds them in a fixed order.
  'delivered-builds',
  'roots-with-helm-charts',
  // The remaining charts, with their defaults and their own values files.
  'local-charts',
] as const;

/** Identifies the rendering that an input comes from. */
interface RenderingKey {
  readonly stage: (typeof stages)[number];
  /** Orders the renderings of a stage. For example, it has a chart and then a values file. */
  readonly names: readonly string[];
}

/** Returns `deployed.inputs` in an order that is the same in each run. */
export function sortRenderedInputs(deployed: Deployed, survey: Survey): Input[] {
  const identifyRendering = createRenderingIdentifier(deployed, survey);
  const byStage = groupBy(
    deployed.inputs.map((input) => ({ input, ...identifyRendering(input) })),
    ({ stage }) => stage,
  );
  return stages.flatMap((stage) =>
    [...groupBy(byStage.get(stage) ?? [], ({ names }) => names.join('\0'))]
      .sort(([a], [b]) => compareAscending(a, b))
      .map(([, members]) => members.map(({ input }) => input))
      .flatMap((inputs) => (stage === 'releases' ? sortIfRenderingsDiffer(inputs) : inputs)),
  );
}

/** Returns `deployed.outcomes` in an order that is the same in each run. */
export function sortRenderedOutcomes({ outcomes }: Deployed): [SelectedTree, TreeOutcome][] {
  const delivered = [...outcomes].filter(([selected]) => isDelivered(selected));
  const rootsWithCharts = [...outcomes]
    .filter(([selected]) => !isDelivered(selected))
    .sort(([a], [b]) => compareAscending(a.tree.top.file, b.tree.top.file));
  return [...delivered, ...rootsWithCharts];
}

/** Whether a Flux or Argo CD object applies the tree. Otherwise, it is a root with `helmCharts`. */
const isDelivered = ({ delivery }: SelectedTree): boolean => delivery?.applying !== undefined;

function createRenderingIdentifier(
  deployed: Deployed,
  { charts, gitOps }: Survey,
): (input: Input) => RenderingKey {
  // A parent chart sorts before its subcharts, so it claims the inputs that it renders from them.
  const chartByInput = new Map<Input, string>();
  for (const chart of charts.toSorted())
    for (const input of deployed.inputsFor([chart]))
      if (!chartByInput.has(input)) chartByInput.set(input, chart);
  const deliveryFiles = [...gitOps.deliveries];
  const entrypointCharts = new Set(
    charts.filter((chart) => deliveryFiles.some((file) => isInside(chart, file))),
  );
  const valuesFiles = new Set([...deployed.usedValues].map(portableNameOf));
  const rootsWithCharts = new Set(
    [...deployed.outcomes.keys()]
      .filter((selected) => !isDelivered(selected))
      .map(({ tree }) => portableNameOf(tree.top.file)),
  );

  return (input) => {
    const { name, chartCase, role, isChartOutput = false, deployedAs = [] } = input;
    const root = chartCase ?? deployedAs.map(portableNameOf)[0];
    if (root !== undefined && rootsWithCharts.has(root))
      return { stage: 'roots-with-helm-charts', names: [root] };
    // A finding such as a missing dependency is about a whole chart, and belongs to none of its
    // cases.
    if (!isChartOutput && basename(name) === 'Chart.yaml')
      return { stage: 'local-charts', names: [name] };
    if (!isChartOutput || isKustomizationFile(chartCase ?? ''))
      return { stage: 'delivered-builds', names: [] };

    // The inputs of a downloaded chart are named after the file that declares the release.
    const chart = chartByInput.get(input) ?? name;
    const isRelease = chartCase !== undefined && !valuesFiles.has(chartCase);
    if (isRelease)
      return { stage: 'releases', names: [chartCase, chart, role === 'findings-only' ? name : ''] };
    const stage = entrypointCharts.has(chart) ? 'entrypoint-charts' : 'local-charts';
    return { stage, names: [chart, chartCase ?? ''] };
  };
}

/**
 * Several clusters may each have a release with the same name and chart, so their renderings share
 * a key. If all of them yield the same objects, it does not matter which has finished first. If
 * only one cluster enables an Ingress, for example, the inputs are sorted by file instead.
 */
function sortIfRenderingsDiffer(inputs: readonly Input[]): readonly Input[] {
  const copiesByObject = groupBy(inputs, ({ objectId }) => objectId);
  const copyCounts = new Set([...copiesByObject.values()].map((copies) => copies.length));
  return copyCounts.size === 1
    ? inputs
    : inputs.toSorted((a, b) => compareAscending(a.name, b.name));
}
