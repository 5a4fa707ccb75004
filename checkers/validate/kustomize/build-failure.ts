// Turns the error of a failed kustomize build into a short message at the line that causes it.
// For example, kustomize prints:
//
//   accumulating resources: accumulation err='accumulating resources from '../base': …': couldn't
//   make target for path '/repo/base': invalid Kustomization: json: unknown field "pth"
//
// The error has no position and no code, so this file works on its text:
//
// 1. The prefixes name the kustomization that has failed, which is /repo/base.
// 2. The rest is shortened to `invalid Kustomization: json: unknown field "pth"`.
// 3. The files of that kustomization are searched for what the error mentions, the key `pth`.
//
// A wrong guess affects only the wording and the line. The build is reported as failed in any case.
import { sep } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { jsonKind } from '../../../apiserver/apimachinery/kube-object.ts';
import { abbreviate } from '../../../client/diagnostics/wording.ts';
import { hideUrlSecrets } from '../../../runtime/text/sanitize.ts';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.ts';
import type { Layer, Tree } from '../../repository/kustomize/tree.ts';
import {
  fieldAt,
  fieldNameOf,
  listDescendants,
  membersOf,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.ts';
import { listPatchEntries, readPatches, readReplacements } from './edits.ts';

const maxReasonLength = 300;

/**
 * Matches the start of an error, up to the last directory that kustomize has entered. In
 * `… couldn't make target for path '/repo/base': invalid …`, it captures `/repo/base`.
 */
const pathPrefixes = /^.*(?:(?:accumulation of|merging from|target for) path '([^']+)': )/s;

/**
 * The parts of an error that are removed, because they are useless or may quote a Secret. In each
 * sample, the part between « and » is removed.
 */
