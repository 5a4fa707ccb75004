// Records the result of rendering a delivery. Its built objects are passed on to be checked, and
// its failures become findings at the line that causes them.
import { getObject, getString, isSet } from '../../../apiserver/apimachinery/field-accessors.js';
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import { stringOrEmpty, type KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { isVariableName } from '../../repository/flux/flux-variables.js';
import type { Problem } from '../../../client/diagnostics/problem.js';
import type { KustomizationIndex } from '../../repository/kustomize/kustomization-index.js';
import { isKustomizationFile } from '../../repository/kustomize/program.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.js';
import type { Delivery, DeliveryContent, VariableUse } from '../../repository/model/delivery.js';
import {
  findPaths,
  hasPlaceholder,
  memberAt,
  type FieldPath,
} from '../../../client/diagnostics/problem.js';
import { RemoteSource, type NotRendered } from '../../repository/model/not-rendered.js';
import type { RenderedManifest, RenderError, Rendering } from '../../repository/model/rendering.js';
import { describeRemoteBase } from '../../repository/overlay/build-inputs.js';
import {
  fieldNameOf,
  listDescendants,
  type SourceField,
} from '../../repository/files/source-files.js';
import { portableNameOf } from '../../repository/files/working-directory.js';
import type { ChartChecks } from '../charts/chart-checks.js';
import type { ChartFailures } from '../charts/chart-failures.js';
import { withFact, type WithFacts } from '../findings/facts.js';
import { resultOf, type Input } from '../input.js';
import { explainBuildFailure } from '../kustomize/build-failure.js';
import { toBuiltObject } from '../kustomize/built-object.js';
import { placeAtLine, placeProblem, withPatchesOf } from '../kustomize/placement.js';
import type { SelectedTree, TreeDelivery } from '../kustomize/select-trees.js';
import type { TreeOutcome } from '../kustomize/tree-outcome.js';
import { usesRemoteCharts, type Run } from '../prepare-run.js';
import type { Cluster } from './cluster.js';
import type { DeployedResults } from './deployed-results.js';
import { findText, type Provenance } from './provenance.js';
import { checkReferences, hasAffectedReferences } from './references.js';
import { checkValues, describeMissingPath } from './release-values.js';
import type { SelectedFiles } from './selected-files.js';
import { VariableNames } from './variable-names.js';

export interface DeliveryChecksDeps {
  readonly run: Run;
  readonly index: KustomizationIndex;
  readonly selected: SelectedFiles;
  readonly provenance: Provenance;
  readonly charts: ChartChecks;
  readonly chartFailures: ChartFailures;
  readonly results: DeployedResults;
}

/** A problem whose position is not known yet. */
type Mistake = Omit<KustomizeProblem, 'at'>;

export class DeliveryChecks {
  readonly #deps: DeliveryChecksDeps;
  readonly #variableNames = new VariableNames();

  constructor(deps: DeliveryChecksDeps) {
    this.#deps = deps;
  }

  /** Reports the wrong references and the unreadable values of a cluster's deliveries. */
  addOwnMistakes(cluster: Cluster): void {
    const { provenance, results } = this.#deps;
    for (const delivery of cluster.deliveries) {
      const { manifest: owner } = delivery;
      const problems = hasAffectedReferences(delivery, cluster, provenance)
        ? [...checkReferences(delivery, cluster), ...findUnbuiltKustomization(delivery)]
        : [];
      const found = [
        ...problems.map((it) => provenance.place(owner, it.path, it)),
        ...checkValues(delivery, cluster.context, this.#deps),
      ];
      for (const diagnostic of found)
        results.addFinding(withClusterFacts(diagnostic, cluster), undefined);
    }
  }

  /** Reports why a delivery, or a part of it, was not rendered. */
  addOmissions(
    { key, manifest: owner, omissions = [], remoteBases }: Delivery,
    cluster: Cluster,
  ): void {
    const { provenance, results } = this.#deps;
    const remote = (remoteBases?.urls ?? []).map(
      (url) => new RemoteSource(describeRemoteBase(url)),
    );
    for (const reason of [...omissions, ...remote]) {
      results.addNotRendered('delivery', key, provenance.fileOf(owner), reason);
      const problem = this.#explainOmission(reason, owner, cluster);
      if (problem === undefined) continue;
      const found = withClusterFacts(provenance.place(owner, problem.path, problem), cluster);
      const place: Input['place'] = async (result) =>
        (await this.#deps.charts.emptyDefaults.affectsField(owner, problem.path))
          ? resultOf([withFact(found, 'from-missing-value')])
          : result;
      results.addFinding(found, undefined, { place });
    }
  }

  /**
   * Returns the problem for a part that was not rendered, if it is more than a line of "Not
   * checked". That is so for a wrong path, a chart version that does not exist, or a requested
   * download.
   */
  #explainOmission(
    reason: NotRendered,
    owner: KubeObject,
    { type }: Cluster,
  ): (Problem & WithFacts) | undefined {
    const { mistake, message } = reason;
    if (hasPlaceholder(message)) return undefined;
    const findFields = (pattern: RegExp): FieldPath[] =>
      findPaths(owner['spec'], ['spec'], (_, it) => pattern.test(it.join('.')));
    if (mistake?.type === 'missing-path') {
      const fields = findFields(pathField);
      const exact = fields.find((it) =>
        stringOrEmpty(memberAt(owner, it)).endsWith(mistake.path ?? ''),
      );
      return { ...describeMissingPath(mistake), path: exact ?? fields[0] ?? ['spec'] };
    }
    if (!reason.needsDownload || type === 'undeployed') return undefined;
    const [path = ['spec']] = [...findFields(versionField), ...findFields(/^spec\.chart(?:Ref)?$/)];
    const { run, provenance } = this.#deps;
    if (reason.isCertain && (usesRemoteCharts(run) || provenance.isDelivered(owner)))
      return { code: 'build-failed', path, message };
    return run.options.download === true
      ? {
          code: 'not-built',
          severity: 'warning',
          path,
          message: `not rendered, because ${message}`,
        }
      : undefined;
  }

  /**
   * Records the objects and the errors of one build.
   * @param owner The Flux or Argo CD object, or undefined for a root with `helmCharts`.
   */
  addBuild(
    build: Rendering & Partial<DeliveryContent>,
    owner: KubeObject | undefined,
    cluster?: Cluster,
  ): void {
    const { index, provenance, results } = this.#deps;
    const { trees = [], errors, manifests } = build;
    const isFlux = owner?.kind === 'Kustomization';
    // A Flux Kustomization is final if the run has seen whatever applies it. Otherwise, an unknown
    // patch may still give it variables or a namespace.
    const isFinal = isFlux && (provenance.isDelivered(owner) || cluster?.type === 'bootstrapped');
    const isLiteral = isFinal && build.variables === undefined && provenance.isDelivered(owner);
    const applying = {
      isServerSide: isFlux,
      needsNamespace: isFinal,
      clusters: cluster ? [cluster.fileNames] : [],
    };
    const delivery =
      owner === undefined
        ? noDelivery
        : { ...provenance.deliveryOf(owner, { isLiteral }), applying };
    // An error about a single manifest, such as a bad substitution, leaves the other objects
    // usable.
    const hasFailed = errors.some((it) => it.type !== 'unspecific' || it.manifest === undefined);
    for (const tree of trees) {
      const selected = { tree, index, delivery };
      results.addOutcome(
        selected,
        hasFailed ? { type: 'undelivered' } : toOutcome(tree, manifests),
      );
      if (!hasFailed) this.#recordUnrenderedParts(selected, build);
    }
    for (const { position } of manifests) if (position) results.markRendered(position.file);
    this.#deps.charts.addEdited(
      manifests,
      trees.map((tree) => ({ tree, index, delivery })),
      owner,
    );
    for (const error of errors) this.#addError(error, trees, delivery, owner);
    if (cluster !== undefined && cluster.type !== 'undeployed')
      this.#addUndefinedVariables(build, cluster);
  }

  #addUndefinedVariables(
    { mistakes = [], variables, trees: [tree] = [] }: Partial<DeliveryContent>,
    cluster: Cluster,
  ): void {
    for (const { severity, use, message, advice = '' } of mistakes) {
      const hint = advice.replace(/^; /, '');
      // An undefined variable fails the build since Flux 2.9. Before, it becomes an empty string.
      const verdict =
        severity === 'error' ? ({ code: 'build-failed' } as const) : undefinedVariable;
      // The descriptions in a CRD often have examples with variables, as those of Flux itself do.
      const isHarmless =
        severity !== 'error' &&
        getString(use?.written?.value, 'kind') === 'CustomResourceDefinition';
      if (use !== undefined && !isHarmless)
        this.#addAtUse(use, { ...verdict, message, hint }, tree);
    }
    // A source outside the repository may define any variable, so then only likely typos are
    // reported.
    for (const use of variables?.uses ?? []) {
      const intended =
        use.value === 'unknown' ? this.#variableNames.findIntended(use, cluster) : undefined;
      if (intended === undefined) continue;
      const message = `no source of postBuild in the repository defines "${use.name}"`;
      this.#addAtUse(
        use,
        { ...undefinedVariable, message, hint: `did you mean "${intended}"?` },
        tree,
      );
    }
  }

  /**
   * Reports a problem at the text `${NAME}`. If the written object has that text, its line is
   * searched from the start of the string. Otherwise, the tree's patches and generator files are
   * searched.
   */
  #addAtUse(
    { name, written }: Pick<VariableUse, 'name' | 'written'>,
    mistake: Mistake,
    tree: Tree | undefined,
  ): void {
    if (written === undefined) return;
    const { results, selected } = this.#deps;
    const at = findUse(written, `\${${name}`);
    const placed = placeProblem({ ...mistake, at }, selected.nameOf);
    const edits = [...(tree?.roles ?? [])].flatMap(([file, role]) =>
      role === 'resource' ? [] : file,
    );
    const [exact] = (at === written ? edits : [at.file]).flatMap((file) => {
      const range = findText(file, `\${${name}}`, at === written ? 1 : placed.range?.line);
      return range === undefined ? [] : { file: selected.nameOf(file), range };
    });
    const isPlaced =
      exact === undefined || (at !== written && exact.range.line === placed.range?.line);
    results.addFinding(isPlaced ? placed : { ...placed, ...exact, excerpt: undefined }, tree);
  }

  /** Reports the entries of `helmCharts` whose repository lacks their version. */
  addUnpublishedCharts({ omittedCharts = [], trees: [tree] = [] }: Rendering): void {
    for (const { position, reason } of omittedCharts)
      if (reason.isCertain)
        this.#deps.results.addFinding(
          placeAtLine(reason.message, position, this.#deps.selected.nameOf),
          tree,
        );
  }

  /** Reports the parts of a tree that its build has left out. */
  #recordUnrenderedParts({ tree, index }: SelectedTree, { omittedCharts = [] }: Rendering): void {
    for (const { at, reason, downloadReason } of tree.buildBlockers) {
      if (fieldNameOf(at) === 'helmCharts' && omittedCharts.length === 0) continue;
      const message = `built only in part, because ${downloadReason ?? reason}`;
      this.#add({ at, isAtKey: true, severity: 'warning', code: 'not-built', message }, tree);
    }
    // Kustomize rejects an unknown field in a kustomization, but Flux drops it, so it is a warning.
    for (const mistake of index.read(tree.top.file).mistakes)
      if (mistake.code === 'unknown-field')
        this.#add(
          { ...mistake, severity: 'warning', message: `Flux ignores the ${mistake.message}` },
          tree,
        );
  }

  #addError(
    error: RenderError,
    trees: readonly Tree[],
    delivery: TreeDelivery,
    owner: KubeObject | undefined,
  ): void {
    // charts/chart-failures.ts has already reported the failure of a Helm release.
    if (error.type === 'helm') return;
    const { message, manifest, buildFailure, helmFailure } = error;
    const tree =
      trees.find(({ top }) => error.source?.file === portableNameOf(top.file)) ?? trees[0];
    if (helmFailure !== undefined) {
      this.#deps.chartFailures.addFailure(helmFailure, tree);
    } else if (manifest?.written !== undefined) {
      const reason = `${manifest.object.kind} ${manifest.object.metadata.name ?? ''}${message.slice(manifest.source.length)}`;
      const at = findUse(manifest.written, '${');
      this.#add({ at, code: 'build-failed', message: reason }, tree);
    } else if (tree !== undefined && buildFailure !== undefined) {
      const explain = (): KustomizeProblem =>
        explainBuildFailure(buildFailure, withPatchesOf(delivery, tree), this.#deps.index.sources);
      for (const problem of tree.mistakes.length > 0 ? tree.mistakes : [explain()])
        this.#addFailure(problem, tree, owner);
    } else if (error.source !== undefined) {
      // A plain Argo CD directory has no tree. The check of each file reports its own errors.
      if (tree !== undefined) this.#addUnreadable(message, error.source, tree);
    } else if (owner !== undefined) {
      this.addAtOwner(owner, findBadInput(owner), { code: 'build-failed', message });
    }
  }

  /**
   * Reports a failed build. If the faulty field is not in the kustomization's file, the delivery
   * has added it, as with `spec.components`, and it is reported there.
   */
  #addFailure(problem: KustomizeProblem, tree: Tree, owner: KubeObject | undefined): void {
    const { at, ...mistake } = problem;
    const { content } = tree.top;
    const isInTop = at.document === content.document;
    const isWritten =
      content.document.value !== null && memberAt(content.value, at.path) !== undefined;
    if (owner === undefined || !isInTop || isWritten) {
      this.#add(problem, tree, tree.mistakes.length === 0);
      return;
    }
    const [path = ['spec']] = findPaths(owner['spec'], ['spec'], (value) => value === at.value);
    this.addAtOwner(owner, path, mistake);
  }

  /**
   * Reports a file that the build cannot read, unless the file's own check gives a clearer error.
   */
  #addUnreadable(message: string, source: FilePosition, tree: Tree): void {
    const diagnostic = placeAtLine(message, source, this.#deps.selected.nameOf);
    this.#deps.results.addFinding(diagnostic, tree, { mayBeExplained: true });
  }

  addAtOwner(owner: KubeObject, path: FieldPath, mistake: Mistake): void {
    const { provenance, results } = this.#deps;
    results.addFinding(provenance.place(owner, path, mistake), undefined);
  }

  #add(problem: KustomizeProblem, tree: Tree | undefined, mayBeExplained = false): void {
    const diagnostic = placeProblem(problem, this.#deps.selected.nameOf);
    this.#deps.results.addFinding(diagnostic, tree, { mayBeExplained });
  }
}

