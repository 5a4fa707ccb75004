// Checks the text of one file. Each document goes through syntax, repeated keys, apiVersion and
// kind, and then the rules of its kind. It does no I/O, so it also runs in a browser.
import {
  parseDocument,
  parseDocuments,
  type ParsedDocument,
} from '../../apiserver/apimachinery/document-stream.js';
import { getString } from '../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.js';
import type { Resource } from '../../apiserver/kinds/resource.js';
import { checkNodePorts, checkObject, checkSize } from './check-object.js';
import type { Diagnostic } from './diagnostic.js';
import type { KindCatalog, KindName } from './kind-catalog.js';
import { findPaths, hasPlaceholder, type FieldPath, type Problem } from './problem.js';
import type { Completeness } from './root-causes.js';
import { mentionsSecret } from './secrets.js';
import { Locator, type PlacedObject } from './locator.js';
import { explainSyntax } from './syntax.js';
import { checkTypeFields, resemblesManifest, resemblesManifestText } from './type-fields.js';
import { classifyKind } from './unknown-kind.js';
import { describeType, quote, shorten, Subject } from './wording.js';

const maxDocumentLength = 16 << 20;

export interface FileOptions {
  readonly completeness?: Completeness;
  readonly skipsKind?: ((name: KindName) => boolean) | undefined;
}

export interface FileResult {
  /** In the order of the text. */
  readonly diagnostics: Diagnostic[];
  /** The kinds that a CRD or a schema may still define. */
  readonly unknownKinds: KindName[];
  /** A manifest that does not parse counts as one object. */
  objects: number;
  invalidObjects: number;
  skippedObjects: number;
  objectsWithoutSchema: number;
  unknownValues: number;
  hasCustomResources: boolean;
}

export const emptyResult = (): FileResult => ({
  diagnostics: [],
  unknownKinds: [],
  objects: 0,
  invalidObjects: 0,
  skippedObjects: 0,
  objectsWithoutSchema: 0,
  unknownValues: 0,
  hasCustomResources: false,
});

/** Also adds the file's valid CRDs to the catalog. A file of other YAML has an empty result. */
export const checkFile = (
  file: string,
  text: string,
  catalog: KindCatalog,
  options: FileOptions = {},
): FileResult => new FileCheck(file, text, catalog, options).run();

const isError = ({ severity }: Problem | Diagnostic): boolean => severity !== 'warning';

const byPosition = ({ range: a }: Diagnostic, { range: b }: Diagnostic): number =>
  (a?.line ?? 0) - (b?.line ?? 0) || (a?.column ?? 0) - (b?.column ?? 0);

/** These are read from the text of a document, so that most objects need no extra traversal. */
interface TextTraits {
  readonly hasPlaceholders: boolean;
  readonly mayBeOversized: boolean;
}

const traitsOf = ({ text }: ParsedDocument): TextTraits => ({
  hasPlaceholders: hasPlaceholder(text),
  mayBeOversized: text.length > 256 << 10,
});

/** Without a resource, the problems say why the rest of the object cannot be checked. */
type ResolvedKind =
  'not-a-manifest' | 'skipped' | { resource: Resource | undefined; problems: Problem[] };

class FileCheck {
  readonly #result = emptyResult();
  readonly #file: string;
  readonly #text: string;
  readonly #catalog: KindCatalog;
  readonly #options: FileOptions;
  readonly #completeness: Completeness;
  #mentionsSecret: boolean | undefined;
  readonly #isSecretFile = (): boolean => (this.#mentionsSecret ??= mentionsSecret(this.#text));

  constructor(file: string, text: string, catalog: KindCatalog, options: FileOptions) {
    this.#file = file;
    this.#text = text;
    this.#catalog = catalog;
    this.#options = options;
    this.#completeness = options.completeness ?? 'complete';
  }

