// Decides where in the user's files a problem of a kustomize build is reported, which is called
// placing it. A `Placement` knows the edits (patches, replacements, labels and so on) of one tree,
// which is a kustomization with all that it includes. It answers two kinds of question:
//
// - After a build, which line must the user correct? If the output has `replicas: two`,
//   `atBuiltField` reports that in the last patch that sets it, or else in the Deployment's file.
// - Without a build, as for an unsaved file in an editor, might an edit cure a problem? If the base
//   has `replicas: two` but a patch replaces the value, `mayBeOverridden` is true.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import { getString, isEmpty } from '../../../apiserver/apimachinery/field-accessors.ts';
import { equalJson, stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { stringOrEmpty, type JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.ts';
import type { FieldPath } from '../../../apiserver/apimachinery/yaml/source-map.ts';
import type { Diagnostic, Fix } from '../../../client/diagnostics/diagnostic.ts';
import { withLineBreaksOf } from '../../../client/diagnostics/fixes.ts';
import { Locator } from '../../../client/diagnostics/locator.ts';
import {
  hasPlaceholder,
  memberAt,
  needsQuotes,
  type Problem,
} from '../../../client/diagnostics/problem.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.ts';
import type { Layer, Tree } from '../../repository/kustomize/tree.ts';
import {
  readText,
  selectFields,
  selectString,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.ts';
import { withFact } from '../findings/facts.ts';
import { mayBeFilledIn } from '../findings/placeholders.ts';
import type { ObjectName } from '../input.ts';
import { realPathOf } from '../survey.ts';
import type { BuiltObject } from './built-object.ts';
import { listDeliveredNames, type DeliveryEdits } from './delivery-edits.ts';
import { hasOpaquePlugin, listEdits, setsSelectors, type Edit, type ScopedEdit } from './edits.ts';
import type { SelectedTree, TreeDelivery } from './select-trees.ts';
import { listChangedKeys, mayBeSelected, toCandidate } from './target.ts';
import { mayOverride, traceField, type Trace } from './trace-field.ts';
import { ambiguousScalar } from './tree-outcome.ts';

/** The cached edits of a tree, with the answers that were computed from them. */
interface TreeEdits {
  /**
   * The cache key: an editor's unsaved text of the tree's files. Resources hold no edits, and are
   * left out.
   */
  readonly unsavedText: string;
  readonly edits: readonly ScopedEdit[];
  /** The results of `mayComplete`. */
  readonly mayCompleteCache: WeakMap<JsonObject, boolean>;
}

/** The field of the user's files at which a problem of a built object is reported. */
interface ProblemSource {
  readonly at: SourceField;
  /** The number of keys of the problem's path that lead to `at`. */
  readonly depth: number;
  /** Whether a fix for the built object can be applied to the text at `at`. */
  readonly isFixable: boolean;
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

  /** Finds the resource file or the edit that sets a field of a built object. */
  trace({ object, origin }: Pick<BuiltObject, 'object' | 'origin'>, path: FieldPath): Trace {
    const field = { ...toCandidate(object, origin, this.#tree), path };
    // `kind` is always traced to the object's own file, because an edit hardly ever changes it.
    // Otherwise each `missing-schema` warning, which is reported at `kind`, would load the edits.
    if (path[0] === 'kind') return traceField(field, origin, []);
    // An object from `helmCharts` is in no file of the tree, so any of the tree's edits may apply.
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
    const { path } = problem;
    const { at, depth, isFixable } = this.#findSource(problem, builtObject);
    // The keys that the source lacks are appended: for a missing `spec.template`, `at` is only
    // `spec`. They are omitted if the first is a list index, which may mean another item in the
    // source.
    const pathInSource =
      typeof path[depth] === 'number' ? at.path : [...at.path, ...path.slice(depth)];
    const sourceLocator = this.#locatorOf(at.file, at.document);
    const { fixes = [], ...placed } = sourceLocator.atFieldWithFixes(
      {
        ...problem,
        path: pathInSource,
        related: this.#traceRelated(problem, builtObject, at.document),
        // The locator turns `changes`, such as "rename this key", into fixes of the source's text.
        changes: isFixable ? problem.changes : undefined,
      },
      { object, path: [] },
    );
    // A diagnostic in a JSON patch of a Secret gets no excerpt and no fixes. The patch has no
    // `kind: Secret`, so the source's locator would not hide its values.
    const builtLocator = this.#locatorOf(at.file, document);
    const wouldRevealSecret = builtLocator.holdsSecret && !sourceLocator.holdsSecret;
    const offeredFixes = fixes
      .filter(({ title }) => !wouldRevealSecret && workingFixes.some((it) => it.title === title))
      .map((fix) => withLineBreaksOf(readText(at.file), fix));
    // The usual advice to add quotes does not help for `value: "${PORT}"`. Kustomize removes the
    // quotes before Flux substitutes the variable, so the value becomes a number.
    const lacksQuotesInVariable = needsQuotes(problem) && hasPlaceholder(at.value);
    return {
      ...placed,
      field: builtLocator.fieldName(path),
      ...(lacksQuotesInVariable && {
        hint: 'Flux removes quotes around a variable, so put them into its value',
      }),
      ...(wouldRevealSecret && { excerpt: undefined }),
      ...(offeredFixes.length > 0 && { fixes: offeredFixes }),
    };
  }

  #findSource(problem: Problem, builtObject: BuiltObject): ProblemSource {
    const { object } = builtObject;
    const { path } = problem;
    const trace = this.trace(builtObject, path);
    // A delivery's setting, such as `targetNamespace`, overrides the tree's files.
    const deliverySetting = this.#delivery?.findCause(problem, object, trace);
    if (deliverySetting !== undefined)
      return { at: deliverySetting, depth: path.length, isFixable: false };
    // A fix is computed for the built object, so it fits only a source with the same value at the
    // same depth. That can be a resource file or the file of a merge patch, but not an inline patch
    // or a JSON patch.
    const { edit, at, depth } = trace;
    const role = this.#tree.roles.get(at.file);
    const isFixable =
      (role === 'resource' || role === 'patch') &&
      edit.type === 'merge' &&
      at.path.length === depth &&
      equalJson(at.value, memberAt(object, path.slice(0, depth)));
    return { at, depth, isFixable };
  }

  /**
   * Traces the related field of a problem, such as the first of two duplicates. It returns
   * undefined if the related field is outside `document`, because a diagnostic shows only one
   * document.
   */
  #traceRelated(
    { related }: Problem,
    builtObject: BuiltObject,
    document: ParsedDocument,
  ): Problem['related'] {
    if (related === undefined) return undefined;
    const { at } = this.trace(builtObject, related.path);
    return at.document === document ? { label: related.label, path: at.path } : undefined;
  }

  /**
   * Whether a problem of an object that was not built could disappear in the build, as when a patch
   * replaces the value.
   * @param file The resource file or the patch file that has the object.
   */
  mayBeOverridden({ path, code }: Problem, object: JsonObject, file: string): boolean {
    if (code === 'wrong-type' && this.#becomesString(object, path, file)) return true;
    if (code === 'missing-field' && path.at(-1) === 'namespace' && this.#setsNamespace(file))
      return true;
    const field = { ...toCandidate(object, { file, value: object }, this.#tree), path };
    // A value with `$(NAME)` is not final if the kustomization has NAME in its `vars`.
    const valueText = stringifyJson(memberAt(object, path) ?? null);
    const usesVar = this.#listVarNames().some((name) => valueText.includes(`$(${name})`));
    // The edits in `file` itself are skipped, or else a patch would override its own mistakes.
    return (
      usesVar ||
      this.#editsFor(file).some((edit) => edit.at.file !== file && mayOverride(edit, field))
    );
  }

  /** Whether a patch, a replacement or a plugin may add a field to an object that was not built. */
  mayComplete(object: JsonObject, file: string): boolean {
    const { mayCompleteCache } = this.#treeEdits;
    return getOrCompute(mayCompleteCache, object, () => this.#mayBeTargeted(object, file));
  }

  #mayBeTargeted(object: JsonObject, file: string): boolean {
    const candidate = toCandidate(object, { file, value: object }, this.#tree);
    // A target's `labelSelector`, for example, is not compared if the build may still add labels.
    const changedKeys = listChangedKeys(this.#layersOf(file));
    return (
      // A plugin other than a patch or a replacement may change any object.
      this.#tree.layers.some(hasOpaquePlugin) ||
      this.#editsFor(file).some(({ target }) => mayBeSelected(candidate, target, changedKeys))
    );
  }

  /** Whether a setting like `commonLabels` may add the selector or the label that is missing. */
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

  /** Returns the kustomizations that can change the objects of a file, from the base to the top. */
  #layersOf(file: string): Layer[] {
    return this.#tree.layers.filter(({ scope }) => scope.has(file));
  }

  /**
   * Whether the build turns a value of the wrong type into a string. Kustomize does so for each
   * annotation, and for `yes` or `on`, which only YAML 1.1 reads as booleans.
   */
  #becomesString(object: JsonObject, path: Problem['path'], file: string): boolean {
    if (path.length === 3 && path[0] === 'metadata' && path[1] === 'annotations') return true;
    // The parsed value does not tell `yes` from `true`, so the text of the object is searched.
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
    return this.#layersOf(file).some(
      ({ kustomization }) => selectString(kustomization.content, 'namespace') !== '',
    );
  }

  /** Returns the edits that can change the objects of a file, in the order of the build. */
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

  /** Returns the names in kustomize's `vars`, for which the build replaces `$(NAME)`. */
  #listVarNames(): string[] {
    return this.#tree.layers
      .flatMap(({ kustomization }) => selectFields(kustomization.content, 'vars'))
      .map(({ value }) => getString(value, 'name'));
  }

  #locatorOf(file: string, document: ParsedDocument): Locator {
    return getOrCompute(
      this.#locators,
      document,
      () => new Locator(this.#nameOf(file), document, assumeNoSecretInFile),
    );
  }
}

/** The edits are cached, because an editor checks the same tree again at each keystroke. */
const editsByTree = new WeakMap<Tree, TreeEdits>();

function findTreeEdits(tree: Tree, sources: SourceFiles): TreeEdits {
  const unsavedText = [...sources.unsavedTexts]
    .filter(([file]) => tree.roles.has(file) && tree.roles.get(file) !== 'resource')
    .join('\0');
  const known = editsByTree.get(tree);
  if (known?.unsavedText === unsavedText) return known;
  const found: TreeEdits = {
    unsavedText,
    edits: listEdits(tree, sources),
    mayCompleteCache: new WeakMap(),
  };
  editsByTree.set(tree, found);
  return found;
}

/**
 * Returns a tree whose top kustomization also has the `patches` of a Flux or Argo CD object. Each
 * entry is added as a plugin, because it has the fields of a PatchTransformer: `patch` and
 * `target`.
 */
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

/**
 * Turns a problem of a kustomization itself, such as a missing resource, into a diagnostic. Such a
 * problem needs no tracing, because `at` already is the field to report.
 */
export function placeProblem(
  { at, ...problem }: KustomizeProblem,
  nameOf: (file: string) => string,
): Diagnostic {
  const locator = new Locator(nameOf(at.file), at.document, assumeNoSecretInFile);
  const { fixes = [], ...placed } = locator.atFieldWithFixes(
    { ...problem, path: at.path },
    { object: {}, path: [] },
  );
  const diagnostic = fixes.length > 0 ? { ...placed, fixes } : placed;
  // A name such as `${ENV}.yaml` may exist once another tool has replaced the placeholder. The fact
  // lets findings/filters.ts decide what becomes of the finding.
  const isReference = problem.code === 'missing-file' || problem.code === 'missing-reference';
  return isReference && mayBeFilledIn(stringOrEmpty(at.value))
    ? withFact(diagnostic, 'from-placeholder')
    : diagnostic;
}

/**
 * Tells a `Locator` to judge by the document alone whether its values must be hidden. By default,
 * it assumes that a document without a `kind`, such as a JSON patch, may be a part of a Secret.
 */
const assumeNoSecretInFile = (): boolean => false;

/** Returns the diagnostic for a failed build of which only the file and the line are known. */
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
