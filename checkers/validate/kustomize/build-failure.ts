// Turns kustomize's error into a short message at the line that causes it. The error has no
// position and no code, so this file searches its text. A wrong guess affects only the wording and
// the line, never the verdict.
import { sep } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { jsonKind } from '../../../apiserver/apimachinery/kube-object.js';
import { abbreviate } from '../../../client/diagnostics/wording.js';
import { hideUrlSecrets } from '../../../runtime/sanitize.js';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.js';
import type { Layer, Tree } from '../../repository/kustomize/tree.js';
import {
  fieldAt,
  fieldNameOf,
  listDescendants,
  membersOf,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.js';
import { listPatchEntries, readPatches, readReplacements } from './edits.js';

const maxReasonLength = 300;

/**
 * Matches the prefixes that kustomize adds to an error, one for each kustomization from the root
 * down. The group captures the directory of the innermost one.
 */
const wrapping = /^.*(?:(?:accumulation of|merging from|target for) path '([^']+)': )/s;

/**
 * The parts of an error that are removed. Several quote a patch or an object, which may be a
 * Secret.
 */
const noise: readonly RegExp[] = [
  /^(?:error: )?(?:accumulating \w+: )?(?:accumulation err=')?(?:accumulating resources from )?/i,
  /': must build at directory.*/s,
  /trouble configuring builtin \w+ with config: `.*`: /s,
  /(?<=\[)patch: .*(?=\])/s,
  /:? node contents:.*/s,
  /(?<=literal sources?) .*?(?=: invalid literal|, expected key=value)/gs,
  /(?<=!!\w+) `[^`]*`/g,
  / in object (?:\{\{|map\[).*/s,
  /map\[string\]interface \{\}\{.*\}: (?=json: )/s,
  /merging from generator &\S+ \S+ /,
  /: no matches for Id .*|; failed to find unique target.*/s,
  /\s+goroutine \d+ .*/s,
];

/** Replaces the messages that name Go's types or hide the cause. The first match is used. */
const rewordings: readonly (readonly [RegExp, string])[] = [
  [/^.*failed to run '[^']* fetch [^']*': (?:fatal: )?/, 'git fetch: '],
  [/^.*unsupported type: map\[interface.*/, 'a key must be a string; put it in quotes'],
  [
    /^.*unmarshal (?:number|bool) into Go struct field \S*\.(\w+) of type string.*/,
    'a value of $1 must be a string; put it in quotes',
  ],
  [/^.*unmarshal object into \S.*\.literals of type.*/, 'a literal must have the form KEY=VALUE'],
  [
    /^.*unmarshal string into .* types\.Patch\b.*/,
    'an entry of patches must be a map, such as "path: FILE"',
  ],
  [/^.*ResId\{.*Kind:"(\w+)".* Name:("[^"]*").*?\}/, '$1 $2'],
  [
    /^.*unable to parse SM or JSON patch from \[\]/,
    'a patch must be a list of operations, or an object with a kind and a name',
  ],
];

function reword(reason: string): string {
  const rewording = rewordings.find(([pattern]) => pattern.test(reason));
  return rewording === undefined ? reason : reason.replace(...rewording);
}

export function explainBuildFailure(
  error: string,
  tree: Tree,
  sources: SourceFiles,
): KustomizeProblem {
  const [prefix = '', directory = tree.top.directory] = wrapping.exec(error) ?? [];
  const inner = error.slice(prefix.length);
  const text = prefix.includes('"') || error.startsWith('"') ? unquote(inner) : inner;
  const layer = tree.layers.find(({ kustomization }) => kustomization.directory === directory);
  const reason = noise
    .reduce((rest, pattern) => rest.replace(pattern, ''), text)
    .replaceAll(directory + sep, '')
    .replaceAll(/\s+/g, ' ');
  // A word that the abbreviation has cut is dropped. It could be the start of a Secret's value,
  // which the filter for Secrets would no longer recognize.
  const shown = abbreviate(hideUrlSecrets(reword(reason)), maxReasonLength).replace(
    /\S+(?=\.{3}$)/,
    '',
  );
  return {
    at: (layer && findPlace(text, layer, sources)) ?? (layer?.kustomization ?? tree.top).content,
    code: 'build-failed',
    message: `kustomize fails: ${shown}`,
  };
}

/**
 * Removes the quotes and escapes that kustomize adds to the error of a Component, and that some
 * builds of kubectl add to every error.
 */
function unquote(text: string): string {
  const unescaped = text
    .replaceAll(/^"|(?<!\\)"$/g, '')
    .replaceAll(/\\+n/g, ' ')
    .replaceAll(/\\+(?=")/g, '');
  const isBalanced = unescaped.split('"').length % 2 === 1;
  return isBalanced ? unescaped : unescaped.replace(/"$/, '');
}

/** Returns the field that an error is about. The most specific clue is tried first. */
function findPlace(text: string, layer: Layer, sources: SourceFiles): SourceField | undefined {
  const { content } = layer.kustomization;
  const patches = listPatchEntries(layer).flatMap((it) => readPatches(it, layer, sources));
  const settings = [content, ...layer.plugins, ...readReplacements(content, layer, sources)];
  const operations = patches.filter(({ value }) => Array.isArray(value)).flatMap(membersOf);
  const objects = [...layer.scope].flatMap((file) => sources.objectsOf(file));
  if (text.includes('unsupported type: map['))
    return [...objects, ...patches].flatMap(findNonStringKeys)[0];
  const isAboutPatch = /no matches for Id|unique target/.test(text);
  return (
    findMentionedKey(text, settings.flatMap(listDescendants)) ??
    operations.map(findMalformedMember).find((field) => field !== undefined) ??
    findMentionedText(
      text,
      operations.map((operation) => fieldAt(operation, 'path')),
    ) ??
    findMentionedObject(text, isAboutPatch ? patches : objects) ??
    findNamelessObject(text, [...objects, ...patches]) ??
    findMentionedText(text, settings.flatMap(listDescendants)) ??
    (patches.length === 1 && /patch|merge key/i.test(text) ? patches[0] : undefined)
  );
}

/**
 * Returns the invalid `op` or `path` of a JSON patch operation, which kustomize's error does not
 * name.
 */
function findMalformedMember(operation: SourceField): SourceField | undefined {
  const operationNames = ['add', 'remove', 'replace', 'move', 'copy', 'test'];
  if (!operationNames.includes(getString(operation.value, 'op'))) return fieldAt(operation, 'op');
  return getString(operation.value, 'path').includes('/') ? undefined : fieldAt(operation, 'path');
}

const nonStringKey = /(?<=^|[\s{,])(?:\d+(?:\.\d+)?|true|false)(?=:\s)/gi;

/** Finds keys such as the number in `9000: web`, which kubectl accepts and kustomize rejects. */
export function findNonStringKeys(object: SourceField): SourceField[] {
  const keys = object.document.text.match(nonStringKey)?.map((key) => key.toLowerCase());
  if (keys === undefined) return [];
  return listDescendants(object).filter(({ path }) => keys.some((key) => key === path.at(-1)));
}

/** Finds the field of `unknown field "pth"`, or of `number into Go struct field Image.newTag`. */
function findMentionedKey(text: string, fields: readonly SourceField[]): SourceField | undefined {
  const [, unknown] = /unknown field "([^"]+)"/.exec(text) ?? [];
  if (unknown !== undefined) return fields.findLast((field) => fieldNameOf(field) === unknown);
  const [, type = '', key] = /unmarshal (\w+) into Go struct field \S*?([^.\s]+) /.exec(text) ?? [];
  const hasType = ({ value }: SourceField): boolean => jsonKind(value).startsWith(type);
  const named = fields.filter((field) => fieldNameOf(field) === key);
  return named.find(hasType) ?? named.flatMap(membersOf).find(hasType) ?? named[0];
}

/** Finds the longest string, such as a path or a name, that the text has as a whole word. */
function findMentionedText(text: string, fields: readonly SourceField[]): SourceField | undefined {
  const words = new Set(text.split(/[\s'"`]+/).map((word) => word.replace(/[:,;]$/, '')));
  const lengthOf = ({ value }: SourceField): number =>
    typeof value === 'string' && words.has(value) ? value.length : 0;
  return fields.filter((field) => lengthOf(field) > 0).sort((a, b) => lengthOf(b) - lengthOf(a))[0];
}

/** Finds the object of an ID such as `Deployment.v1.apps/web.[noNs]`. */
function findMentionedObject(
  text: string,
  objects: readonly SourceField[],
): SourceField | undefined {
  const [, kind, name] = /(\w+)\.[^\s/"]+\/([^\s"]+)\.[^\s."]+(?:[\s"':;]|$)/.exec(text) ?? [];
  const object = objects.findLast(
    ({ value }) =>
      getString(value, 'kind') === kind && getString(value, 'metadata', 'name') === name,
  );
  return object && fieldAt(object, 'metadata', 'name');
}

function findNamelessObject(
  text: string,
  objects: readonly SourceField[],
): SourceField | undefined {
  if (!/missing metadata\.name|unable to parse SM or JSON patch/.test(text)) return undefined;
  return objects.find(
    ({ value }) =>
      !['', 'Kustomization', 'Component'].includes(getString(value, 'kind')) &&
      getString(value, 'metadata', 'name') === '',
  );
}
