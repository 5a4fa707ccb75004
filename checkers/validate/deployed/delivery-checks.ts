// Turns a rendered delivery into results of the run. A delivery is a Flux or Argo CD object, called
// its owner, with the manifests that the owner applies. render-deployed.ts calls three main
// methods:
// - `addOwnMistakes` reports mistakes in the owner itself, such as a `dependsOn` that names
//   nothing.
// - `addOmissions` lists the parts that were not rendered, such as a remote chart. If the reason is
//   a mistake, such as a misspelled `spec.path`, it also reports a finding.
// - `addBuild` passes the built objects on to be checked, and reports failed builds and undefined
//   Flux variables.
//
// Each finding is placed at the line that causes it, which may be in the owner, in a kustomization
// or in a manifest. A `tree` is a kustomization with all files that it includes.
import { getObject, getString, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import { stringOrEmpty, type KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.ts';
import type { Diagnostic, DiagnosticRange } from '../../../client/diagnostics/diagnostic.ts';
import { isVariableName } from '../../repository/flux/flux-variables.ts';
import type { Problem } from '../../../client/diagnostics/problem.ts';
import type { KustomizationIndex } from '../../repository/kustomize/kustomization-index.ts';
import { isKustomizationFile } from '../../repository/kustomize/program.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.ts';
import type { Delivery, DeliveryContent, VariableUse } from '../../repository/model/delivery.ts';
import {
  findPaths,
  hasPlaceholder,
  memberAt,
  type FieldPath,
} from '../../../client/diagnostics/problem.ts';
import { RemoteSource, type NotRendered } from '../../repository/model/not-rendered.ts';
import type { RenderedManifest, RenderError, Rendering } from '../../repository/model/rendering.ts';
import { describeRemoteBase } from '../../repository/overlay/build-inputs.ts';
import {
  fieldNameOf,
  listDescendants,
  type SourceField,
} from '../../repository/files/source-files.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import type { ChartChecks } from '../charts/chart-checks.ts';
import type { ChartFailures } from '../charts/chart-failures.ts';
import { withFact, type WithFacts } from '../findings/facts.ts';
import { resultOf, type Input } from '../input.ts';
import { explainBuildFailure } from '../kustomize/build-failure.ts';
import { toBuiltObject } from '../kustomize/built-object.ts';
import { placeAtLine, placeProblem, withPatchesOf } from '../kustomize/placement.ts';
import type { SelectedTree, TreeDelivery } from '../kustomize/select-trees.ts';
import type { TreeOutcome } from '../kustomize/tree-outcome.ts';
import { usesRemoteCharts, type Run } from '../prepare-run.ts';
import type { Cluster } from './cluster.ts';
import type { DeployedResults } from './deployed-results.ts';
import { findText, type Provenance } from './provenance.ts';
import { checkReferences, hasAffectedReferences } from './references.ts';
import { checkValues, describeMissingPath } from './release-values.ts';
import type { SelectedFiles } from './selected-files.ts';
import { VariableNames } from './variable-names.ts';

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
      // A run on a few files checks only the deliveries that those files can affect.
      const problems = hasAffectedReferences(delivery, cluster, provenance)
        ? [...checkReferences(delivery, cluster), ...findUnbuiltKustomization(delivery)]
        : [];
      const diagnostics = [
        ...problems.map((it) => provenance.place(owner, it.path, it)),
        ...checkValues(delivery, cluster.context, this.#deps),
      ];
      for (const diagnostic of diagnostics)
        results.addFinding(markIfUndeployed(diagnostic, cluster), undefined);
    }
  }

  /** Lists each part of a delivery that was not rendered, and reports the mistakes behind them. */
  addOmissions(
    { key, manifest: owner, omissions = [], remoteBases }: Delivery,
    cluster: Cluster,
  ): void {
    const { provenance, results } = this.#deps;
    const remoteBaseReasons = (remoteBases?.urls ?? []).map(
      (url) => new RemoteSource(describeRemoteBase(url)),
    );
    for (const reason of [...omissions, ...remoteBaseReasons]) {
      results.addNotRendered('delivery', key, provenance.fileOf(owner), reason);
      const problem = this.#explainOmission(reason, owner, cluster);
      if (problem === undefined) continue;
      const diagnostic = markIfUndeployed(provenance.place(owner, problem.path, problem), cluster);
      // The finding is withdrawn if an empty default of a chart has caused it. For example, an
      // owner's template has `values-{{ .Values.env }}.yaml`, and renders `values-.yaml`. Finding
      // such a cause takes another run of Helm, so `place` defers it until the inputs are checked.
      const place: Input['place'] = async (result) =>
        (await this.#deps.charts.emptyDefaults.affectsField(owner, problem.path))
          ? resultOf([withFact(diagnostic, 'from-missing-value')])
          : result;
      results.addFinding(diagnostic, undefined, { place });
    }
  }

  /**
   * Returns the problem to report for a part that was not rendered. There is one for a wrong path,
   * for a chart that the controller could not get either, and for a chart that --download could not
   * get. Any other part is only listed under "Not checked".
   */
  #explainOmission(
    reason: NotRendered,
    owner: KubeObject,
    cluster: Cluster,
  ): (Problem & WithFacts) | undefined {
    const { mistake, message } = reason;
    // A path such as `./apps/${ENV}` may be right once its variable is substituted.
    if (hasPlaceholder(message)) return undefined;
    if (mistake?.type === 'missing-path')
      return { ...describeMissingPath(mistake), path: findPathField(owner, mistake.path ?? '') };
    // The rest concerns remote charts. None is downloaded for a cluster that nothing applies.
    if (!reason.needsDownload || cluster.type === 'undeployed') return undefined;
    const [path = ['spec']] = [
      ...findFields(owner, versionField),
      ...findFields(owner, chartField),
    ];
    const { run, provenance } = this.#deps;
    // `isCertain` means that the controller could not get the chart either, as for an unpublished
    // version, or an `oci://` HelmRepository without `type: oci`. For an owner in an entrypoint,
    // this is reported only if the user has asked for remote charts.
    if (reason.isCertain && (usesRemoteCharts(run) || provenance.isDelivered(owner)))
      return { code: 'build-failed', path, message };
    if (run.options.download !== true) return undefined;
    return {
      code: 'not-built',
      severity: 'warning',
      path,
      message: `not rendered, because ${message}`,
    };
  }

  /**
   * Records the objects and the errors of one build.
   * @param owner The Flux or Argo CD object. It is undefined for a kustomization with `helmCharts`
   *   that no delivery applies.
   */
  addBuild(
    build: Rendering & Partial<DeliveryContent>,
    owner: KubeObject | undefined,
    cluster?: Cluster,
  ): void {
    const { index, results } = this.#deps;
    const { trees = [], errors, manifests } = build;
    const delivery =
      owner === undefined ? noDelivery : this.#describeDelivery(owner, build, cluster);
    const hasFailed = !errors.every(concernsOneManifest);
    for (const tree of trees) {
      const selected = { tree, index, delivery };
      results.addOutcome(
        selected,
        hasFailed ? { type: 'undelivered' } : toOutcome(tree, manifests),
      );
      if (!hasFailed) this.#warnOfIgnoredParts(selected, build);
    }
    for (const { position } of manifests) if (position) results.markRendered(position.file);
    // The objects that come from `helmCharts` are checked as the output of a chart.
    this.#deps.charts.addEdited(
      manifests,
      trees.map((tree) => ({ tree, index, delivery })),
      owner,
    );
    for (const error of errors) this.#addError(error, trees, delivery, owner);
    if (cluster === undefined || cluster.type === 'undeployed') return;
    this.#addUndefinedVariables(build);
    this.#addMisspelledVariables(build, cluster);
  }

  /** Tells the check of the built objects how the owner changes and applies them. */
  #describeDelivery(
    owner: KubeObject,
    { variables }: Partial<DeliveryContent>,
    cluster: Cluster | undefined,
  ): TreeDelivery {
    const { provenance } = this.#deps;
    const isFlux = owner.kind === 'Kustomization';
    const isDelivered = provenance.isDelivered(owner);
    // The next two verdicts need all patches of the Kustomization, since a patch may add a
    // `targetNamespace` or a `postBuild`. The patches are known if `isDelivered` is true.
    // Flux fails on an object without a namespace. That is also assumed in a bootstrapped
    // entrypoint, which Flux itself applies.
    const needsNamespace = isFlux && (isDelivered || cluster?.type === 'bootstrapped');
    // Without a `postBuild`, Flux leaves `${NAME}` as it is.
    const isLiteral = isFlux && isDelivered && variables === undefined;
    // The cluster's files tell the check which CRDs apply to the objects.
    const clusters = cluster ? [cluster.fileNames] : [];
    return {
      ...provenance.deliveryOf(owner, { isLiteral }),
      applying: { isServerSide: isFlux, needsNamespace, clusters },
    };
  }

  /**
   * Reports each `${NAME}` that the `postBuild` of a Flux Kustomization certainly does not define.
   */
  #addUndefinedVariables({ mistakes = [], trees: [tree] = [] }: Partial<DeliveryContent>): void {
    for (const { severity, use, message, advice = '' } of mistakes) {
      // Only a mistake about a variable has a `use`.
      if (use === undefined) continue;
      // Since Flux 2.9, an undefined variable fails the build. Before, it becomes an empty string.
      const failsBuild = severity === 'error';
      // The descriptions in a CRD often have examples with variables, as those of Flux itself do.
      // An empty string does no harm there.
      const isInCrd = getString(use.written?.value, 'kind') === 'CustomResourceDefinition';
      if (isInCrd && !failsBuild) continue;
      const verdict = failsBuild ? ({ code: 'build-failed' } as const) : undefinedVariable;
      this.#addAtUse(use, { ...verdict, message, hint: advice.replace(/^; /, '') }, tree);
    }
  }

  /**
   * Reports likely typos among the variables whose value is `unknown`. Such a variable may come
   * from a ConfigMap or a Secret that `substituteFrom` names, but that the repository lacks.
   */
  #addMisspelledVariables(
    { variables, trees: [tree] = [] }: Partial<DeliveryContent>,
    cluster: Cluster,
  ): void {
    for (const use of variables?.uses ?? []) {
      if (use.value !== 'unknown') continue;
      const intended = this.#variableNames.findIntended(use, cluster);
      if (intended === undefined) continue;
      const message = `no source of postBuild in the repository defines "${use.name}"`;
      const hint = `did you mean "${intended}"?`;
      this.#addAtUse(use, { ...undefinedVariable, message, hint }, tree);
    }
  }

  /**
   * Reports a mistake at the text `${NAME}`.
   * @param use.written The object that uses the variable, as its own file has it.
   */
  #addAtUse(
    { name, written }: Pick<VariableUse, 'name' | 'written'>,
    mistake: Mistake,
    tree: Tree | undefined,
  ): void {
    if (written === undefined) return;
    const { results, selected } = this.#deps;
    // The closing brace is left out, to match an expression such as `${NAME:0:3}` too.
    const field = findStringWith(written, `\${${name}`);
    const diagnostic = placeProblem({ ...mistake, at: field }, selected.nameOf);
    const fieldLine = diagnostic.range?.line;
    const expression = `\${${name}}`;
    // `diagnostic` is at the start of the field, which is too vague in two cases:
    // - In a string of several lines, such as a script, the variable may be on a later line.
    // - If no field has the variable, `findStringWith` has returned the whole object. The variable
    //   then comes from a patch or from a generator's file.
    const isInOwnFile = field !== written;
    const exact = isInOwnFile
      ? findInFiles([field.file], expression, fieldLine)
      : findInFiles(listNonResourceFiles(tree), expression);
    if (exact === undefined || (isInOwnFile && exact.range.line === fieldLine)) {
      results.addFinding(diagnostic, tree);
      return;
    }
    const file = selected.nameOf(exact.file);
    results.addFinding({ ...diagnostic, file, range: exact.range, excerpt: undefined }, tree);
  }

  /** Reports each entry of `helmCharts` whose chart repository lacks the requested version. */
  addUnpublishedCharts({ omittedCharts = [], trees: [tree] = [] }: Rendering): void {
    for (const { position, reason } of omittedCharts)
      if (reason.isCertain)
        this.#deps.results.addFinding(
          placeAtLine(reason.message, position, this.#deps.selected.nameOf),
          tree,
        );
  }

  /** Warns of the parts of a tree that its build has left out, such as a remote base. */
  #warnOfIgnoredParts({ tree, index }: SelectedTree, { omittedCharts = [] }: Rendering): void {
    for (const { at, reason, downloadReason } of tree.buildBlockers) {
      // `helmCharts` needs no warning if all its charts were rendered.
      if (fieldNameOf(at) === 'helmCharts' && omittedCharts.length === 0) continue;
      const message = `built only in part, because ${downloadReason ?? reason}`;
      this.#add({ at, isAtKey: true, severity: 'warning', code: 'not-built', message }, tree);
    }
    // Kustomize rejects an unknown field in a kustomization. Flux rewrites the top kustomization
    // before the build and drops such a field, so there it is only a warning.
    for (const mistake of index.read(tree.top.file).mistakes)
      if (mistake.code === 'unknown-field')
        this.#add(
          { ...mistake, severity: 'warning', message: `Flux ignores the ${mistake.message}` },
          tree,
        );
  }

  /** Reports an error of a rendering at the most specific place that is known for it. */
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
      // Helm has failed for an entry of `helmCharts`.
      this.#deps.chartFailures.addFailure(helmFailure, tree);
    } else if (manifest?.written !== undefined) {
      // Flux cannot substitute the variables of one object. The message starts with
      // `manifest.source`, and the finding replaces that prefix with the object's kind and name.
      const { kind, metadata } = manifest.object;
      const reason = `${kind} ${metadata.name ?? ''}${message.slice(manifest.source.length)}`;
      const at = findStringWith(manifest.written, '${');
      this.#add({ at, code: 'build-failed', message: reason }, tree);
    } else if (tree !== undefined && buildFailure !== undefined) {
      // Kustomize has failed. Its message is used only if the tree has no known mistake, such as a
      // missing file, because a known mistake is more precise.
      const explain = (): KustomizeProblem =>
        explainBuildFailure(buildFailure, withPatchesOf(delivery, tree), this.#deps.index.sources);
      for (const problem of tree.mistakes.length > 0 ? tree.mistakes : [explain()])
        this.#addBuildFailure(problem, tree, owner);
    } else if (error.source !== undefined) {
      // A file cannot be read. A plain Argo CD directory has no tree, and needs no finding here,
      // because the ordinary check of each file reports the file's errors.
      if (tree !== undefined) this.#addUnreadable(message, error.source, tree);
    } else if (owner !== undefined) {
      // The controller rejects the owner's variables or values.
      this.addAtOwner(owner, findRejectedField(owner), { code: 'build-failed', message });
    }
  }

  /**
   * Reports a failed kustomize build. An owner may add fields to the kustomization that it builds,
   * as with `spec.components`. If such a field is at fault, the failure is reported at the owner,
   * because the kustomization's file does not have the field.
   */
  #addBuildFailure(problem: KustomizeProblem, tree: Tree, owner: KubeObject | undefined): void {
    const { at, ...mistake } = problem;
    const { content } = tree.top;
    const isInTopKustomization = at.document === content.document;
    const isInFile =
      content.document.value !== null && memberAt(content.value, at.path) !== undefined;
    if (owner !== undefined && isInTopKustomization && !isInFile) {
      const [path = ['spec']] = findPaths(owner['spec'], ['spec'], (value) => value === at.value);
      this.addAtOwner(owner, path, mistake);
      return;
    }
    // Kustomize's own message is vague, so an error in one of the tree's files may replace it.
    const isFromKustomizeMessage = tree.mistakes.length === 0;
    this.#add(problem, tree, { mayBeExplained: isFromKustomizeMessage });
  }

  /**
   * Reports a file that the build cannot read, unless the file's own check gives a clearer error.
   */
  #addUnreadable(message: string, source: FilePosition, tree: Tree): void {
    const diagnostic = placeAtLine(message, source, this.#deps.selected.nameOf);
    this.#deps.results.addFinding(diagnostic, tree, { mayBeExplained: true });
  }

  /** Reports a mistake at a field of a Flux or Argo CD object. */
  addAtOwner(owner: KubeObject, path: FieldPath, mistake: Mistake): void {
    const { provenance, results } = this.#deps;
    results.addFinding(provenance.place(owner, path, mistake), undefined);
  }

  /** @param options.mayBeExplained Whether an error in a file of the tree replaces this finding. */
  #add(problem: KustomizeProblem, tree: Tree | undefined, { mayBeExplained = false } = {}): void {
    const diagnostic = placeProblem(problem, this.#deps.selected.nameOf);
    this.#deps.results.addFinding(diagnostic, tree, { mayBeExplained });
  }
}

