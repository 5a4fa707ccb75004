// A case is one chart with one set of values.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import { NotRendered } from '../../repository/model/not-rendered.js';
import type { HelmRun } from '../../repository/model/rendering.js';

export interface ChartCase {
  readonly run: HelmRun;
  /** The values file or the object that declares the case. A chart's defaults have no name. */
  readonly name: string | undefined;
  /** The HelmRelease or the Application. */
  readonly owner?: KubeObject | undefined;
  /**
   * Whether the chart was downloaded. Its files are not the user's, so no finding is placed in
   * them.
   */
  readonly isPulled?: boolean;
  /** The kustomization, if the case is an entry of its `helmCharts`. */
  readonly tree?: Tree | undefined;
  /** For a partial case: whether something else, such as an ApplicationSet, may override the defaults. */
  readonly hasUnknownValues?: boolean;
  /** Whether the user has asked for this chart, so that a skipped check gets a warning. */
  readonly isRequested: boolean;
  /** Whether an installation may add further values, as it may to the defaults or to `values-prod.yaml`. */
  readonly isPartial?: boolean;
  /** For a file such as `values-prod.yaml`: the chart's other such files, on which it may build. */
  readonly otherPartialFiles?: readonly string[];
  /** For a partial case, the values files of all cases. A key that one of them sets is no typo. */
  readonly knownValuesFiles?: readonly string[] | undefined;
  /** Whether the case is skipped silently if it needs values, because other cases check the chart. */
  readonly isOptional?: boolean;
  /** Whether a helper or a value may come from a chart that is absent: a dependency, or the parent. */
  readonly lacksChart?: boolean;
}

/** The reason for skipping a case that lacks a value which the chart's user is meant to supply. */
export class NeedsValues extends NotRendered {
  constructor() {
    super('it needs values');
  }
}