const noise: readonly RegExp[] = [
  // «accumulating resources: accumulation err='accumulating resources from »'a.yaml': missing …
  /^(?:error: )?(?:accumulating \w+: )?(?:accumulation err=')?(?:accumulating resources from )?/i,
  // missing Resource metadata«': must build at directory: …»
  /': must build at directory.*/s,
  // «trouble configuring builtin PatchTransformer with config: `…`: »unable to parse …
  /trouble configuring builtin \w+ with config: `.*`: /s,
  // unable to parse SM or JSON patch from [«patch: "a: b"»]
  /(?<=\[)patch: .*(?=\])/s,
  // expected MappingNode but got ScalarNode«: node contents: abc»
  /:? node contents:.*/s,
  // literal sources« [abc]»: invalid literal source« abc», expected key=value
  /(?<=literal sources?) .*?(?=: invalid literal|, expected key=value)/gs,
  // cannot decode !!str« `abc`» as a !!int
  /(?<=!!\w+) `[^`]*`/g,
  // missing metadata.name« in object {{v1 Pod} …»
  / in object (?:\{\{|map\[).*/s,
  // «map[string]interface {}{"apiVersion":"v1", …}: »json: unsupported type: …
  /map\[string\]interface \{\}\{.*\}: (?=json: )/s,
  // «merging from generator &{0xc0003005b0 <nil>}: »id resid.ResId{…} does not exist
  /merging from generator &\S+ \S+ /,
  // no resource matches strategic merge patch "…"«: no matches for Id …»
  /: no matches for Id .*|; failed to find unique target.*/s,
  // panic: …« goroutine 1 [running]: …»
  /\s+goroutine \d+ .*/s,
];

/**
 * Rewrites the errors that name Go's types or hide the cause. The first match is used. Each sample
 * is an error after `noise` has been removed.
 */
const rewordings: readonly (readonly [RegExp, string])[] = [
  // `… failed to run '/usr/bin/git fetch …': fatal: unable …` becomes `git fetch: unable …`.
  [/^.*failed to run '[^']* fetch [^']*': (?:fatal: )?/, 'git fetch: '],
  // json: unsupported type: map[interface {}]interface {}
  [/^.*unsupported type: map\[interface.*/, 'a key must be a string; put it in quotes'],
  // … unmarshal number into Go struct field Image.images.newTag of type string ($1 is `newTag`)
  [
    /^.*unmarshal (?:number|bool) into Go struct field \S*\.(\w+) of type string.*/,
    'a value of $1 must be a string; put it in quotes',
  ],
  // … unmarshal object into Go struct field ConfigMapArgs.….literals of type string
  [/^.*unmarshal object into \S.*\.literals of type.*/, 'a literal must have the form KEY=VALUE'],
  // … unmarshal string into Go struct field Kustomization.patches of type types.Patch
  [
    /^.*unmarshal string into .* types\.Patch\b.*/,
    'an entry of patches must be a map, such as "path: FILE"',
  ],
  // `id resid.ResId{… Kind:"ConfigMap", …, Name:"a", …}` becomes `ConfigMap "a"`.
  [/^.*ResId\{.*Kind:"(\w+)".* Name:("[^"]*").*?\}/, '$1 $2'],
  // unable to parse SM or JSON patch from []
  [
    /^.*unable to parse SM or JSON patch from \[\]/,
    'a patch must be a list of operations, or an object with a kind and a name',
  ],
];

/** @param error What kustomize has printed for the build of `tree`. */
export function explainBuildFailure(
  error: string,
  tree: Tree,
  sources: SourceFiles,
): KustomizeProblem {
  const [prefixes = '', directory = tree.top.directory] = pathPrefixes.exec(error) ?? [];
  const innerError = error.slice(prefixes.length);
  // Kustomize quotes the error of a Component, as in `accumulateDirectory: "couldn't make …"`. Some
  // builds of kubectl quote the whole error.
  const isQuoted = prefixes.includes('"') || error.startsWith('"');
  const text = isQuoted ? unquote(innerError) : innerError;
  const failedLayer = tree.layers.find((it) => it.kustomization.directory === directory);
  const faultyField = failedLayer && findFaultyField(text, failedLayer, sources);
  return {
    at: faultyField ?? (failedLayer?.kustomization ?? tree.top).content,
    code: 'build-failed',
    message: `kustomize fails: ${shorten(text, directory)}`,
  };
}

const failsAtTop = (error: string, { top }: Tree): boolean =>
  (pathPrefixes.exec(error)?.[1] ?? top.directory) === top.directory;

/** Whether the top kustomization itself has nothing to build. */
export const isEmptyTop = (error: string, tree: Tree): boolean =>
  error.includes('kustomization.yaml is empty') && failsAtTop(error, tree);

/** Whether a patch or a replacement of the top kustomization has found no object. */
export const lacksObjectAtTop = (error: string, tree: Tree): boolean =>
  /no matches for Id|nothing selected by/.test(error) && failsAtTop(error, tree);

/**
 * Removes the outer quotes and the escapes: `"unknown field \"a\""` becomes `unknown field "a"`.
 */
function unquote(text: string): string {
  const unescaped = text
    .replaceAll(/^"|(?<!\\)"$/g, '')
    .replaceAll(/\\+n/g, ' ')
    .replaceAll(/\\+(?=")/g, '');
  // An error that was quoted twice keeps a closing quote, whose opening quote was in the prefixes.
  const hasPairedQuotes = (unescaped.match(/"/g) ?? []).length % 2 === 0;
  return hasPairedQuotes ? unescaped : unescaped.replace(/"$/, '');
}

/** Returns an error as one short line, with its paths relative to the failed kustomization. */
function shorten(text: string, directory: string): string {
  const reason = noise
    .reduce((remaining, pattern) => remaining.replace(pattern, ''), text)
    .replaceAll(directory + sep, '')
    .replaceAll(/\s+/g, ' ');
  const abbreviated = abbreviate(hideUrlSecrets(reword(reason)), maxReasonLength);
  // The word before a final `...` is dropped, because `abbreviate` may have cut it. It could be
  // half of a Secret's value, and the report hides only whole values.
  return abbreviated.replace(/\S+(?=\.{3}$)/, '');
}

function reword(reason: string): string {
  const rewording = rewordings.find(([pattern]) => pattern.test(reason));
  return rewording === undefined ? reason : reason.replace(...rewording);
}

/**
 * Searches the failed kustomization, its patches and its resources for the field that an error is
 * about. The most specific clue is tried first.
 */
function findFaultyField(
  text: string,
  layer: Layer,
  sources: SourceFiles,
): SourceField | undefined {
  const { content } = layer.kustomization;
  const settings = [content, ...layer.plugins, ...readReplacements(content, layer, sources)];
  const settingFields = settings.flatMap(listDescendants);
  const patches = listPatchEntries(layer).flatMap((it) => readPatches(it, layer, sources));
  // A JSON patch is a list of operations, and a strategic merge patch is a map.
  const operations = patches.filter(({ value }) => Array.isArray(value)).flatMap(membersOf);
  const operationPaths = operations.map((operation) => fieldAt(operation, 'path'));
  // `layer.scope` has the files of the kustomization's resources, including those of its bases.
  const objects = [...layer.scope].flatMap((file) => sources.objectsOf(file));

  const isAboutNonStringKey = text.includes('unsupported type: map[');
  if (isAboutNonStringKey) return [...objects, ...patches].flatMap(findNonStringKeys)[0];
  const isAboutPatchWithoutObject = /no matches for Id|unique target/.test(text);
  // An error that mentions a patch without naming it is unambiguous if there is only one patch.
  const isAboutSolePatch = patches.length === 1 && /patch|merge key/i.test(text);
  return (
    findMentionedKey(text, settingFields) ??
    operations.map(findMalformedMember).find((field) => field !== undefined) ??
    findMentionedText(text, operationPaths) ??
    findMentionedObject(text, isAboutPatchWithoutObject ? patches : objects) ??
    findNamelessObject(text, [...objects, ...patches]) ??
    findMentionedText(text, settingFields) ??
    (isAboutSolePatch ? patches[0] : undefined)
  );
}

/** Returns the invalid `op` or `path` of a JSON patch operation. Kustomize names neither. */
function findMalformedMember(operation: SourceField): SourceField | undefined {
  const operationNames = ['add', 'remove', 'replace', 'move', 'copy', 'test'];
  if (!operationNames.includes(getString(operation.value, 'op'))) return fieldAt(operation, 'op');
  return getString(operation.value, 'path').includes('/') ? undefined : fieldAt(operation, 'path');
}

/** Matches the `9000` of `9000: web`, and the `true` of `{true: a}`. */
const nonStringKey = /(?<=^|[\s{,])(?:\d+(?:\.\d+)?|true|false)(?=:\s)/gi;

/** Finds keys such as the number in `9000: web`, which kubectl accepts and kustomize rejects. */
export function findNonStringKeys(object: SourceField): SourceField[] {
  // All keys of a parsed object are strings, so only the text shows which ones lack quotes.
  const keys = object.document.text.match(nonStringKey)?.map((key) => key.toLowerCase());
  if (keys === undefined) return [];
  return listDescendants(object).filter(({ path }) => keys.some((key) => key === path.at(-1)));
}

/** Finds the field that Go's JSON decoder names, such as `pth` for `unknown field "pth"`. */
function findMentionedKey(text: string, fields: readonly SourceField[]): SourceField | undefined {
  const [, unknownKey] = /unknown field "([^"]+)"/.exec(text) ?? [];
  if (unknownKey !== undefined) return fields.findLast((it) => fieldNameOf(it) === unknownKey);
  // `unmarshal number into Go struct field Image.images.newTag of …` gives `number` and `newTag`.
  const [, wrongType = '', key] =
    /unmarshal (\w+) into Go struct field \S*?([^.\s]+) /.exec(text) ?? [];
  const hasWrongType = ({ value }: SourceField): boolean => jsonKind(value).startsWith(wrongType);
  const withKey = fields.filter((field) => fieldNameOf(field) === key);
  // For a wrong value inside a map or a list, the error names only that map or list, such as
  // `commonLabels`. So its members are searched too.
  return withKey.find(hasWrongType) ?? withKey.flatMap(membersOf).find(hasWrongType) ?? withKey[0];
}

/**
 * Finds a field whose value, such as a path or a name, is a whole word of the error. The longest
 * value wins, because it is the least likely to match by chance.
 */
function findMentionedText(text: string, fields: readonly SourceField[]): SourceField | undefined {
  const words = new Set(text.split(/[\s'"`]+/).map((word) => word.replace(/[:,;]$/, '')));
  const mentionedLength = ({ value }: SourceField): number =>
    typeof value === 'string' && words.has(value) ? value.length : 0;
  return fields
    .filter((field) => mentionedLength(field) > 0)
    .sort((a, b) => mentionedLength(b) - mentionedLength(a))[0];
}

/** Finds the name of the object whose ID, such as `Deployment.v1.apps/web.[noNs]`, is in `text`. */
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

/**
 * Finds the object or the patch whose missing `metadata.name` may have caused the error. A
 * Kustomization, a Component and a document without a kind need no name.
 */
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
