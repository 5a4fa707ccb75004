// The results of rendering one repository's charts and deliveries. The type has a file of its own,
// so that a run without charts and deliveries does not load the renderers.
import type { Tree } from '../../repository/kustomize/tree.js';
import type { Input } from '../input.js';
import type { SelectedTree } from '../kustomize/select-trees.js';
import type { TreeOutcome } from '../kustomize/tree-outcome.js';
import type { NotRenderedSource } from '../types.js';
import type { ClusterCoverage } from './cluster-coverage.js';

export interface Deployed {
  /** The builds of the deliveries, and of the roots that have `helmCharts`. */
  readonly outcomes: ReadonlyMap<SelectedTree, TreeOutcome>;
  /** The objects of the charts, and the findings about charts and deliveries. */
  readonly inputs: readonly Input[];
  /** The real directories of the charts that were rendered. */
  readonly charts: ReadonlySet<string>;
  readonly deliveryCount: number;
  readonly coverage: ClusterCoverage;
  /** The problems of the run itself, such as a failed download. */
  readonly errors: ReadonlySet<string>;
  readonly warnings: ReadonlySet<string>;
  /** The patterns of `eachValues` that match a file. */
  readonly usedPatterns: ReadonlySet<string>;
  /** The real paths of the values files with which a chart was rendered. */
  readonly usedValues: ReadonlySet<string>;
  /**
   * The repository root, if only some files are selected and anything was rendered. The run then
   * also loads the repository's other CRDs.
   */
  readonly partlyCheckedRoot: string | undefined;
  /**
   * Whether a root was already built as a part of `outcomes`, so that it needs no build of its own.
   */
  replaces(root: Tree): boolean;
  /** Whether a rendering has used a file, which is a real path. */
  hasRendered(file: string): boolean;
  /** Returns those of `inputs` that come from one of the files, which are real paths. */
  inputsFor(files: readonly string[]): Input[];
  /**
   * Returns what was left out. Call it after the check, which finds the charts that need values.
   */
  listNotRendered(): NotRenderedSource[];
  /** Returns the templates that yielded no object, starting with those that the user has named. */
  listUnrenderedTemplates(): string[];
  /** Removes the temporary files. */
  close(): void;
}