const undefinedVariable = { code: 'undefined-variable', severity: 'warning' } as const;

/** Matches each field with a path of the repository, such as `spec.sources.0.path`. */
const pathField =
  /^spec\.(?:path|chart\.spec\.chart|sources?\.(?:\d+\.)?(?:path|helm\.valueFiles\.\d+))$/;
/** Matches each field with the version of a chart, such as `spec.source.targetRevision`. */
const versionField = /^spec\.(?:chart\.spec\.version|sources?\.(?:\d+\.)?targetRevision)$/;
const chartField = /^spec\.chart(?:Ref)?$/;

const findFields = (owner: KubeObject, dottedPath: RegExp): FieldPath[] =>
  findPaths(owner['spec'], ['spec'], (_, path) => dottedPath.test(path.join('.')));

/** Returns the owner's field that names a missing path, or else its first field with any path. */
function findPathField(owner: KubeObject, missingPath: string): FieldPath {
  const fields = findFields(owner, pathField);
  const exact = fields.find((field) => stringOrEmpty(memberAt(owner, field)).endsWith(missingPath));
  return exact ?? fields[0] ?? ['spec'];
}

/** Tags a finding in a cluster that nothing applies, so that it is reported as a warning. */
const markIfUndeployed = (diagnostic: Diagnostic, { type }: Cluster): Diagnostic =>
  type === 'undeployed' ? withFact(diagnostic, 'undeployed-delivery') : diagnostic;

