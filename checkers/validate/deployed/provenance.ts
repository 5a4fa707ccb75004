// Records which rendering has produced each object, to answer two questions: where is a field of a
// Flux or Argo CD object written, and can a selected file change it? Such an object is often the
// output of another build, so its `spec.path`, for example, may come from a patch or a variable.
import { join } from 'node:path';
import { getObjects, getString, isSet } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  stringOrEmpty,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import type { Diagnostic, DiagnosticRange } from '../../../client/diagnostics/diagnostic.js';
import { getOrCompute } from '../../../runtime/collections.js';
import { gitOpsKindOf } from '../../repository/clusters/collect-deliveries.js';
import { isInside } from '../../repository/files/root.js';
import { targetOf } from '../../repository/flux/flux-sources.js';
import type { KustomizationIndex } from '../../repository/kustomize/kustomization-index.js';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import { findPaths, memberAt, type FieldPath } from '../../../client/diagnostics/problem.js';
import type { KnownManifests } from '../../repository/model/known-manifests.js';
import type { HelmRun, RenderedManifest } from '../../repository/model/rendering.js';
import {
  listDescendants,
  readText,
  type SourceField,
} from '../../repository/files/source-files.js';
import { withFact, type FoundDiagnostic, type WithFacts } from '../findings/facts.js';
import { placeProblem, Placement } from '../kustomize/placement.js';
import type { TreeDelivery } from '../kustomize/select-trees.js';
import { toCandidate } from '../kustomize/target.js';
import { traceField, type Trace } from '../kustomize/trace-field.js';
import { realPathOf } from '../survey.js';
import { findFaultySetting, findFaultyVariable, type Variable } from './delivery-causes.js';
import {
  locateInlineValue,
  locateReferencedValue,
  readReferencedValues,
} from './delivery-values.js';
import type { SelectedFiles } from './selected-files.js';

/** One rendering: that of an entrypoint, or that of a delivery. */
export interface Producer {
  readonly trees: readonly Tree[];
  /** The Flux or Argo CD object. An entrypoint has none. */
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
   * @param objects The cluster's copy of each of `manifests`, in the same order.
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

