// Records which rendering has produced each object of a cluster, to answer two questions about a
// Flux or Argo CD object:
// - Where is one of its fields written? (`find`, `findValue` and `place`)
// - Can a file that the user has selected change it? (`isAffected`)
//
// The object's own file is not enough to answer them, because the object is often the output of
// another build. For example, the Flux Kustomization `apps` may apply the Kustomization `web`,
// whose file has `path: ./web/${ENV}`. A patch of `apps` may replace that path, and `ENV` comes
// from the `postBuild` of `apps`. Here, `apps` is the owner of `web`: the Flux or Argo CD object
// that applies it. An owner with all that it applies is a delivery.
import { join } from 'node:path';
import { getObjects, getString, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  stringOrEmpty,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import type { Diagnostic, DiagnosticRange } from '../../../client/diagnostics/diagnostic.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { gitOpsKindOf } from '../../repository/clusters/collect-deliveries.ts';
import { isInside } from '../../repository/files/root.ts';
import { targetOf } from '../../repository/flux/flux-references.ts';
import type { KustomizationIndex } from '../../repository/kustomize/kustomization-index.ts';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import { findPaths, memberAt, type FieldPath } from '../../../client/diagnostics/problem.ts';
import type { KnownManifests } from '../../repository/model/known-manifests.ts';
import type { HelmRun, RenderedManifest } from '../../repository/model/rendering.ts';
import {
  listDescendants,
  readText,
  type SourceField,
} from '../../repository/files/source-files.ts';
import { withFact, type FoundDiagnostic, type WithFacts } from '../findings/facts.ts';
import { placeProblem, Placement } from '../kustomize/placement.ts';
import type { TreeDelivery } from '../kustomize/select-trees.ts';
import { toCandidate } from '../kustomize/target.ts';
import { traceField, type Trace } from '../kustomize/trace-field.ts';
import { realPathOf } from '../survey.ts';
import { findFaultySetting, findFaultyVariable, type Variable } from './delivery-causes.ts';
import {
  locateInlineValue,
  locateReferencedValue,
  readReferencedValues,
} from './delivery-values.ts';
import type { SelectedFiles } from './selected-files.ts';

/**
 * The rendering that has produced an object: that of a delivery, or that of an entrypoint, which is
 * the start of a cluster, such as `clusters/prod`.
 */
export interface Producer {
  /** The kustomizations that were built, each with all files that it includes. */
  readonly trees: readonly Tree[];
  /** The Flux or Argo CD object of the delivery. An entrypoint has none. */
  readonly owner: KubeObject | undefined;
}

interface ObjectRecord extends Producer {
  readonly manifest: RenderedManifest;
  /** The objects of the same cluster. */
  readonly cluster: KnownManifests;
}

/** Captures the name in a value that is only `${NAME}`. */
const wholeVariable = /^"?\$\{(\w+)\}"?$/;

export class Provenance {
  readonly #index: KustomizationIndex;
  readonly #selected: SelectedFiles;
  readonly #realPaths = new Map<string, string>();
  readonly #records = new WeakMap<KubeObject, ObjectRecord>();

  constructor(index: KustomizationIndex, selected: SelectedFiles) {
    this.#index = index;
    this.#selected = selected;
  }

  /**
   * Records the output of one rendering.
   * @param objects The copies that `cluster` stores of the objects in `manifests`, in the same
   *   order. Pass the same instances to the other methods, which look an object up by identity.
   */
  add(
    objects: readonly KubeObject[],
    manifests: readonly RenderedManifest[],
    producer: Producer,
    cluster: KnownManifests,
  ): void {
    for (const [index, object] of objects.entries()) {
      const manifest = manifests[index];
      if (manifest !== undefined) this.#records.set(object, { ...producer, manifest, cluster });
    }
  }

  /** Returns the run of Helm that has rendered an object, if it comes from a chart. */
  helmRunOf(object: KubeObject): HelmRun | undefined {
    return this.#records.get(object)?.manifest.helmRun;
  }

  /** Returns the real path of the file or the chart template in which an object is written. */
  fileOf(object: KubeObject): string {
    const { manifest, owner } = this.#records.get(object) ?? {};
    const name = manifest?.position?.file ?? '.';
    const file = getOrCompute(this.#realPaths, name, () => realPathOf(name));
    // A downloaded chart has no file in the repository, so the file of the owner is used.
    const isFromDownloadedChart =
      manifest?.helmRun !== undefined && !isInside(this.#index.repository.root, file);
    return isFromDownloadedChart && owner !== undefined ? this.fileOf(owner) : file;
  }

  /**
   * Whether a selected file can change an object, or a ConfigMap or a Secret from which the object
   * takes variables or values.
   */
  isAffected(object: KubeObject): boolean {
    return (
      this.#selected.hasAll ||
      [object, ...this.#listDataObjects(object)].some((it) => this.#hasSelectedInput(it))
    );
  }

  /**
   * Whether a selected file is an input of the object: its own file, its chart and values files, a
   * kustomization or a patch of its build, or an input of its owner.
   */
  #hasSelectedInput(object: KubeObject): boolean {
    const record = this.#records.get(object);
    if (record === undefined) return false;
    const { manifest, trees, owner } = record;
    const { helmRun } = manifest;
    const inputs = [
      this.fileOf(object),
      ...(helmRun === undefined
        ? []
        : [helmRun.chart, ...helmRun.values.flatMap((it) => it.file ?? [])]),
      // The other resources of the same build have no effect on this object.
      ...trees.flatMap(({ roles }) =>
        [...roles.keys()].filter((file) => roles.get(file) !== 'resource'),
      ),
    ];
    return (
      inputs.some((it) => this.#selected.has(it)) ||
      (owner !== undefined && this.#hasSelectedOwnerInput(owner, object))
    );
  }

  /**
   * Whether a selected file is an input of the owner that applies `object`.
   *
   * The owner's ConfigMaps and Secrets count only if `object` is a Flux or Argo CD object. That
   * prevents endless recursion: a Kustomization may apply the ConfigMap with its own variables.
   */
  #hasSelectedOwnerInput(owner: KubeObject, object: KubeObject): boolean {
    const dataObjects = gitOpsKindOf(object) === undefined ? [] : this.#listDataObjects(owner);
    return [owner, ...dataObjects].some((it) => this.#hasSelectedInput(it));
  }

  /**
   * Returns the ConfigMaps and Secrets that `substituteFrom` and `valuesFrom` name, in their order.
   */
  #listDataObjects(owner: KubeObject): KubeObject[] {
    const cluster = this.#records.get(owner)?.cluster;
    return [
      ...getObjects(owner, 'spec', 'postBuild', 'substituteFrom'),
      ...getObjects(owner, 'spec', 'valuesFrom'),
    ].flatMap((reference) => cluster?.findManifest(targetOf(reference, owner)) ?? []);
  }

  /**
   * Returns where a field of an object is written, which may be in a patch. For a missing field, it
   * returns the closest ancestor. For a value that is only `${NAME}`, it returns the definition of
   * that variable. The result is undefined if a chart has rendered the object.
   */
  find(object: KubeObject, path: FieldPath): SourceField | undefined {
    const trace = this.#trace(object, path);
    const owner = this.#records.get(object)?.owner;
    const variableName = wholeVariable.exec(stringOrEmpty(trace?.at.value))?.[1];
    if (owner === undefined || variableName === undefined) return trace?.at;
    return this.#findVariable(owner, variableName)?.at ?? trace?.at;
  }

  /**
   * Returns the diagnostic for a mistake in a field of a Flux or Argo CD object, with the file and
   * the line at which that field is written.
   */
  place(
    owner: KubeObject,
    path: FieldPath,
    { facts = [], ...mistake }: Omit<KustomizeProblem, 'at'> & WithFacts,
  ): FoundDiagnostic {
    return facts.reduce(withFact, this.#locateMistake(owner, path, mistake));
  }

  #locateMistake(
    owner: KubeObject,
    path: FieldPath,
    mistake: Omit<KustomizeProblem, 'at'>,
  ): Diagnostic {
    const { nameOf } = this.#selected;
    const at = this.find(owner, path);
    const { code, message, hint, severity = 'error' } = mistake;
    const { apiVersion, kind, metadata } = owner;
    // The diagnostic names the object, so that an --ignore pattern can apply to this object alone.
    const object = { apiVersion, kind, namespace: metadata.namespace, name: metadata.name ?? '' };
    if (at !== undefined) return { ...placeProblem({ ...mistake, at }, nameOf), object };
    // A chart has rendered the object, so the field has no known position. The field's text is
    // searched for in the template, and then in the chart's values files.
    const file = this.fileOf(owner);
    const text = stringOrEmpty(memberAt(owner, path));
    const range = findText(file, text);
    const value = range === undefined ? this.#findInValuesFiles(owner, text) : undefined;
    // The excerpt is removed, because a neighboring line of a values file may have a credential.
    if (value !== undefined)
      return { ...placeProblem({ ...mistake, at: value }, nameOf), excerpt: undefined, object };
    return { file: nameOf(file), ...(range && { range }), severity, code, message, hint, object };
  }

  /**
   * Searches the values files of the chart that has rendered an object for a value with this text.
   * The result is undefined unless exactly one value matches.
   */
  #findInValuesFiles(object: KubeObject, text: string): SourceField | undefined {
    const run = this.#records.get(object)?.manifest.helmRun;
    if (run === undefined || text === '') return undefined;
    const files = [join(run.chart, 'values.yaml'), ...run.values.flatMap((it) => it.file ?? [])];
    const matches = [...new Set(files.map(realPathOf))]
      .filter((file) => isInside(this.#index.repository.root, file))
      .flatMap((file) => this.#index.sources.documentsOf(file))
      .flatMap((document) => listDescendants(document))
      .filter(({ value }) => value === text);
    return matches.length === 1 ? matches[0] : undefined;
  }

  /**
   * Returns the file or the patch that last sets a field in the object's build, or undefined if a
   * chart has rendered the object. Unlike `find`, it does not follow a variable to its definition.
   */
  #trace(object: KubeObject, path: FieldPath): Trace | undefined {
    const record = this.#records.get(object);
    const origin = record?.manifest.written;
    if (record === undefined || origin === undefined || record.manifest.helmRun) return undefined;
    const tree = record.trees.find(({ roles }) => roles.has(origin.file));
    // An object outside any kustomization has no patches.
    if (tree === undefined) return traceField({ ...toCandidate(object, origin), path }, origin, []);
    const delivery = record.owner && this.deliveryOf(record.owner);
    const selected = { tree, index: this.#index, ...(delivery && { delivery }) };
    return new Placement(selected, this.#selected.nameOf).trace({ object, origin }, path);
  }

  /**
   * Returns the definition of a variable in the `postBuild` of a Flux Kustomization. As in Flux, a
   * later entry of `substituteFrom` overrides an earlier one, and `substitute` overrides them all.
   */
  #findVariable(owner: KubeObject, name: string): Variable | undefined {
    const candidates = [
      ...this.#listDataObjects(owner).flatMap((object) =>
        ['data', 'stringData'].map((field) => ({ object, path: [field, name] })),
      ),
      { object: owner, path: ['spec', 'postBuild', 'substitute', name] },
    ];
    const definition = candidates.findLast(
      ({ object, path }) => memberAt(object, path) !== undefined,
    );
    if (definition === undefined) return undefined;
    const { object, path } = definition;
    const text = stringOrEmpty(memberAt(object, path));
    const isEncoded = object.kind === 'Secret' && path[0] === 'data';
    const value = isEncoded ? Buffer.from(text, 'base64').toString() : text;
    // A value such as `${OTHER}` is followed to its own definition only in `substitute`, by `find`.
    // Doing so in a ConfigMap or a Secret could recurse forever, because a Kustomization may take
    // its variables from a ConfigMap that it applies itself.
    return {
      value,
      at: object === owner ? this.find(object, path) : this.#trace(object, path)?.at,
    };
  }

  /**
   * Returns where a HelmRelease or an Application sets a value of its chart, either inline or
   * through `valuesFrom`. It does not search values files.
   * @param path The path in the chart's values, such as `['image', 'tag']`.
   */
  findValue(owner: KubeObject, path: FieldPath): SourceField | undefined {
    const inline = locateInlineValue(owner, path, (field) => this.find(owner, field));
    if (inline !== undefined) return inline;
    // A later entry overrides an earlier one.
    for (const reference of getObjects(owner, 'spec', 'valuesFrom').toReversed()) {
      const key = this.#findValuesKey(owner, reference);
      const found = key && locateReferencedValue(reference, key, path, this.#index);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /**
   * Returns the YAML documents that an entry of `valuesFrom` reads. For a Secret it returns none,
   * so that no report quotes them.
   */
  findValuesText(owner: KubeObject, reference: JsonObject): SourceField[] {
    const key = reference['kind'] === 'Secret' ? undefined : this.#findValuesKey(owner, reference);
    return key === undefined ? [] : readReferencedValues(key, this.#index);
  }

  /**
   * Locates the key that an entry of `valuesFrom` reads, such as `data["values.yaml"]`.
   */
  #findValuesKey(owner: KubeObject, reference: JsonObject): SourceField | undefined {
    const target = this.#records.get(owner)?.cluster.findManifest(targetOf(reference, owner));
    if (target === undefined) return undefined;
    const key = getString(reference, 'valuesKey') || 'values.yaml';
    const field = isSet(target, 'stringData', key) ? 'stringData' : 'data';
    return this.#trace(target, [field, key])?.at;
  }

  /**
   * Returns two lookups for the check of the objects that a Flux or Argo CD object applies.
   * `listPatches` returns where the owner's patches are written. `findCause` returns the owner's
   * variable or setting that has made a built object invalid, if there is one.
   * @param options.isLiteral Whether it is certain that no variables are substituted.
   */
  deliveryOf(owner: KubeObject, { isLiteral = false } = {}): TreeDelivery {
    // A list named `patches` among a chart's values has no kustomize patches.
    const isPatch = (_: unknown, path: FieldPath): boolean =>
      path.at(-2) === 'patches' && !path.includes('values');
    return {
      isLiteral,
      listPatches: () =>
        findPaths(owner['spec'], ['spec'], isPatch).flatMap((path) => this.find(owner, path) ?? []),
      findCause: (problem, object, trace) => {
        const variable = findFaultyVariable(problem, trace, (it) => this.#findVariable(owner, it));
        if (variable !== undefined) return variable;
        const setting = findFaultySetting(owner, problem, object, trace);
        return setting && this.find(owner, setting);
      },
    };
  }

  /**
   * Whether a rendered delivery applies the object, so that all patches of the object are known.
   * That is not so for an object of an entrypoint, which an unknown tool may change.
   */
  isDelivered(object: KubeObject): boolean {
    return this.#records.get(object)?.owner !== undefined;
  }
}

/**
 * Returns the range of the first occurrence of a text in a file. It skips the lines before
 * `firstLine`, and those that are only a comment.
 */
export function findText(file: string, text: string, firstLine = 1): DiagnosticRange | undefined {
  if (text === '') return undefined;
  const lines = readText(file).split('\n');
  const lineIndex = lines.findIndex(
    (line, index) => index + 1 >= firstLine && line.includes(text) && !/^\s*#/.test(line),
  );
  const matchingLine = lines[lineIndex];
  if (matchingLine === undefined) return undefined;
  const column = matchingLine.indexOf(text) + 1;
  return { line: lineIndex + 1, column, endColumn: column + text.length };
}
