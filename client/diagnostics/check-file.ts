// Checks the text of one file. Each document goes through syntax, repeated keys, apiVersion and
// kind, and then the rules of its kind. It does no I/O, so it also runs in a browser.
import {
  parseDocument,
  parseDocuments,
  type ParsedDocument,
} from '../../apiserver/apimachinery/document-stream.ts';
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { maxAnnotationBytes } from '../../apiserver/apimachinery/validation/object-meta.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { checkNodePorts, checkObject, type ObjectContext } from './check-object.ts';
import { checkSize } from './check-size.ts';
import { weighCrdCopies } from './crd-copies.ts';
import type { Diagnostic } from './diagnostic.ts';
import type { DocumentCache } from './document-cache.ts';
import {
  addOutcome,
  emptyResult,
  isChecked,
  withMistakes,
  type FileResult,
  type Outcome,
} from './file-result.ts';
import { applyFix, isImprovement, withLineBreaksOf } from './fixes.ts';
import type { KindCatalog, KindName } from './kind-catalog.ts';
import {
  markAtPlaceholder,
  markReadingPlaceholders,
  type PlaceholderTest,
} from './possible-placeholders.ts';
import { findPaths, hasPlaceholder, isError, type FieldPath, type Problem } from './problem.ts';
import { RepeatedObjects } from './repeated-objects.ts';
import { resolveKind } from './resolve-kind.ts';
import type { Completeness } from './root-causes.ts';
import { mentionsSecret } from './secrets.ts';
import { Locator, type KeptValue, type PlacedObject } from './locator.ts';
import { asServerSide, checkNamespace } from './server-side.ts';
import { explainSyntax } from './syntax.ts';
import { checkTypeFields, resemblesManifest, resemblesManifestText } from './type-fields.ts';
import { joinSplitHereDocuments } from './unindented-text.ts';
import { describeType, Subject } from './wording.ts';

export const maxDocumentLength = 16 << 20;
/** The trials of one file's fixes check no more characters than this. Later fixes are left out. */
const maxTrialCharacters = 256 << 10;

export interface FileOptions {
  readonly completeness?: Completeness;
  /** Picks the objects of a `partial` file that nothing can complete. */
  readonly isComplete?: ((object: JsonObject) => boolean) | undefined;
  readonly skipsKind?: ((name: KindName) => boolean) | undefined;
  readonly cache?: DocumentCache | undefined;
  /** Whether a kustomization lists the file, so that no document can be YAML of another kind. */
  readonly isListed?: boolean;
  /** The file of a built object, whose text is checked under the name of its root. */
  readonly writtenIn?: string;
  /** Whether the objects are sent as they are, so that `${NAME}` is only text. */
  readonly isLiteral?: boolean;
  /** Whether the objects are applied on the server side, as by Flux. */
  readonly isServerSide?: boolean;
  /** Whether Flux applies the objects, which has no default namespace. */
  readonly needsNamespace?: boolean;
  /** The files of each cluster that gets the objects. Their CRDs come before any others. */
  readonly clusters?: readonly ReadonlySet<string>[];
  /** Finds what can be known about a custom resource that has no schema. */
  readonly checkWithoutSchema?: (object: JsonObject) => Problem[];
  /** Recognizes a text that another tool may replace. `locate` sees which problems depend on one. */
  readonly mayBeFilledIn?: PlaceholderTest;
  /** Whether kustomize may change what a problem is about. Such a problem is left out. */
  readonly isOverridden?: (problem: Problem, object: JsonObject) => boolean;
  /**
   * Places a problem in another file than the checked text, which a program has rendered.
   * @param diagnostic The problem in the checked text, with the fixes that correct that text.
   */
  readonly locate?: (problem: Problem, diagnostic: Diagnostic) => Diagnostic;
}