  /** Returns the real path of the file or the template that has an object. */
  fileOf(object: KubeObject): string {
    const { manifest, owner } = this.#records.get(object) ?? {};
    const name = manifest?.position?.file ?? '.';
    const file = getOrCompute(this.#realPaths, name, () => realPathOf(name));
    // A downloaded chart has no file in the repository, so the file of its delivery is used.
    const isPulled =
      manifest?.helmRun !== undefined && !isInside(this.#index.repository.root, file);
    return isPulled && owner !== undefined ? this.fileOf(owner) : file;
  }

  /** Whether a selected file can change an object, or the variables and values that it takes. */
  isAffected(object: KubeObject): boolean {
    return (
      this.#selected.hasAll ||
      [object, ...this.#listReferencedObjects(object)].some((it) => this.#isChanged(it))
    );
  }

  /** Whether a selected file is an input of the object's rendering, or of a delivery above it. */
  #isChanged(object: KubeObject): boolean {
    const record = this.#records.get(object);
    if (record === undefined) return false;
    const { manifest, trees, owner } = record;
    const { helmRun } = manifest;
    const inputs = [
      this.fileOf(object),
      ...(helmRun === undefined
        ? []
        : [helmRun.chart, ...helmRun.values.flatMap((it) => it.file ?? [])]),
      // Another resource of the same tree has no effect on this object.
      ...trees.flatMap(({ roles }) =>
        [...roles.keys()].filter((file) => roles.get(file) !== 'resource'),
      ),
    ];
    return (
      inputs.some((it) => this.#selected.has(it)) ||
      (owner !== undefined && this.#isOwnerChanged(owner, object))
    );
  }

  /**
   * Whether a selected file changes the delivery that applies `object`. The delivery's variables
   * count only if `object` is a delivery too. For a ConfigMap they could recurse forever, because a
   * Kustomization may deliver the ConfigMap of its own variables.
   */
  #isOwnerChanged(owner: KubeObject, object: KubeObject): boolean {
    const data = gitOpsKindOf(object) === undefined ? [] : this.#listReferencedObjects(owner);
    return [owner, ...data].some((it) => this.#isChanged(it));
  }

  /** Returns the ConfigMaps and Secrets of `substituteFrom` and `valuesFrom`, in their order. */
  #listReferencedObjects(owner: KubeObject): KubeObject[] {
    const cluster = this.#records.get(owner)?.cluster;
    return [
      ...getObjects(owner, 'spec', 'postBuild', 'substituteFrom'),
      ...getObjects(owner, 'spec', 'valuesFrom'),
    ].flatMap((reference) => cluster?.findManifest(targetOf(reference, owner)) ?? []);
  }

  /**
   * Returns where a field of an object is written, or else its closest ancestor. For a value such
   * as `${NAME}`, it returns the variable's definition. The result is undefined for a chart's
   * output.
   */
  find(object: KubeObject, path: FieldPath): SourceField | undefined {
    const trace = this.#trace(object, path);
    const owner = this.#records.get(object)?.owner;
    const name = wholeVariable.exec(stringOrEmpty(trace?.at.value))?.[1];
    if (owner === undefined || name === undefined) return trace?.at;
    return this.#findVariable(owner, name)?.at ?? trace?.at;
  }

  /** Places a mistake at a field of a Flux or Argo CD object. */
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
    // With the object, a pattern of `ignore` can accept the mistake for one delivery.
    const object = { apiVersion, kind, namespace: metadata.namespace, name: metadata.name ?? '' };
    if (at !== undefined) return { ...placeProblem({ ...mistake, at }, nameOf), object };
    // A chart has rendered the object, so its template and its values are searched for the text.
    const file = this.fileOf(owner);
    const text = stringOrEmpty(memberAt(owner, path));
    const range = findText(file, text);
    const value = range === undefined ? this.#findInValuesFiles(owner, text) : undefined;
    // There is no excerpt, because a neighboring line of a values file may have a credential.
    if (value !== undefined)
      return { ...placeProblem({ ...mistake, at: value }, nameOf), excerpt: undefined, object };
    return { file: nameOf(file), ...(range && { range }), severity, code, message, hint, object };
  }

  /** Returns the only value with this text in the values files of the chart that wrote an object. */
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

  /** Follows a field back through the patches of its build. It does not follow variables. */
  #trace(object: KubeObject, path: FieldPath): Trace | undefined {
    const record = this.#records.get(object);
    const origin = record?.manifest.written;
    if (record === undefined || origin === undefined || record.manifest.helmRun) return undefined;
    const tree = record.trees.find(({ roles }) => roles.has(origin.file));
    if (tree === undefined) return traceField({ ...toCandidate(object, origin), path }, origin, []);
    const delivery = record.owner && this.deliveryOf(record.owner);
    const selected = { tree, index: this.#index, ...(delivery && { delivery }) };
    return new Placement(selected, this.#selected.nameOf).trace({ object, origin }, path);
  }

  /** Returns the definition of a Flux variable. `substitute` overrides `substituteFrom`. */
  #findVariable(owner: KubeObject, name: string): Variable | undefined {
    const candidates = [
      ...this.#listReferencedObjects(owner).flatMap((object) =>
        ['data', 'stringData'].map((field) => ({ object, path: [field, name] })),
      ),
      { object: owner, path: ['spec', 'postBuild', 'substitute', name] },
    ];
    const last = candidates.findLast(({ object, path }) => memberAt(object, path) !== undefined);
    if (last === undefined) return undefined;
    const { object, path } = last;
    const text = stringOrEmpty(memberAt(object, path));
    const isEncoded = object.kind === 'Secret' && path[0] === 'data';
    const value = isEncoded ? Buffer.from(text, 'base64').toString() : text;
    // A variable inside a ConfigMap's value is not followed. That could recurse forever, because a
    // Kustomization may deliver the ConfigMap of its own variables.
    return {
      value,
      at: object === owner ? this.find(object, path) : this.#trace(object, path)?.at,
    };
  }

  /** Returns where a HelmRelease or an Application sets a chart's value, other than in a values file. */
  findValue(owner: KubeObject, path: FieldPath): SourceField | undefined {
    const inline = locateInlineValue(owner, path, (field) => this.find(owner, field));
    if (inline !== undefined) return inline;
    for (const reference of getObjects(owner, 'spec', 'valuesFrom').toReversed()) {
      const key = this.#findKey(owner, reference);
      const found = key && locateReferencedValue(reference, key, path, this.#index);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Returns the documents that an entry of `valuesFrom` names, unless they are in a Secret. */
  findValuesText(owner: KubeObject, reference: JsonObject): SourceField[] {
    const key = reference['kind'] === 'Secret' ? undefined : this.#findKey(owner, reference);
    return key === undefined ? [] : readReferencedValues(key, this.#index);
  }

  /** Returns where the key that an entry of `valuesFrom` names is written. */
  #findKey(owner: KubeObject, reference: JsonObject): SourceField | undefined {
    const data = this.#records.get(owner)?.cluster.findManifest(targetOf(reference, owner));
    const key = getString(reference, 'valuesKey') || 'values.yaml';
    return (
      data && this.#trace(data, [isSet(data, 'stringData', key) ? 'stringData' : 'data', key])?.at
    );
  }

  /** Returns what a Flux or Argo CD object adds to its builds. */
  deliveryOf(owner: KubeObject, { isLiteral = false } = {}): TreeDelivery {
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

  /** Whether a rendered delivery has applied the object, so that all its patches are known. */
  isDelivered(object: KubeObject): boolean {
    return this.#records.get(object)?.owner !== undefined;
  }
}

/** Returns the first place of a text in a file, at or after a line, and outside a comment. */
export function findText(file: string, text: string, firstLine = 1): DiagnosticRange | undefined {
  if (text === '') return undefined;
  const lines = readText(file).split('\n');
  const index = lines.findIndex(
    (it, at) => at + 1 >= firstLine && it.includes(text) && !/^\s*#/.test(it),
  );
  const column = (lines[index]?.indexOf(text) ?? 0) + 1;
  return index < 0 ? undefined : { line: index + 1, column, endColumn: column + text.length };
}
