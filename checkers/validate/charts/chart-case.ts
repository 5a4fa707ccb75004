// Defines the case, which is the unit in which `validate` checks a Helm chart: one chart with one
// set of values. For example, the chart `web` may have these cases:
//
// - its defaults, which are those of `web/values.yaml`
// - each values file in it, such as `web/ci/ha-values.yaml` or `web/values-prod.yaml`
// - each HelmRelease, Application or `helmCharts` entry that installs it
//
// Most flags of a case help to decide whether a missing value is a mistake or is to be expected.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import { NotRendered } from '../../repository/model/not-rendered.js';
import type { HelmRun } from '../../repository/model/rendering.js';

export interface ChartCase {
  /** The arguments of the `helm template` command that renders the case. */
  readonly run: HelmRun;
  /**
   * The report's name for the case: its values file, its owner or its kustomization. The case of a
   * chart's defaults has no name.
   */
  readonly name: string | undefined;
  /** The Flux or Argo CD object that deploys the case, such as a HelmRelease or an Application. */
  readonly owner?: KubeObject | undefined;
  /**
   * Whether the chart was downloaded. The user cannot edit its files, so no finding is reported in
   * them.
   */
  readonly isPulled?: boolean;
  /** If the case is an entry of `helmCharts`, the kustomization in whose build it is rendered. */
  readonly tree?: Tree | undefined;
  /**
   * Whether the repository also installs the chart with values that this case does not have, as an
   * ApplicationSet may. A faulty default in a partial case may then never be used.
   */
  readonly hasUnknownValues?: boolean;
  /**
   * Whether an argument or --each-values names the chart, unlike a chart that `validate .` finds.
   * Only then does the user get a warning if the case cannot be checked.
   */
  readonly isRequested: boolean;
  /**
   * Whether a real installation may add further values, as it may to the defaults or to
   * `values-prod.yaml`. A missing value is no mistake in a partial case.
   */
  readonly isPartial?: boolean;
  /**
   * If the case is a file such as `values-prod.yaml`, the chart's other files with names of that
   * form. The user may pass one of them to Helm first, such as `values-common.yaml`.
   */
  readonly otherPartialFiles?: readonly string[];
  /**
   * For a partial case, all values files in the chart. If a template reads a key that this case
   * lacks, but that one of these files sets, the key is not taken for a typo.
   */
  readonly knownValuesFiles?: readonly string[] | undefined;
  /** Whether to skip the case silently if it needs values, because other cases check the chart. */
  readonly isOptional?: boolean;
  /**
   * Whether the case is rendered without a chart that may supply named templates or values: a
   * dependency that is not available, or the parent of a chart that is a dependency itself.
   */
  readonly lacksChart?: boolean;
}

/** The reason for skipping a case that lacks a value which the chart's user is meant to supply. */
export class NeedsValues extends NotRendered {
  constructor() {
    super('it needs values');
  }
}