  run(): FileResult {
    this.#catalog.useCrdsNearest(this.#file);
    const isKustomization = /\bkustomization\.ya?ml$/.test(this.#file);
    const others: ParsedDocument[] = [];
    for (const parsed of parseDocuments(this.#text, maxDocumentLength)) {
      const { value, error, text } = parsed;
      if (
        error === undefined
          ? resemblesManifest(value)
          : isKustomization || resemblesManifestText(text)
      )
        this.#checkDocument(parsed);
      else if (value !== null || error !== undefined) others.push(parsed);
    }
    // kubectl rejects a file that has other YAML between its manifests.
    if (this.#result.objects > 0 || this.#completeness === 'base')
      for (const parsed of others) this.#checkDocument(parsed);
    this.#result.diagnostics.sort(byPosition);
    return this.#result;
  }

  #checkDocument(parsed: ParsedDocument): void {
    const result = this.#result;
    const { objects, invalidObjects } = result;
    const diagnostics =
      parsed.error === undefined ? this.#checkParsed(parsed) : this.#checkUnparsable(parsed);
    for (const diagnostic of diagnostics) result.diagnostics.push(diagnostic);
    if (!diagnostics.some(isError)) return;
    result.objects = Math.max(result.objects, objects + 1);
    result.invalidObjects = Math.max(result.invalidObjects, invalidObjects + 1);
  }

  #checkUnparsable(parsed: ParsedDocument): Diagnostic[] {
    const document = new Locator(this.#file, parsed, this.#isSecretFile);
    const { diagnostics, repaired } = explainSyntax(parsed, document, (value) =>
      this.#countProblems(value),
    );
    // A wrong repair could turn a Secret's value into a key, which messages name.
    if (!resemblesManifest(repaired.value) || document.holdsSecret) return [...diagnostics];
    // A repair is a guess, so nothing more is reported about the lines that it has changed.
    const before = parsed.text.split('\n');
    const after = repaired.text.split('\n');
    const isUnchanged = ({ range }: Diagnostic): boolean => {
      const index = (range?.line ?? 0) - parsed.firstLine;
      return before[index] === after[index];
    };
    return [...diagnostics, ...this.#checkParsed(repaired, parsed.text).filter(isUnchanged)];
  }

  #countProblems(value: Json): number {
    if (!isJsonObject(value) || checkTypeFields(value).problems.length > 0) return Infinity;
    const server = this.#catalog;
    const resource =
      server.find(getString(value, 'apiVersion'), getString(value, 'kind')) ?? server.schemaless;
    const context = { server, resource, completeness: this.#completeness, placeholders: [] };
    return checkObject(new Subject(value, { holdsSecret: false }), context).filter(isError).length;
  }

  #checkParsed(parsed: ParsedDocument, writtenText = parsed.text): Diagnostic[] {
    const document = new Locator(this.#file, parsed, this.#isSecretFile, writtenText);
    const checkValue = (): Diagnostic[] =>
      this.#checkValue(parsed.value, [], document, traitsOf(parsed));
    if (!parsed.overwritesKeys) return checkValue();
    const { diagnostics, objectStarts } = document.findRepeatedKeys();
    if (objectStarts.length === 0) return [...diagnostics, ...checkValue()];
    const parts = splitAtLines(parsed, objectStarts).filter(({ error }) => error === undefined);
    return [...diagnostics, ...parts.flatMap((part) => this.#checkParsed(part))];
  }

  /** Checks an object, or each item of a List. */
  #checkValue(value: Json, path: FieldPath, document: Locator, traits: TextTraits): Diagnostic[] {
    if (!isJsonObject(value)) {
      const hint = Array.isArray(value)
        ? 'separate objects with "---", or put them in the items of a List'
        : undefined;
      const message = `an object must be a map, not ${describeType(value)}`;
      return [
        document.atField({ code: 'not-an-object', path: [], message, hint }, { object: {}, path }),
      ];
    }
    const { object, problems } = checkTypeFields(value);
    const name = { apiVersion: getString(object, 'apiVersion'), kind: getString(object, 'kind') };
    const placed: PlacedObject = { object, path };
    const locate = (): Diagnostic[] => problems.map((problem) => document.atField(problem, placed));
    if (name.apiVersion === '' || name.kind === '') return locate();
    const { items } = object;
    if (name.kind.endsWith('List') && (items === null || Array.isArray(items))) {
      // The items of a typed list, such as a PodList, do not state their type.
      const itemType =
        name.kind === 'List' ? {} : { ...name, kind: name.kind.slice(0, -'List'.length) };
      const checkItem = (item: Json, index: number): Diagnostic[] =>
        this.#checkValue(
          isJsonObject(item) ? { ...itemType, ...item } : item,
          [...path, 'items', index],
          document,
          traits,
        );
      return [...locate(), ...(items ?? []).flatMap(checkItem)];
    }
    if (name.kind === 'List')
      problems.push({
        code: 'wrong-type',
        path: ['items'],
        message: 'the items of a List must be a list',
      });
    else problems.push(...this.#checkObject(name, new Subject(object, document), traits));
    return locate();
  }

  #checkObject(name: KindName, subject: Subject, traits: TextTraits): Problem[] {
    const result = this.#result;
    const server = this.#catalog;
    const { object } = subject;
    const isSkipped =
      this.#options.skipsKind?.(name) === true ||
      isLocalConfig(object) ||
      (traits.hasPlaceholders && hasPlaceholder(name.apiVersion + name.kind));
    const isCrd =
      name.kind === 'CustomResourceDefinition' && name.apiVersion === 'apiextensions.k8s.io/v1';
    if (isSkipped) result.skippedObjects++;
    // A skipped CRD still defines its kind.
    if (isSkipped && !isCrd) return [];
    const resolved = this.#resolveKind(name, object);
    if (resolved === 'skipped') result.skippedObjects++;
    if (resolved === 'skipped' || resolved === 'not-a-manifest') return [];
    const { resource, problems } = resolved;
    if (resource?.isCustom === true) result.hasCustomResources = true;
    const placeholders = traits.hasPlaceholders
      ? findPaths(object, [], (value, path) => path[0] !== 'sops' && hasPlaceholder(value))
      : [];
    if (resource !== undefined)
      problems.push(
        ...checkObject(subject, {
          server,
          resource,
          completeness: this.#completeness,
          placeholders,
        }),
      );
    if (resource !== undefined && traits.mayBeOversized && !problems.some(isError))
      problems.push(...checkSize(subject, resource));
    if (resource?.group === '' && resource.kind === 'Service')
      problems.push(...checkNodePorts(subject));
    const isValid = !problems.some(isError);
    // Safe because the CRD has just been validated.
    if (isCrd && isValid && this.#completeness !== 'patch')
      server.addCrdOfFile(this.#file, { ...object, metadata: {} } as KubeObject);
    if (isSkipped) return [];
    result.objects++;
    result.unknownValues += placeholders.length;
    if (!isValid) result.invalidObjects++;
    return problems;
  }

  #resolveKind(name: KindName, object: JsonObject): ResolvedKind {
    const { apiVersion, kind } = name;
    const resource = this.#catalog.find(apiVersion, kind);
    if (resource !== undefined) return { resource, problems: [] };
    const unknown = classifyKind(apiVersion, kind, this.#catalog);
    if (unknown.type === 'configuration') return 'not-a-manifest';
    const { unknownKinds } = this.#result;
    const isFirst = !unknownKinds.some(
      (other) => other.kind === kind && other.apiVersion === apiVersion,
    );
    if (isFirst) unknownKinds.push(name);
    // The configuration files of many tools have an apiVersion and a kind, but neither of these.
    const isBare = !Object.keys(object).some((key) => /^(?:metadata|spec)$/i.test(key));
    if (unknown.type === 'mistake') {
      // A patch may have any kind if its kustomization gives it a target.
      const isPatch = this.#completeness === 'patch';
      if ((isBare || isPatch) && !unknown.isNearMiss) return 'skipped';
      return {
        resource: unknown.intended,
        problems: [isPatch ? { ...unknown.problem, severity: 'warning' } : unknown.problem],
      };
    }
    if (isBare) return 'skipped';
    this.#result.objectsWithoutSchema++;
    const problem: Problem = {
      code: 'missing-schema',
      severity: 'warning',
      path: ['kind'],
      message: `no schema for ${shorten(kind)} in ${shorten(apiVersion)}, so only its metadata is checked`,
      hint: unknown.similarKind && `did you mean ${quote(unknown.similarKind)}?`,
    };
    return { resource: this.#catalog.schemaless, problems: isFirst ? [problem] : [] };
  }
}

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
