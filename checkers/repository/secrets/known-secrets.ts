// Collects the Secrets of one run, so that their values can be removed from its output. A message
// may quote any field of any object, and the errors of kustomize and Helm quote their input.
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { getString, getStringMap } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  stringOrEmpty,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { Redactor } from '../../../client/redaction/redactor.ts';
import { partsOf } from '../../../client/redaction/secret-forms.ts';
import { listEnvFiles, type Tree } from '../kustomize/tree.ts';
import {
  fieldNameOf,
  listDescendants,
  parseFields,
  readText,
  selectFields,
  selectString,
  type SourceField,
  type SourceFiles,
} from '../files/source-files.ts';

/** A shorter value would be a part of many ordinary words. */
const minFoldedLength = 6;
/** `Redactor` recognizes no shorter value. */
const minHiddenLength = 4;
/** Any other name may be a password that a template has put in the wrong place. */
const ordinaryName = /^[a-z\d.:-]+$/;

export const isCredentialKey = (key: string): boolean =>
  /pass|secret$|token|key$|credential/i.test(key);

/** Matches a string that breaks YAML unless it is quoted. One that starts with `{{` is a template. */
const needsQuotes = /^(?!\{\{)(?:[@`%*&!|>,'"[\]{}]|.*(?::\s|:$|["'\\]))/;

export class KnownSecrets {
  readonly #replacement: string | undefined;
  /** The name and data of each version of each Secret, by its JSON, since clusters share many. */
  readonly #secrets = new Map<string, JsonObject>();
  /** The folded values that a delivery can put into any field, even into a name. */
  readonly #inputValues = new Set<string>();
  /** Each value, with its folded form. */
  readonly #foldedValues = new Map<string, string>();
  readonly #objectNames = new Set<string>();
  readonly #publicWords = new Set<string>();
  #redactor: Redactor | undefined;

  /** @param replacement Stands for each value. The default is a label such as `[Secret db/password]`. */
  constructor(replacement?: string) {
    this.#replacement = replacement;
  }

  /** Adds the Secrets among rendered or applied objects. */
  addObjects(objects: readonly JsonObject[]): void {
    for (const object of objects) {
      this.#objectNames.add(getString(object, 'metadata', 'name'));
      this.#objectNames.add(getString(object, 'metadata', 'namespace'));
      if (object['kind'] === 'Secret') this.#add(object);
    }
    this.#redactor = undefined;
  }

  /**
   * These words are never hidden. Messages must name objects, keys and ports, even if a default
   * password is the word `password`, or a Secret holds the port of a database.
   */
  addPublicWords(words: readonly string[]): void {
    for (const word of words) this.#publicWords.add(word);
    this.#redactor = undefined;
  }

  /** Adds a Secret from which a delivery takes variables or values. */
  addInput(name: string, texts: Readonly<Record<string, string>>): void {
    for (const [key, text] of Object.entries(texts))
      for (const value of this.#addStrings(name, key, text)) this.#inputValues.add(fold(value));
  }

  /**
   * Adds the Secrets that a kustomization has, patches or generates, for a build that has failed.
   * @param builtTop The text of the top kustomization with a delivery's patches.
   */
  addTree(tree: Tree, sources: SourceFiles, builtTop = ''): void {
    for (const secret of listWrittenSecrets(tree, sources, builtTop).map(toStored)) {
      this.#add(secret);
      const name = getString(secret, 'metadata', 'name');
      for (const [key, base64] of Object.entries(getStringMap(secret, 'data')))
        this.#addStrings(name, key, Buffer.from(base64, 'base64').toString());
    }
  }

  /** A key may hold a whole values file, whose strings are then secret one by one. Returns them. */
  #addStrings(name: string, key: string, text: string): string[] {
    const nested = parseFields('', text).flatMap(listDescendants);
    const values = [text, ...nested.map((it) => stringOrEmpty(it.value))];
    for (const value of values) this.#add({ metadata: { name }, stringData: { [key]: value } });
    return values;
  }

  /**
   * A chart that fails has no Secrets, so a key such as `adminPassword` is the only evidence. Many
   * such values are ordinary words, so only those are added that Helm's error quotes, or that the
   * advice for a syntax error in Helm's output may quote.
   */
  addQuotedCredentials(values: readonly SourceField[], error: string): void {
    for (const field of values.flatMap(listDescendants)) {
      const key = fieldNameOf(field);
      if (typeof field.value !== 'string' || !isCredentialKey(key)) continue;
      const secret = toStored({ metadata: { name: 'values' }, stringData: { [key]: field.value } });
      if (needsQuotes.test(field.value) || new Redactor([secret]).text(error).includes('[Secret '))
        this.#add(secret);
    }
  }

  #add(secret: JsonObject): void {
    // No message quotes the Secret in which Helm stores a release, which is large and compressed.
    if (secret['type'] === 'helm.sh/release.v1') return;
    const stored = toStored(secret);
    this.#secrets.set(stringifyJson(stored), stored);
    const data = getStringMap(stored, 'data');
    this.addPublicWords(Object.keys(data));
    for (const part of Object.values(data).flatMap((it) =>
      partsOf(Buffer.from(it, 'base64').toString()),
    ))
      this.#foldedValues.set(part, fold(part));
  }

  /** The first call after an addition takes time in proportion to all values so far. */
  readonly redact = (text: string): string => {
    this.#redactor ??= new Redactor(this.#secrets.values(), [
      ...this.#publicWords,
      ...[...this.#objectNames].filter(
        (name) =>
          ordinaryName.test(name) &&
          ![...this.#inputValues].some(isFoldedPartOf(name, minHiddenLength)),
      ),
    ]);
    const redacted = this.#redactor.text(text);
    if (this.#replacement === undefined) return redacted;
    return redacted.replaceAll(/\[Secret [^\]]*\]/g, this.#replacement);
  };

  /** Whether a text has a hidden value in any spelling, such as `db-pass` for `Db_Pass`. */
  resemblesValue(text: string): boolean {
    const isPart = isFoldedPartOf(text);
    return [...this.#foldedValues].some(
      ([value, folded]) => isPart(folded) && this.redact(value) !== value,
    );
  }
}

function isFoldedPartOf(
  text: string,
  minLength = minFoldedLength,
): (foldedValue: string) => boolean {
  const folded = fold(text);
  return (value) => value.length >= minLength && folded.includes(value);
}

/** The correction of a name replaces its special characters. */
const fold = (text: string): string => text.toLowerCase().replaceAll(/[^a-z\d]/g, '');

function toStored(secret: JsonObject): JsonObject {
  const data = { ...getStringMap(secret, 'data') };
  for (const [key, text] of Object.entries(getStringMap(secret, 'stringData')))
    data[key] = Buffer.from(text).toString('base64');
  return { metadata: { name: getString(secret, 'metadata', 'name') }, data };
}

function listWrittenSecrets(
  { layers, roles }: Tree,
  sources: SourceFiles,
  builtTop: string,
): JsonObject[] {
  const holders = layers.flatMap(({ kustomization, plugins }) => [
    kustomization.content,
    ...plugins,
  ]);
  const inlinePatches = [...holders, ...parseFields('', builtTop)]
    .flatMap(listDescendants)
    .filter(({ path }) => String(path[0]).startsWith('patch'))
    .flatMap(({ file, value }) => parseFields(file, stringOrEmpty(value)));
  const written = [
    ...[...roles.keys()].flatMap((file) => sources.objectsOf(file)),
    ...inlinePatches,
  ]
    .map(({ value }) => value)
    .filter(isJsonObject)
    .filter((object) => object['kind'] === 'Secret' || 'stringData' in object);
  const literals = holders.flatMap((it) =>
    selectFields(
      it,
      selectString(it, 'kind') === 'SecretGenerator' ? 'literals' : 'secretGenerator.literals',
    ),
  );
  const entries = [
    ...literals.map(({ value }) => stringOrEmpty(value)),
    ...layers
      .flatMap((layer) => listEnvFiles(layer, 'secretGenerator'))
      .flatMap((file) => readText(file).split(/\r?\n/)),
  ];
  return [...written, ...entries.map(toGeneratedSecret)];
}

/** An entry without `=` may be a value whose key was forgotten. */
function toGeneratedSecret(entry: string): JsonObject {
  const [, key = 'value', value = ''] = /^(?:([^=]*)=)?(.*)/s.exec(entry) ?? [];
  return { metadata: { name: 'generator' }, stringData: { [key]: value } };
}
