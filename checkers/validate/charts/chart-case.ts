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
  /** Whether the chart has been pulled, so that no report may name its files. */
  readonly isPulled?: boolean;
  /** The kustomization, if the case is an entry of its `helmCharts`. */
  readonly tree?: Tree | undefined;
  /** For a partial case: whether something else, such as an ApplicationSet, may override the defaults. */
  readonly hasUnknownValues?: boolean;
  /** Whether the user has asked for this chart, so that each gap in its check is a warning. */
  readonly isRequested: boolean;
  /** Whether the values may be one layer of several, as the defaults and a `values-prod.yaml` may. */
  readonly isPartial?: boolean;
  /** If the case is a layer: the other layers of the chart, which may lie below it. */
  readonly otherLayers?: readonly string[];
  /** If the case is partial: the values files of all cases, which show what else may be given. */
  readonly knownValuesFiles?: readonly string[] | undefined;
  /** Whether other cases stand for the chart if this one needs values. */
  readonly isOptional?: boolean;
  /** Whether a helper or a value may come from a chart that is absent: a dependency, or the parent. */
  readonly lacksChart?: boolean;
}

/** The defaults of a chart are incomplete on purpose. */
export class NeedsValues extends NotRendered {
  constructor() {
    super('it needs values');
  }
}
