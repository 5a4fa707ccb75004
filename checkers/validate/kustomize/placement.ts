// Gives the problems of a tree their positions in the files that the user has written.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { equalJson, stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Diagnostic, Fix } from '../../../client/diagnostics/diagnostic.js';
import { withLineBreaksOf } from '../../../client/diagnostics/fixes.js';
import { Locator } from '../../../client/diagnostics/locator.js';
import { memberAt, type Problem } from '../../../client/diagnostics/problem.js';
import type { BuiltObject } from '../../repository/kustomize/build-tree.js';
import type { Finding } from '../../repository/kustomize/kustomization.js';
import { writtenNameOf } from '../../repository/kustomize/origins.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import {
  readText,
  selectFields,
  selectString,
  stringAt,
  type SourceFiles,
} from '../../repository/source-files.js';
import { listEdits, type ScopedEdit } from './edits.js';
import { mayOverride, traceField } from './trace-field.js';
import { ambiguousScalar } from './tree-outcome.js';

export class Placement {
  readonly #tree: Tree;
  readonly #sources: SourceFiles;
  readonly #nameOf: (file: string) => string;
  readonly #locators = new Map<ParsedDocument, Locator>();
  /** Only a tree with a problem needs its edits. */
  #edits: readonly ScopedEdit[] | undefined;

  /** @param nameOf Returns the name in the report for a real path. */
  constructor(tree: Tree, sources: SourceFiles, nameOf: (file: string) => string) {
    this.#tree = tree;
    this.#sources = sources;
    this.#nameOf = nameOf;
  }

  /** Places a problem of a kustomization or of its build. */
  atSource({ at, ...problem }: Finding): Diagnostic {
    const locator = new Locator(this.#nameOf(at.file), at.document, () => false);
    const { fixes = [], ...placed } = locator.atFieldWithFixes(
      { ...problem, path: at.path },
      { object: {}, path: [] },
    );
    return fixes.length > 0 ? { ...placed, fixes } : placed;
  }

  /**
   * Places a problem of a built object.
   * @param workingFixes Those that correct the built object.
   */
  atBuiltField(
    problem: Problem,
    workingFixes: readonly Fix[],
    { object, origin, document }: BuiltObject,
  ): Diagnostic {
    const edits = this.#editsFor(origin.file);
    const trace = (path: Problem['path']) =>
      traceField({ object, writtenName: writtenNameOf(origin), path }, origin, edits);
    const { path, related } = problem;
    const { at, depth, edit } = trace(path);
    const other = related && trace(related.path);
    const isWrittenAsBuilt =
      edit.type !== 'copy' && equalJson(at.value, memberAt(object, path.slice(0, depth)));
    const role = this.#tree.roles.get(at.file);
    // A correction of a value that kustomize has changed might not fit the written one. Nor would
    // any correction fit a patch within a string, or a field of a kustomization.
    const isEditable =
      isWrittenAsBuilt &&
      edit.type === 'merge' &&
      at.path.length === depth &&
      (role === 'resource' || role === 'patch');
    const { fixes = [], ...placed } = this.#locatorOf(at.file, at.document).atFieldWithFixes(
      {
        ...problem,
        // An index of the built list would be that of another item in the written one.
        path: typeof path[depth] === 'number' ? at.path : [...at.path, ...path.slice(depth)],
        related:
          related !== undefined && other?.at.document === at.document
            ? { label: related.label, path: other.at.path }
            : undefined,
        changes: isEditable ? problem.changes : undefined,
      },
      { object, path: [] },
    );
    // The field is named as in the built object. A patch of a Secret need not look like a Secret.
    const built = this.#locatorOf(at.file, document);
    const isRevealing = built.holdsSecret && !this.#locatorOf(at.file, at.document).holdsSecret;
    const ownFixes = fixes
      .filter(({ title }) => !isRevealing && workingFixes.some((it) => it.title === title))
      .map((fix) => withLineBreaksOf(readText(at.file), fix));
    return {
      ...placed,
      field: built.fieldName(path),
      ...(isRevealing && { excerpt: undefined }),
      ...(ownFixes.length > 0 && { fixes: ownFixes }),
    };
  }

  /** Whether a build could make a problem of an object, as its file has it, disappear. */
  mayBeOverridden({ path, code }: Problem, object: JsonObject, file: string): boolean {
    if (code === 'wrong-type' && this.#becomesString(object, path, file)) return true;
    if (code === 'missing-field' && path.at(-1) === 'namespace' && this.#setsNamespace(file))
      return true;
    const field = { object, writtenName: stringAt(object, 'metadata', 'name'), path };
    const text = stringifyJson(memberAt(object, path) ?? null);
    return (
      this.#listVariables().some((name) => text.includes(`$(${name})`)) ||
      this.#editsFor(file).some((edit) => edit.at.file !== file && mayOverride(edit, field))
    );
  }

  /** Kustomize converts the value of each annotation, and reads YAML 1.2, in which `yes` is a string. */
  #becomesString(object: JsonObject, path: Problem['path'], file: string): boolean {
    if (path.length === 3 && path[0] === 'metadata' && path[1] === 'annotations') return true;
    return (
      typeof memberAt(object, path) === 'boolean' &&
      this.#sources.documentsOf(file).some(({ document }) => ambiguousScalar.test(document.text))
    );
  }

  #setsNamespace(file: string): boolean {
    return this.#tree.layers.some(
      ({ kustomization, scope }) =>
        scope.has(file) && selectString(kustomization.content, 'namespace') !== '',
    );
  }

  #editsFor(file: string): ScopedEdit[] {
    this.#edits ??= listEdits(this.#tree, this.#sources);
    return this.#edits.filter(({ scope }) => scope.has(file));
  }

  #listVariables(): string[] {
    return this.#tree.layers
      .flatMap(({ kustomization }) => selectFields(kustomization.content, 'vars'))
      .map(({ value }) => stringAt(value, 'name'));
  }

  #locatorOf(file: string, document: ParsedDocument): Locator {
    const locator =
      this.#locators.get(document) ?? new Locator(this.#nameOf(file), document, () => false);
    this.#locators.set(document, locator);
    return locator;
  }
}