/** Also adds the file's valid CRDs to the catalog. A file of other YAML has an empty result. */
export const checkFile = (
  file: string,
  text: string,
  catalog: KindCatalog,
  options: FileOptions = {},
): FileResult =>
  new FileCheck(file, text, catalog, options).run(
    options.cache?.parseDocuments(text, maxDocumentLength) ??
      parseDocuments(text, maxDocumentLength),
  );

/** Like `checkFile`, for one document that has been parsed. */
export const checkDocument = (
  file: string,
  document: ParsedDocument,
  catalog: KindCatalog,
  options: FileOptions,
): FileResult => new FileCheck(file, document.text, catalog, options).run([document]);

/** Finds the syntax errors and the repeated keys of any YAML. */
export const checkText = (
  file: string,
  documents: readonly ParsedDocument[],
  keptValue: KeptValue,
): Diagnostic[] =>
  joinSplitHereDocuments(documents, maxDocumentLength).flatMap((parsed) => {
    const locator = new Locator(file, parsed, () =>
      documents.some(({ text }) => mentionsSecret(text)),
    );
    if (parsed.error !== undefined) return explainSyntax(parsed, locator, () => 0).diagnostics;
    return parsed.overwritesKeys ? locator.findRepeatedKeys(keptValue).diagnostics : [];
  });

const byPosition = ({ range: a }: Diagnostic, { range: b }: Diagnostic): number =>
  (a?.line ?? 0) - (b?.line ?? 0) || (a?.column ?? 0) - (b?.column ?? 0);

/** The flags are read from the document's text, so that most objects need no extra traversal. */
interface DocumentContext {
  readonly document: ParsedDocument;
  readonly locator: Locator;
  readonly hasPlaceholders: boolean;
  readonly mayBeOversized: boolean;
}

class FileCheck {
  readonly #result = emptyResult();
  readonly #repeatedObjects = new RepeatedObjects();
  readonly #problems = new Map<Diagnostic, Problem>();
  readonly #file: string;
  readonly #text: string;
  readonly #catalog: KindCatalog;
  readonly #options: FileOptions;
  readonly #completeness: Completeness;
  /** A trial checks the text after a fix, and must leave the catalog as it is. */
  #isTrial = false;
  #trialBudget = maxTrialCharacters;
  #mentionsSecret: boolean | undefined;
  readonly #isSecretFile = (): boolean => (this.#mentionsSecret ??= mentionsSecret(this.#text));

  constructor(file: string, text: string, catalog: KindCatalog, options: FileOptions) {
    this.#file = file;
    this.#text = text;
    this.#catalog = catalog;
    this.#options = options;
    this.#completeness = options.completeness ?? 'complete';
  }

