// Turns what a delivery has built into outcomes of its trees, and its failures into findings.
import { getObject, isSet } from '../../../apiserver/apimachinery/field-accessors.js';
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import { stringOrEmpty, type KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import type { Source } from '../../report.js';
import { isVariableName } from '../../repository/flux/flux-variables.js';
import type { KustomizationIndex } from '../../repository/kustomize/kustomization-index.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import type { Finding } from '../../repository/kustomize/kustomization.js';
import type { Delivery, DeliveryContent } from '../../repository/model/delivery.js';
import {
  findPaths,
  hasPlaceholder,
  memberAt,
  type FieldPath,
} from '../../../client/diagnostics/problem.js';
import { RemoteSource } from '../../repository/model/not-rendered.js';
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
import { explainBuildFailure } from '../kustomize/build-failure.js';
import { toBuiltObject } from '../kustomize/built-object.js';
import { placeFinding, withPatchesOf } from '../kustomize/placement.js';
import type { SelectedTree, TreeDelivery } from '../kustomize/select-trees.js';
import type { TreeOutcome } from '../kustomize/tree-outcome.js';
import { realPathOf } from '../survey.js';
import type { DeployedResults } from './deployed-results.js';
import type { Provenance } from './provenance.js';
import type { SelectedFiles } from './selected-files.js';

export interface DeliveryChecksDeps {
  readonly index: KustomizationIndex;
  readonly selected: SelectedFiles;
  readonly provenance: Provenance;
  readonly charts: ChartChecks;
  readonly chartFailures: ChartFailures;
  readonly results: DeployedResults;
}

/** A finding without its place. */
type Mistake = Omit<Finding, 'at'>;

export class DeliveryChecks {
  readonly #deps: DeliveryChecksDeps;

  constructor(deps: DeliveryChecksDeps) {
    this.#deps = deps;
  }

  /**
   * Reports why a delivery, or a part of it, was not rendered.
   * @param isExample Whether no cluster of the repository has the object, so that its path may be made up.
   */
  addOmissions(
    { key, manifest: owner, omissions = [], remoteBases }: Delivery,
    { isExample }: { isExample: boolean },
  ): void {
    const { provenance, results } = this.#deps;
    const remote = (remoteBases?.urls ?? []).map(
      (url) => new RemoteSource(describeRemoteBase(url)),
    );
    for (const reason of [...omissions, ...remote]) {
      results.addNotRendered('delivery', key, provenance.fileOf(owner), reason);
      const { type, message, advice = '', isCertain = false } = reason.mistake ?? {};
      // `try` reports the other mistakes, which are references to objects.
      if (type !== 'missing-path' || message === undefined || hasPlaceholder(message)) continue;
      const isPath = (_: unknown, path: FieldPath): boolean =>
        /^spec\.(?:path|chart\.spec\.chart|sources?\.(?:\d+\.)?path)$/.test(path.join('.'));
      this.addAtOwner(owner, findPaths(owner['spec'], ['spec'], isPath)[0] ?? ['spec'], {
        ...((!isCertain || isExample) && { severity: 'warning' }),
        code: 'missing-file',
        message,
        hint: advice.replace(/^; /, '') || undefined,
      });
    }
  }

  /** @param owner The Flux or Argo CD object. A root with `helmCharts` has none. */
  addBuild(build: Rendering & Partial<DeliveryContent>, owner: KubeObject | undefined): void {
    const { index, provenance, results } = this.#deps;
    const { trees = [], errors, manifests, mistakes = [] } = build;
    // Only a Kustomization that a delivery has applied is known not to get variables from a patch.
    const isLiteral =
      owner?.kind === 'Kustomization' &&
      build.variables === undefined &&
      provenance.isDelivered(owner);
    const delivery = owner === undefined ? noDelivery : provenance.deliveryOf(owner, { isLiteral });
    const hasFailed = errors.some((it) => it.type !== 'unspecific' || it.manifest === undefined);
    for (const tree of trees) {
      const selected = { tree, index, delivery };
      results.addOutcome(
        selected,
        hasFailed ? { type: 'undelivered' } : toOutcome(tree, manifests),
      );
      if (!hasFailed) this.#addGaps(selected, build);
    }
    for (const { position } of manifests) if (position) results.markRendered(position.file);
    this.#deps.charts.addEdited(
      manifests,
      trees.map((tree) => ({ tree, index, delivery })),
      owner,
    );
    for (const error of errors) this.#addError(error, trees, delivery, owner);
    for (const { severity, use, message, advice = '' } of mistakes) {
      // Before Flux 2.9, an undefined variable is empty, and the check of the object judges that.
      if (severity !== 'error' || use?.written === undefined) continue;
      const at = findUse(use.written, `\${${use.name}`);
      const hint = advice.replace(/^; /, '');
      this.#add({ at, code: 'build-failed', message, hint }, trees[0]);
    }
  }

  /** Reports the parts of a tree that its build has left out. */
  #addGaps({ tree, index }: SelectedTree, { omittedCharts = [] }: Rendering): void {
    for (const { at, reason } of tree.obstacles) {
      if (fieldNameOf(at) === 'helmCharts' && omittedCharts.length === 0) continue;
      const message = `built only in part, because ${reason}`;
      this.#add({ at, isAtKey: true, severity: 'warning', code: 'not-built', message }, tree);
    }
    // The build has succeeded, so it was that of Flux, which drops such a field.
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
    // The renderer of charts has reported the failure of a release.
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
      const explain = (): Finding =>
        explainBuildFailure(buildFailure, withPatchesOf(delivery, tree), this.#deps.index.sources);
      for (const finding of tree.mistakes.length > 0 ? tree.mistakes : [explain()])
        this.#addFailure(finding, tree, owner);
    } else if (error.source !== undefined) {
      // The files of a plain Argo CD directory are checked as they are.
      if (tree !== undefined) this.#addUnreadable(message, error.source, tree);
    } else if (owner !== undefined) {
      this.addAtOwner(owner, findBadInput(owner), { code: 'build-failed', message });
    }
  }

  /** A failure about a field that only the delivery sets, such as a component, is placed there. */
  #addFailure(finding: Finding, tree: Tree, owner: KubeObject | undefined): void {
    const { at, ...mistake } = finding;
    const { content } = tree.top;
    const isInTop = at.document === content.document;
    const isWritten =
      content.document.value !== null && memberAt(content.value, at.path) !== undefined;
    if (owner === undefined || !isInTop || isWritten) {
      this.#add(finding, tree, tree.mistakes.length === 0);
      return;
    }
    const [path = ['spec']] = findPaths(owner['spec'], ['spec'], (value) => value === at.value);
    this.addAtOwner(owner, path, mistake);
  }

  /** The check of the file explains most such errors better. */
  #addUnreadable(message: string, source: Source, tree: Tree): void {
    const file = this.#deps.selected.nameOf(realPathOf(source.file));
    const range = { line: source.line ?? 1, column: 1, endColumn: 2 };
    const diagnostic: Diagnostic = {
      file,
      range,
      severity: 'error',
      code: 'build-failed',
      message,
    };
    this.#deps.results.addFinding(diagnostic, tree, { mayBeExplained: true });
  }

  addAtOwner(owner: KubeObject, path: FieldPath, mistake: Mistake): void {
    const { provenance, results } = this.#deps;
    results.addFinding(provenance.place(owner, path, mistake), undefined);
  }

  #add(finding: Finding, tree: Tree | undefined, mayBeExplained = false): void {
    const diagnostic = placeFinding(finding, this.#deps.selected.nameOf);
    this.#deps.results.addFinding(diagnostic, tree, { mayBeExplained });
  }
}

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
  // A manifest has its `origin` only if kustomize has not run.
  const plain = manifests.filter(({ origin }) => origin !== undefined);
  // Flux's own build would fail, and the check of the file explains why.
  if (plain.some(({ origin }) => origin?.parsed.overwritesKeys)) return { type: 'undelivered' };
  const isAsWritten = ({ object, written }: RenderedManifest): boolean =>
    equalJson(object, written?.value) && !hasPlaceholder(written?.document.text);
  if (plain.length > 0 && manifests.every(isAsWritten)) return { type: 'listed' };
  return { type: 'built', objects: manifests.map((it) => toBuiltObject(it, tree)) };
}
