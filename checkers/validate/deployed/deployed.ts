// The results of rendering one repository's charts and deliveries. This file has only the type, so
// that a run without any of them loads no renderer.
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
  /** The root of the repository, if anything was rendered although not all files are selected. */
  readonly partlyCheckedRoot: string | undefined;
  /** Whether a root is a part of `outcomes`. */
  replaces(root: Tree): boolean;
  /** Whether a rendering has used a file, which is a real path. */
  hasRendered(file: string): boolean;
  /** Returns those of `inputs` that come from one of the files, which are real paths. */
  inputsFor(files: readonly string[]): Input[];
  /** Only after the check is it known which charts need values. */
  listNotRendered(): NotRenderedSource[];
  /** Those that the user has named come first. */
  listUnrenderedTemplates(): string[];
  /** Removes the temporary files. */
  close(): void;
}