const undefinedVariable = { code: 'undefined-variable', severity: 'warning' } as const;

const pathField =
  /^spec\.(?:path|chart\.spec\.chart|sources?\.(?:\d+\.)?(?:path|helm\.valueFiles\.\d+))$/;
const versionField = /^spec\.(?:chart\.spec\.version|sources?\.(?:\d+\.)?targetRevision)$/;

const withClusterFacts = (diagnostic: Diagnostic, { type }: Cluster): Diagnostic =>
  type === 'undeployed' ? withFact(diagnostic, 'undeployed-delivery') : diagnostic;

/** With `directory`, Argo CD runs no kustomize, and applies a kustomization.yaml as an object. */
function findUnbuiltKustomization({ manifest, errors, trees = [] }: Delivery): Problem[] {
  const file = errors.flatMap(({ source }) => source?.file ?? []).find(isKustomizationFile);
  if (manifest.kind !== 'Application' || trees.length > 0 || file === undefined) return [];
  const [path = ['spec']] = findPaths(
    manifest['spec'],
    ['spec'],
    (_, it) => it.at(-1) === 'directory',
  );
  const message = `Argo CD applies ${file} as an object, which no cluster accepts`;
  return [
    {
      code: 'build-failed',
      path,
      isAtKey: true,
      message,
      hint: 'remove "directory" to build it, or exclude the file',
    },
  ];
}