  run(documents: Iterable<ParsedDocument>): FileResult {
    this.#catalog.useCrdsNearest(this.#file, this.#options.clusters);
    const { isListed = false } = this.#options;
    const others: ParsedDocument[] = [];
    // Most files have no here-document, and their documents need not all be in memory at once.
    const wholeDocuments = this.#text.includes('<<')
      ? joinSplitHereDocuments([...documents], maxDocumentLength)
      : documents;
    for (const parsed of wholeDocuments) {
      const { value, error, text } = parsed;
      const isManifest =
        error === undefined ? resemblesManifest(value) : isListed || resemblesManifestText(text);
      if (isManifest) this.#checkDocument(parsed);
      else if (value !== null || error !== undefined) others.push(parsed);
    }
    // kubectl rejects a file that has other YAML between its manifests. A patch may be a JSON patch.
    if (this.#completeness !== 'patch' && (this.#result.objects > 0 || isListed))
      for (const parsed of others) this.#checkDocument(parsed);
    this.#result.diagnostics.sort(byPosition);
    return this.#result;
  }

  #checkDocument(parsed: ParsedDocument): void {
    const outcomes =
      parsed.error === undefined ? this.#checkParsed(parsed) : this.#checkUnparsable(parsed);
    const before = outcomes.flatMap(({ diagnostics }) => diagnostics);
    for (const outcome of outcomes) {
      const diagnostics = outcome.diagnostics.map((diagnostic) => {
        const tried = this.#withWorkingFixes(diagnostic, parsed, before);
        const problem = this.#problems.get(diagnostic);
        if (problem === undefined || this.#isTrial) return tried;
        return this.#options.locate?.(problem, tried) ?? tried;
      });
      addOutcome(this.#result, { ...outcome, diagnostics });
    }
  }

  /** Tries each fix on the document, whose diagnostics are `before`. */
  #withWorkingFixes(
    diagnostic: Diagnostic,
    parsed: ParsedDocument,
    before: Diagnostic[],
  ): Diagnostic {
    const { fixes = [], ...rest } = diagnostic;
    const working = fixes.filter((fix) => {
      this.#trialBudget -= parsed.text.length;
      if (this.#isTrial || this.#trialBudget < 0) return false;
      const text = applyFix(parsed, fix);
      const trial = new FileCheck(this.#file, text, this.#catalog, this.#options);
      trial.#isTrial = true;
      return isImprovement(diagnostic, before, trial.run(parseDocuments(text)));
    });
    if (working.length === 0) return rest;
    return { ...rest, fixes: working.map((fix) => withLineBreaksOf(this.#text, fix)) };
  }

  #checkUnparsable(parsed: ParsedDocument): Outcome[] {
    const locator = new Locator(this.#file, parsed, this.#isSecretFile);
    const { diagnostics, repaired } = explainSyntax(parsed, locator, (value) =>
      this.#countProblems(value),
    );
    // A wrong repair could turn a Secret's value into a key, which messages name.
    if (!resemblesManifest(repaired.value) || locator.holdsSecret) return withMistakes(diagnostics);
    // A repair is a guess, so nothing more is reported about the lines that it has changed.
    const before = parsed.text.split('\n');
    const after = repaired.text.split('\n');
    const isUnchanged = ({ range }: Diagnostic): boolean => {
      const index = (range?.line ?? 0) - parsed.firstLine;
      return before[index] === after[index];
    };
    const outcomes = this.#checkParsed(repaired, parsed.text).map((outcome) => ({
      ...outcome,
      diagnostics: outcome.diagnostics.filter(isUnchanged),
    }));
    return withMistakes(diagnostics, outcomes);
  }

  #countProblems(value: Json): number {
    if (!isJsonObject(value) || checkTypeFields(value).problems.length > 0) return Infinity;
    const catalog = this.#catalog;
    const resource =
      catalog.find(getString(value, 'apiVersion'), getString(value, 'kind')) ?? catalog.schemaless;
    const context = { catalog, resource, completeness: this.#completeness, placeholders: [] };
    return checkObject(new Subject(value, { holdsSecret: false }), context).filter(isError).length;
  }

  #checkParsed(parsed: ParsedDocument, writtenText = parsed.text): Outcome[] {
    const locator = new Locator(this.#file, parsed, this.#isSecretFile, writtenText);
    const context: DocumentContext = {
      document: parsed,
      locator,
      hasPlaceholders: this.#options.isLiteral !== true && hasPlaceholder(parsed.text),
      // JSON escapes a character such as `<` with six.
      mayBeOversized: parsed.text.length * 6 > maxAnnotationBytes,
    };
    if (!parsed.overwritesKeys) {
      const outcomes = this.#checkValue(parsed.value, [], context);
      // Another tool may give a meaning to the tags in its own file.
      if (!outcomes.some(isChecked)) return outcomes;
      return withMistakes(
        [...locator.findLocalTags(), ...this.#findChangedKeys(context)],
        outcomes,
      );
    }
    const { diagnostics, objectStarts } = locator.findRepeatedKeys();
    if (objectStarts.length === 0)
      return withMistakes(
        [...diagnostics, ...this.#findChangedKeys(context)],
        this.#checkValue(parsed.value, [], context),
      );
    // The keys repeat because a "---" is missing, so each object is checked on its own.
    const parts = splitAtLines(parsed, objectStarts).filter(({ error }) => error === undefined);
    return withMistakes(
      diagnostics,
      parts.flatMap((part) => this.#checkParsed(part)),
    );
  }

  /** An incomplete file goes through kustomize, which keeps a key such as `no` as it is written. */
  #findChangedKeys({ document, locator }: DocumentContext): Diagnostic[] {
    const isSentAsIs = this.#completeness === 'complete';
    return isSentAsIs && document.changesKeys === true ? locator.findChangedKeys() : [];
  }

  /** Checks an object, or each item of a List. */
  #checkValue(value: Json, path: FieldPath, context: DocumentContext): Outcome[] {
    if (!isJsonObject(value))
      return withMistakes(this.#locate([explainNonObject(value)], { object: {}, path }, context));
    const { object, problems } = checkTypeFields(value);
    const name = { apiVersion: getString(object, 'apiVersion'), kind: getString(object, 'kind') };
    const placed: PlacedObject = { object, path };
    const mistakes = this.#locate(problems, placed, context);
    const hasType = name.apiVersion !== '' && name.kind !== '';
    // A patch needs neither field if its kustomization gives it a target.
    if (!hasType && this.#completeness === 'patch') return [{ type: 'skipped', diagnostics: [] }];
    if (!hasType) return withMistakes(mistakes);
    const { items } = object;
    if (name.kind.endsWith('List') && (items === null || Array.isArray(items))) {
      const outcomes = (items ?? []).flatMap((item, index) =>
        this.#checkValue(withItemType(item, name), [...path, 'items', index], context),
      );
      return withMistakes(mistakes, outcomes);
    }
    if (name.kind === 'List')
      return withMistakes([...mistakes, ...this.#locate([invalidItems], placed, context)]);
    const isLeftOut = this.#options.skipsKind?.(name) === true || isLocalConfig(object);
    if (!isLeftOut && !hasPlaceholder(name.apiVersion) && !hasPlaceholder(name.kind))
      return withMistakes(mistakes, [this.#checkObject(name, placed, context)]);
    // A skipped CRD still defines its kind, if it is valid.
    if (isCrd(name)) this.#checkObject(name, placed, context);
    return withMistakes(mistakes, [{ type: isLeftOut ? 'left-out' : 'skipped', diagnostics: [] }]);
  }

  #checkObject(name: KindName, placed: PlacedObject, context: DocumentContext): Outcome {
    const { object } = placed;
    const kind = resolveKind(name, object, this.#catalog, this.#completeness);
    if (kind.type === 'configuration') return { type: 'configuration', diagnostics: [] };
    const isNewKind = kind.type !== 'known' && this.#recordUnknownKind(name);
    if (kind.type === 'skipped') return { type: 'skipped', diagnostics: [] };
    if (kind.type === 'unserved')
      return { type: 'checked', diagnostics: this.#locate([kind.problem], placed, context) };

    const placeholders = context.hasPlaceholders ? findPlaceholders(object) : [];
    const problems = this.#applyRules(object, kind.resource, placeholders, context);
    if (kind.type === 'no-schema')
      problems.push(...(this.#options.checkWithoutSchema?.(object) ?? []));
    const isKindExplained = problems.some(({ code }) => code === 'unknown-kind');
    if (kind.type === 'misspelled' || (kind.type === 'no-schema' && isNewKind && !isKindExplained))
      problems.unshift(kind.problem);
    if (kind.resource.isCustom === true) this.#result.hasCustomResources = true;
    if (isCrd(name) && !this.#isTrial && !problems.some(isError) && this.#completeness !== 'patch')
      // Safe because the CRD has just been validated.
      this.#catalog.addCrdOfFile(
        this.#file,
        { ...object, metadata: {} } as KubeObject,
        this.#options,
      );
    return {
      type: kind.type === 'no-schema' ? 'no-schema' : 'checked',
      diagnostics: this.#locate(problems, placed, context),
      unknownValues: placeholders.length,
    };
  }

  #locate(
    problems: readonly Problem[],
    placed: PlacedObject,
    { locator }: DocumentContext,
  ): Diagnostic[] {
    const { isOverridden, mayBeFilledIn } = this.#options;
    return problems
      .filter((problem) => isOverridden?.(problem, placed.object) !== true)
      .map((problem) => {
        const diagnostic = locator.atFieldWithFixes(problem, placed);
        this.#problems.set(diagnostic, markAtPlaceholder(problem, placed.object, mayBeFilledIn));
        return diagnostic;
      });
  }

  #applyRules(
    object: JsonObject,
    resource: Resource,
    placeholders: readonly FieldPath[],
    { locator, document, mayBeOversized }: DocumentContext,
  ): Problem[] {
    const subject = new Subject(object, locator);
    const context: ObjectContext & { readonly catalog: KindCatalog } = {
      catalog: this.#catalog,
      resource,
      completeness: this.#options.isComplete?.(object) === true ? 'complete' : this.#completeness,
      placeholders,
      isLiteral: this.#options.isLiteral === true,
    };
    const { cache, mayBeFilledIn } = this.#options;
    const checked = cache?.checkObject(subject, context) ?? checkObject(subject, context);
    const found = markReadingPlaceholders(checked, subject, context, mayBeFilledIn);
    const problems = resource.isCustom === true ? weighCrdCopies(found, subject, context) : found;
    if (mayBeOversized && !problems.some(isError)) problems.push(...checkSize(subject, resource));
    if (resource.group === '' && resource.kind === 'Service')
      problems.push(...checkNodePorts(subject));
    if (this.#completeness !== 'patch')
      problems.push(...this.#repeatedObjects.add(subject, document));
    if (this.#options.needsNamespace === true && !this.#catalog.hasOnlySchema(resource))
      problems.push(...checkNamespace(subject, resource));
    return this.#options.isServerSide === true
      ? asServerSide(problems, subject, context)
      : problems;
  }

  /** Returns whether this is the file's first object of the kind. */
  #recordUnknownKind(name: KindName): boolean {
    const { unknownKinds } = this.#result;
    if (unknownKinds.some((it) => it.kind === name.kind && it.apiVersion === name.apiVersion))
      return false;
    unknownKinds.push(name);
    return true;
  }
}

const invalidItems: Problem = {
  code: 'wrong-type',
  path: ['items'],
  message: 'the items of a List must be a list',
};

const explainNonObject = (value: Json): Problem => ({
  code: 'not-an-object',
  path: [],
  message: `an object must be a map, not ${describeType(value)}`,
  hint: Array.isArray(value)
    ? 'separate objects with "---", or put them in the items of a List'
    : undefined,
});

/** The items of a typed list, such as a PodList, do not state their type. */
function withItemType(item: Json, { apiVersion, kind }: KindName): Json {
  if (kind === 'List' || !isJsonObject(item)) return item;
  return { apiVersion, kind: kind.slice(0, -'List'.length), ...item };
}

const isCrd = ({ apiVersion, kind }: KindName): boolean =>
  kind === 'CustomResourceDefinition' && apiVersion === 'apiextensions.k8s.io/v1';

const findPlaceholders = (object: JsonObject): FieldPath[] =>
  findPaths(object, [], (value, path) => path[0] !== 'sops' && hasPlaceholder(value));

/** kustomize and kpt leave such an object out of their output. */
const isLocalConfig = (object: JsonObject): boolean =>
  getString(object, 'metadata', 'annotations', 'config.kubernetes.io/local-config') === 'true';

function splitAtLines(parsed: ParsedDocument, starts: readonly number[]): ParsedDocument[] {
  const lines = parsed.text.split('\n');
  return [parsed.firstLine, ...starts].map((firstLine, index) => {
    const text = lines
      .slice(firstLine - parsed.firstLine, (starts[index] ?? Infinity) - parsed.firstLine)
      .join('\n');
    return parseDocument({ ...parsed, text: `${text}\n`, firstLine });
  });
}
