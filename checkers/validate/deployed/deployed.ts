// The results of rendering one repository's Helm charts and deliveries. A delivery is a Flux or
// Argo CD object with the manifests that it applies. render-deployed.ts produces the results. The
// rest of `validate` checks their objects, and reports what was not rendered.
//
// The type has a file of its own, so that a run without charts and deliveries does not load the
// renderers.
import type { Tree } from '../../repository/kustomize/tree.ts';
import type { Input } from '../input.ts';
import type { SelectedTree } from '../kustomize/select-trees.ts';
import type { TreeOutcome } from '../kustomize/tree-outcome.ts';
import type { MissingRenderer } from '../missing-programs.ts';
import type { NotRenderedSource } from '../types.ts';
import type { ClusterCoverage } from './cluster-coverage.ts';

export interface Deployed {
  /**
   * The result of each kustomize build: those for deliveries, and those of the root kustomizations
   * that have `helmCharts`. A root is a kustomization that no other includes.
   */
  readonly outcomes: ReadonlyMap<SelectedTree, TreeOutcome>;
  /** The objects that the charts have rendered, and the findings about charts and deliveries. */
  readonly inputs: readonly Input[];
  /** The real directories of the charts that were rendered. */
  readonly charts: ReadonlySet<string>;
  /** The number of checked deliveries that were rendered from a path of the repository. */
  readonly deliveryCount: number;
  /** Tells which files a cluster deploys. */
  readonly coverage: ClusterCoverage;
  /** The failures that are no mistakes in the user's files, such as a failed download. */
  readonly errors: ReadonlySet<string>;
  readonly warnings: ReadonlySet<string>;
  readonly missingPrograms: readonly MissingRenderer[];
  /** The glob patterns of --each-values that match a values file. */
  readonly usedPatterns: ReadonlySet<string>;
  /** The real paths of the values files with which a chart was rendered. */
  readonly usedValues: ReadonlySet<string>;
  /** The names of the charts that were rendered without the remote parts of their schema. */
  readonly partialSchemas: ReadonlySet<string>;
  /**
   * The repository from which the run must load further CRDs, to give the same verdict as a run on
   * all its files. It is undefined if all files are selected, or if nothing was rendered.
   */
  readonly partlyCheckedRepository: string | undefined;
  /**
   * Whether a build in `outcomes` has already covered this root kustomization, as when a Flux
   * Kustomization points to it. The root then needs no build of its own.
   */
  replaces(root: Tree): boolean;
  /** Whether a rendering has used the file at a real path. */
  hasRendered(file: string): boolean;
  /** Returns the `inputs` that come from one of the files at these real paths. */
  inputsFor(files: readonly string[]): Input[];
  /**
   * Returns the charts and deliveries that were not rendered, each with the reason. Call it only
   * after `inputs` are checked, because the list grows until then. For example, a chart joins the
   * list if its output is invalid only because values.yaml leaves a value empty.
   */
  listNotRendered(): NotRenderedSource[];
  /**
   * Returns the chart templates that have yielded no object, and so were not checked. Those that
   * the user has named come first.
   */
  listUnrenderedTemplates(): string[];
  /** Removes the temporary files. */
  close(): void;
}
