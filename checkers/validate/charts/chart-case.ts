// Defines the case, which is the unit in which `validate` checks a Helm chart: one chart with one
// set of values. For example, the chart `web` may have these cases:
//
// - its defaults, which are those of `web/values.yaml`
// - each values file in it, such as `web/ci/ha-values.yaml` or `web/values-prod.yaml`
// - each HelmRelease, Application or `helmCharts` entry that installs it
//
// Most flags of a case help to decide whether a missing value is a mistake or is to be expected.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import { NotRendered } from '../../repository/model/not-rendered.ts';
import type { HelmRun } from '../../repository/model/rendering.ts';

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
  /** The kustomization whose build renders the case. Only an entry of `helmCharts` has one. */
  readonly tree?: Tree | undefined;
  /**
   * Whether the repository also installs the chart with values that this case does not have, as an
   * ApplicationSet may. A faulty default in a partial case may then never be used.
   */
  readonly hasUnknownValues?: boolean;
  /**
   * Whether a real installation may add further values, as it may to the defaults or to
   * `values-prod.yaml`. A missing value is no mistake in a partial case.
   */
  readonly isPartial?: boolean;
  /**
   * The files that the user may pass to Helm before the case's own, such as `values-common.yaml`.
   * Only the case of a file such as `values-prod.yaml` has any.
   */
  readonly otherPartialFiles?: readonly string[];
  /**
   * All values files in the chart. A key that one of them sets is not taken for a typo when a
   * template reads it. Only a partial case has this list.
   */
  readonly knownValuesFiles?: readonly string[] | undefined;
  /** Whether to skip the case silently if it needs values, as when other cases check the chart. */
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