/** Whether an error, such as a bad substitution, leaves the other objects of its build usable. */
const concernsOneManifest = (error: RenderError): boolean =>
  error.type === 'unspecific' && error.manifest !== undefined;

/**
 * Reports an Application whose source sets `directory`, although its path has a kustomization.yaml.
 * Argo CD then runs no kustomize, and tries to apply that file as an object.
 */
function findUnbuiltKustomization({ manifest, errors, trees = [] }: Delivery): Problem[] {
  const file = errors.flatMap(({ source }) => source?.file ?? []).find(isKustomizationFile);
  // Without a tree, kustomize has not run, so an error in a kustomization.yaml means that the file
  // was read as a manifest.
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

/** Describes the build of a kustomization with `helmCharts` that no delivery applies. */
const noDelivery: TreeDelivery = {
  isLiteral: false,
  listPatches: () => [],
  findCause: () => undefined,
};

/**
 * Returns the first string field of an object that contains the text, or else the object itself.
 */
const findStringWith = (object: SourceField, text: string): SourceField =>
  listDescendants(object).find(({ value }) => stringOrEmpty(value).includes(text)) ?? object;

/** Returns the files that a tree uses as anything but a resource, such as its patches. */
const listNonResourceFiles = (tree: Tree | undefined): string[] =>
  [...(tree?.roles ?? [])].flatMap(([file, role]) => (role === 'resource' ? [] : file));

/** Returns the first occurrence of a text in the first file that has one. */
function findInFiles(
  files: readonly string[],
  text: string,
  firstLine?: number,
): { file: string; range: DiagnosticRange } | undefined {
  for (const file of files) {
    const range = findText(file, text, firstLine);
    if (range !== undefined) return { file, range };
  }
  return undefined;
}

/**
 * Returns the field for which the controller rejects an owner: a variable with an invalid name, or
 * else `valuesFrom` or `postBuild` as a whole.
 */
function findRejectedField(owner: KubeObject): FieldPath {
  const names = Object.keys(getObject(owner, 'spec', 'postBuild', 'substitute') ?? {});
  const invalid = names.find((name) => !isVariableName(name));
  if (invalid !== undefined) return ['spec', 'postBuild', 'substitute', invalid];
  return ['spec', isSet(owner, 'spec', 'valuesFrom') ? 'valuesFrom' : 'postBuild'];
}

/**
 * Decides how the objects of one tree are checked:
 * - `listed`: the objects are as their files have them, so checking those files is enough.
 * - `built`: the built objects are checked.
 * - `undelivered`: Flux's build would fail, so there are no objects to check.
 * @param deliveryManifests The output of all trees and charts of the delivery.
 */
function toOutcome(tree: Tree, deliveryManifests: readonly RenderedManifest[]): TreeOutcome {
  // This keeps the objects from the tree's files, and those whose file is unknown. An object with a
  // `helmRun` comes from a chart, and is checked by charts/chart-checks.ts.
  const manifests = deliveryManifests.filter(
    ({ helmRun, written }) =>
      helmRun === undefined && tree.roles.has(written?.file ?? tree.top.file),
  );
  // `origin` is set only for a manifest that was read directly, without running kustomize.
  const readDirectly = manifests.filter(({ origin }) => origin !== undefined);
  // A repeated YAML key fails Flux's own build. The ordinary check of the file reports that key.
  if (readDirectly.some(({ origin }) => origin?.parsed.overwritesKeys))
    return { type: 'undelivered' };
  const isAsWritten = ({ object, written }: RenderedManifest): boolean =>
    equalJson(object, written?.value) && !hasPlaceholder(written?.document.text);
  if (readDirectly.length > 0 && manifests.every(isAsWritten)) return { type: 'listed' };
  return { type: 'built', objects: manifests.map((it) => toBuiltObject(it, tree)) };
}
