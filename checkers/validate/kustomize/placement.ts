// Relates the objects of a tree to the edits that change them. After a build, it finds the line
// that the user must correct: a wrong image, for example, is reported in the last patch that sets
// it. Without a build, it estimates whether an edit would remove a problem.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { getString, isEmpty } from '../../../apiserver/apimachinery/field-accessors.js';
import { equalJson, stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import { stringOrEmpty, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.js';
import type { FieldPath } from '../../../apiserver/apimachinery/yaml/source-map.js';
import type { Diagnostic, Fix } from '../../../client/diagnostics/diagnostic.js';
import { withLineBreaksOf } from '../../../client/diagnostics/fixes.js';
import { Locator } from '../../../client/diagnostics/locator.js';
import {
  hasPlaceholder,
  memberAt,
  needsQuotes,
  type Problem,
} from '../../../client/diagnostics/problem.js';
import { getOrCompute } from '../../../runtime/collections.js';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.js';
import type { Layer, Tree } from '../../repository/kustomize/tree.js';
import {
  readText,
  selectFields,
  selectString,
  type SourceFiles,
} from '../../repository/files/source-files.js';
import { withFact } from '../findings/facts.js';
import { mayBeFilledIn } from '../findings/placeholders.js';
import type { ObjectName } from '../input.js';
import { realPathOf } from '../survey.js';
import type { BuiltObject } from './built-object.js';
import { listDeliveredNames, type DeliveryEdits } from './delivery-edits.js';
import { hasOpaquePlugin, listEdits, setsSelectors, type Edit, type ScopedEdit } from './edits.js';
import type { SelectedTree, TreeDelivery } from './select-trees.js';
import { listChangedKeys, mayBeSelected, toCandidate } from './target.js';
import { mayOverride, traceField, type Trace } from './trace-field.js';
import { ambiguousScalar } from './tree-outcome.js';

/**
 * Turns a problem that already has its source field, such as a missing resource, into a diagnostic.
 */
export function placeProblem(
  { at, ...problem }: KustomizeProblem,
  nameOf: (file: string) => string,
): Diagnostic {
  const locator = new Locator(nameOf(at.file), at.document, () => false);
  const { fixes = [], ...placed } = locator.atFieldWithFixes(
    { ...problem, path: at.path },
    { object: {}, path: [] },
  );
  const diagnostic = fixes.length > 0 ? { ...placed, fixes } : placed;
  const isReference = problem.code === 'missing-file' || problem.code === 'missing-reference';
  return isReference && mayBeFilledIn(stringOrEmpty(at.value))
    ? withFact(diagnostic, 'from-placeholder')
    : diagnostic;
}

interface TreeEdits {
  /**
   * The unsaved text of the tree's patches and kustomizations. If it changes, `edits` is outdated.
   */
  readonly stamp: string;
  readonly edits: readonly ScopedEdit[];
  /** A cache of the results of `mayComplete`. */
  readonly completable: WeakMap<JsonObject, boolean>;
}

/** The edits are cached, because an editor checks the same tree again at each keystroke. */
const editsByTree = new WeakMap<Tree, TreeEdits>();

function findTreeEdits(tree: Tree, sources: SourceFiles): TreeEdits {
  const stamp = [...sources.unsavedTexts]
    .filter(([file]) => tree.roles.has(file) && tree.roles.get(file) !== 'resource')
    .join('\0');
  const known = editsByTree.get(tree);
  if (known?.stamp === stamp) return known;
  const found: TreeEdits = { stamp, edits: listEdits(tree, sources), completable: new WeakMap() };
  editsByTree.set(tree, found);
  return found;
}

export class Placement {
  readonly #tree: Tree;
  readonly #sources: SourceFiles;
  readonly #delivery: TreeDelivery | undefined;
  readonly #deliveryEdits: DeliveryEdits | undefined;
  readonly #nameOf: (file: string) => string;
  readonly #locators = new Map<ParsedDocument, Locator>();
  /** The edits are read at their first use, because a tree without problems does not need them. */
  #edits: TreeEdits | undefined;

  /** @param nameOf Returns the name in the report for a real path. */
  constructor(
    { tree, index, delivery, deliveryEdits }: SelectedTree,
    nameOf: (file: string) => string,
  ) {
    this.#tree = tree;
    this.#sources = index.sources;
    this.#delivery = delivery;
    this.#deliveryEdits = deliveryEdits;
    this.#nameOf = nameOf;
  }

  /** Finds the source of a field of a built object. */
  trace({ object, origin }: Pick<BuiltObject, 'object' | 'origin'>, path: FieldPath): Trace {
    const field = { ...toCandidate(object, origin, this.#tree), path };
    // No edit sets `kind`. This shortcut avoids reading the edits for each `missing-schema`
    // warning.
    if (path[0] === 'kind') return traceField(field, origin, []);
    // An object from `helmCharts` is in no file of the tree, so the edits of any layer may apply.
    const edits = this.#tree.roles.has(origin.file)
      ? this.#editsFor(origin.file)
      : this.#treeEdits.edits;
    return traceField(field, origin, edits);
  }

  /**
   * Turns a problem of a built object into a diagnostic in the file that sets the faulty field.
   * @param workingFixes The fixes that are known to correct the built object. No other is offered.
   */
  atBuiltField(
    problem: Problem,
    workingFixes: readonly Fix[],
    builtObject: BuiltObject,
  ): Diagnostic {
    const { object, document } = builtObject;
    const { path, related } = problem;
    const trace = this.trace(builtObject, path);
    const cause = this.#delivery?.findCause(problem, object, trace);
    const { edit } = trace;
    const { at, depth } = cause === undefined ? trace : { at: cause, depth: path.length };
    const other = related && this.trace(builtObject, related.path);
    const isWrittenAsBuilt =
      edit.type !== 'copy' && equalJson(at.value, memberAt(object, path.slice(0, depth)));
    const role = this.#tree.roles.get(at.file);
    // A fix is offered only if a resource or a patch file has the value exactly as it was built.
    // Anywhere else, as in an inline patch, the fix might not fit the text.
    const isEditable =
      isWrittenAsBuilt &&
      cause === undefined &&
      edit.type === 'merge' &&
      at.path.length === depth &&
      (role === 'resource' || role === 'patch');
    const { fixes = [], ...placed } = this.#locatorOf(at.file, at.document).atFieldWithFixes(
      {
        ...problem,
        // The path stops before a list index that was not traced, because patches can reorder
        // items.
        path: typeof path[depth] === 'number' ? at.path : [...at.path, ...path.slice(depth)],
        related:
          related !== undefined && other?.at.document === at.document
            ? { label: related.label, path: other.at.path }
            : undefined,
        changes: isEditable ? problem.changes : undefined,
      },
      { object, path: [] },
    );
    // A JSON patch of a Secret has no `kind`, so its own locator would not hide the values. Such a
    // diagnostic gets no excerpt and no fixes.
    const built = this.#locatorOf(at.file, document);
    const isRevealing = built.holdsSecret && !this.#locatorOf(at.file, at.document).holdsSecret;
    const ownFixes = fixes
      .filter(({ title }) => !isRevealing && workingFixes.some((it) => it.title === title))
      .map((fix) => withLineBreaksOf(readText(at.file), fix));
    const lacksQuotesInVariable = needsQuotes(problem) && hasPlaceholder(at.value);
    return {
      ...placed,
      field: built.fieldName(path),
      ...(lacksQuotesInVariable && {
        hint: 'Flux removes quotes around a variable, so put them into its value',
      }),
      ...(isRevealing && { excerpt: undefined }),
      ...(ownFixes.length > 0 && { fixes: ownFixes }),
    };
  }

  /**
   * Whether a problem of a written object could disappear in the build, as when a patch replaces the
   * value.
   */
  mayBeOverridden({ path, code }: Problem, object: JsonObject, file: string): boolean {
    if (code === 'wrong-type' && this.#becomesString(object, path, file)) return true;
    if (code === 'missing-field' && path.at(-1) === 'namespace' && this.#setsNamespace(file))
      return true;
    const field = { ...toCandidate(object, { file, value: object }, this.#tree), path };
    const text = stringifyJson(memberAt(object, path) ?? null);
    return (
      this.#listVariables().some((name) => text.includes(`$(${name})`)) ||
      this.#editsFor(file).some((edit) => edit.at.file !== file && mayOverride(edit, field))
    );
  }

  /** Whether a patch, a replacement or a plugin may add a field to a written object. */
  mayComplete(object: JsonObject, file: string): boolean {
    const { completable } = this.#treeEdits;
    return getOrCompute(completable, object, () => this.#isTarget(object, file));
  }

  #isTarget(object: JsonObject, file: string): boolean {
    const candidate = toCandidate(object, { file, value: object }, this.#tree);
    const changedKeys = listChangedKeys(this.#layersOf(file));
    return (
      this.#tree.layers.some(hasOpaquePlugin) ||
      this.#editsFor(file).some(({ target }) => mayBeSelected(candidate, target, changedKeys))
    );
  }

  /**
   * Whether the problem is a missing selector or label, which a setting like `commonLabels` may
   * add.
   */
  mayBeSuppliedByLabels({ path, code }: Problem, object: JsonObject, file: string): boolean {
    const isAbsent = code === 'missing-field' || isEmpty(memberAt(object, path) ?? null);
    return (
      isAbsent &&
      path.some((key) => key === 'selector' || key === 'labels') &&
      this.#layersOf(file).some(setsSelectors)
    );
  }

  /** Estimates the name and the namespace that an object of a file has after the build. */
  listBuiltNames(written: ObjectName, file: string): ObjectName[] {
    let { name, namespace } = written;
    for (const { kustomization } of this.#layersOf(file)) {
      const { content } = kustomization;
      name = selectString(content, 'namePrefix') + name + selectString(content, 'nameSuffix');
      namespace = selectString(content, 'namespace') || namespace;
    }
    return listDeliveredNames({ ...written, name, namespace }, this.#deliveryEdits);
  }

  #layersOf(file: string): Layer[] {
    return this.#tree.layers.filter(({ scope }) => scope.has(file));
  }

  /**
   * Whether the build turns a value of the wrong type into a string. Kustomize does so for each
   * annotation, and for `yes` or `on`, which only YAML 1.1 reads as booleans.
   */
  #becomesString(object: JsonObject, path: Problem['path'], file: string): boolean {
    if (path.length === 3 && path[0] === 'metadata' && path[1] === 'annotations') return true;
    const name = getString(object, 'metadata', 'name');
    return (
      typeof memberAt(object, path) === 'boolean' &&
      this.#sources
        .objectsOf(file)
        .filter(({ value }) => getString(value, 'metadata', 'name') === name)
        .some(({ document }) => ambiguousScalar.test(document.text))
    );
  }

  #setsNamespace(file: string): boolean {
    if (this.#deliveryEdits?.setsNamespace === true) return true;
    return this.#tree.layers.some(
      ({ kustomization, scope }) =>
        scope.has(file) && selectString(kustomization.content, 'namespace') !== '',
    );
  }

  #editsFor(file: string): Edit[] {
    const own = this.#treeEdits.edits.filter(({ scope }) => scope.has(file));
    return [...own, ...(this.#deliveryEdits?.edits ?? [])];
  }

  get #treeEdits(): TreeEdits {
    return (this.#edits ??= findTreeEdits(
      withPatchesOf(this.#delivery, this.#tree),
      this.#sources,
    ));
  }

  #listVariables(): string[] {
    return this.#tree.layers
      .flatMap(({ kustomization }) => selectFields(kustomization.content, 'vars'))
      .map(({ value }) => getString(value, 'name'));
  }

  #locatorOf(file: string, document: ParsedDocument): Locator {
    return getOrCompute(
      this.#locators,
      document,
      () => new Locator(this.#nameOf(file), document, () => false),
    );
  }
}

/** Adds the patches of a delivery to the top layer, in the form of PatchTransformers. */
export function withPatchesOf(delivery: TreeDelivery | undefined, tree: Tree): Tree {
  if (delivery === undefined) return tree;
  const patches = delivery.listPatches();
  const layers = tree.layers.map((layer) =>
    layer.kustomization === tree.top
      ? { ...layer, plugins: [...layer.plugins, ...patches] }
      : layer,
  );
  return { ...tree, layers };
}

/** Places a failed build of which only the line is known. */
export const placeAtLine = (
  message: string,
  { file, line = 1 }: FilePosition,
  nameOf: (file: string) => string,
): Diagnostic => ({
  file: nameOf(realPathOf(file)),
  range: { line, column: 1, endColumn: 2 },
  severity: 'error',
  code: 'build-failed',
  message,
});