/** Stands in for the delivery of a root with `helmCharts`, which has none. */
const noDelivery: TreeDelivery = {
  isLiteral: false,
  listPatches: () => [],
  findCause: () => undefined,
};

/** Returns the first string of an object that has the text, or else the object. */
const findUse = (object: SourceField, text: string): SourceField =>
  listDescendants(object).find(({ value }) => stringOrEmpty(value).includes(text)) ?? object;

/** Returns the field of an object that its controller rejects before it renders anything. */
function findBadInput(owner: KubeObject): FieldPath {
  const names = Object.keys(getObject(owner, 'spec', 'postBuild', 'substitute') ?? {});
  const invalid = names.find((name) => !isVariableName(name));
  if (invalid !== undefined) return ['spec', 'postBuild', 'substitute', invalid];
  return ['spec', isSet(owner, 'spec', 'valuesFrom') ? 'valuesFrom' : 'postBuild'];
}

function toOutcome(tree: Tree, all: readonly RenderedManifest[]): TreeOutcome {
  const manifests = all.filter(
    ({ helmRun, written }) =>
      helmRun === undefined && tree.roles.has(written?.file ?? tree.top.file),
  );
  // `origin` is set only for a manifest that was read directly, without running kustomize.
  const plain = manifests.filter(({ origin }) => origin !== undefined);
  // A repeated key fails Flux's own build. The check of the file reports that key.
  if (plain.some(({ origin }) => origin?.parsed.overwritesKeys)) return { type: 'undelivered' };
  const isAsWritten = ({ object, written }: RenderedManifest): boolean =>
    equalJson(object, written?.value) && !hasPlaceholder(written?.document.text);
  if (plain.length > 0 && manifests.every(isAsWritten)) return { type: 'listed' };
  return { type: 'built', objects: manifests.map((it) => toBuiltObject(it, tree)) };
}
