// Lists the selectors of a tree's patches, replacements and images, and estimates whether each
// matches anything. unmatched-edits.ts confirms the doubtful ones with a build.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  parseApiVersion,
  stringOrEmpty,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import { memberAt } from '../../../client/diagnostics/problem.js';
import {
  findUnappliedImages,
  imageNameOf,
  listImages,
  matchesName,
} from '../../repository/kustomize/image-entries.js';
import type { Layer, Tree } from '../../repository/kustomize/tree.js';
import {
  fieldNameOf,
  membersOf,
  selectFields,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.js';
import { findSimilarName } from '../../suggest-name.js';
import type { BuiltObject } from '../kustomize/built-object.js';
import { listPatchEntries, readReplacements } from '../kustomize/edits.js';
import { isSelected, listChangedKeys, toCandidate, type Candidate } from '../kustomize/target.js';

/** The part of an edit that chooses what it changes. */
export interface Selector {
  readonly type: 'patch' | 'replacement' | 'image';
  /** The `target` of a patch, the `select` of a replacement, or the `name` of an image. */
  readonly at: SourceField;
  readonly layer: Layer;
}

/** A selector in one build. */
export interface SelectorUse extends Selector {
  /** Estimates whether the selector matches. If not, a further build decides. */
  readonly seemsToMatch: () => boolean;
  /** Returns the field of the selector that is probably wrong, and the values that would match. */
  readonly explain: () => { readonly at: SourceField; readonly choices: readonly string[] };
}

interface TreeObject extends Candidate {
  readonly file: string;
  /** True for the object in the source file, and false for the built object. */
  readonly isWritten: boolean;
}

export function listSelectors(layer: Layer, sources: SourceFiles): Selector[] {
  const { content } = layer.kustomization;
  const ofType = (type: Selector['type'], holders: SourceField[], path: string): Selector[] =>
    holders.flatMap((holder) => selectFields(holder, path)).map((at) => ({ type, at, layer }));
  const replacements = [content, ...layer.plugins].flatMap((holder) =>
    readReplacements(holder, layer, sources),
  );
  return [
    ...ofType('patch', listPatchEntries(layer), 'target'),
    ...ofType('replacement', replacements, 'targets.select'),
    ...ofType('image', [content], 'images.name'),
    // A selector inside an inline plugin configuration is left out, because it has no position.
  ].filter(({ at }) => memberAt(at.document.value, at.path) === at.value);
}

/** Returns the uses of a tree's selectors, given the objects of its build. */
export function listUses(
  tree: Tree,
  built: readonly BuiltObject[],
  sources: SourceFiles,
): SelectorUse[] {
  const selectors = tree.layers.flatMap((layer) => listSelectors(layer, sources));
  if (selectors.length === 0) return [];
  // A later edit may have deleted or renamed an object, so the written ones count too.
  const written = tree.resources
    .flatMap((file) => sources.objectsOf(file))
    .flatMap((origin) => (isJsonObject(origin.value) ? { object: origin.value, origin } : []));
  const toTreeObject = (
    { object, origin }: Pick<BuiltObject, 'object' | 'origin'>,
    isWritten: boolean,
  ): TreeObject => ({
    ...toCandidate(object, origin, tree),
    file: origin.file,
    isWritten,
  });
  const all = [
    ...built.map((it) => toTreeObject(it, false)),
    ...written.map((it) => toTreeObject(it, true)),
  ];
  const entries = listImageEntries(tree.layers);
  const unapplied = findUnappliedImages(
    listImageEntries(tree.layers.slice(-1)),
    listImageEntries(tree.layers.slice(0, -1)),
    built.map(({ object }) => object),
  );
  return selectors.map((selector) => {
    const candidates = (): TreeObject[] => all.filter(({ file }) => selector.layer.scope.has(file));
    if (selector.type !== 'image') return toTargetUse(selector, candidates);
    const { document, path } = selector.at;
    const entry = memberAt(document.value, path.slice(0, -1));
    const isUnapplied = isJsonObject(entry) && unapplied.has(entry);
    return toImageUse(selector, candidates, {
      isUnapplied,
      others: entries.filter((it) => it !== entry),
    });
  });
}

const listImageEntries = (layers: readonly Layer[]): JsonObject[] =>
  layers
    .flatMap(({ kustomization }) => selectFields(kustomization.content, 'images'))
    .map(({ value }) => value)
    .filter(isJsonObject);

function toImageUse(
  selector: Selector,
  listCandidates: () => Candidate[],
  { isUnapplied, others }: { isUnapplied: boolean; others: readonly JsonObject[] },
): SelectorUse {
  const { at } = selector;
  const name = stringOrEmpty(at.value);
  const listNames = (): string[] =>
    listCandidates()
      .flatMap(({ object }) => listImages(object))
      .map(imageNameOf);
  // Once another entry has renamed an image, the name in the manifest no longer matches.
  const isRenamed = others.some(
    (it) => getString(it, 'name') === name && ![name, ''].includes(getString(it, 'newName')),
  );
  return {
    ...selector,
    seemsToMatch: () =>
      !isUnapplied || (!isRenamed && listNames().some((it) => matchesName(name, it))),
    explain: () => ({ at, choices: listNames().filter((it) => it !== name) }),
  };
}

function toTargetUse(selector: Selector, listCandidates: () => TreeObject[]): SelectorUse {
  const { at, layer } = selector;
  const listMatches = (target: Json | undefined): TreeObject[] =>
    listCandidates().filter((candidate) => isSelected(candidate, target));
  const explain: SelectorUse['explain'] = () => {
    const fields = membersOf(at);
    // A field is probably the wrong one if the target matches an object without it.
    const blamed = Object.entries(valuesByKey).flatMap(([key, valuesOf]) => {
      const field = fields.find((it) => fieldNameOf(it) === key);
      const others = fields
        .filter((it) => it !== field)
        .map((it) => [fieldNameOf(it), it.value ?? null] as const);
      const choices = listMatches(Object.fromEntries(others)).flatMap(valuesOf);
      return field === undefined || choices.length === 0 ? [] : { at: field, choices };
    });
    const hasTypo = ({ at: field, choices }: (typeof blamed)[number]): boolean =>
      findSimilarName(stringOrEmpty(field.value), choices) !== undefined;
    return blamed.find(hasTypo) ?? blamed[0] ?? { at, choices: [] };
  };
  // Kustomize applies a layer's patches before its prefix, namespace and labels. A target that
  // tests one of those must therefore match the written object, and not only the built one.
  const ownFields = listChangedKeys([layer]);
  const needsOwnField =
    selector.type === 'patch' && membersOf(at).some((it) => ownFields.includes(fieldNameOf(it)));
  const matchesAsWritten = (it: TreeObject): boolean =>
    it.isWritten &&
    isSelected(toCandidate(it.object, { file: it.file, value: it.object }), at.value);
  const seemsToMatch = (): boolean =>
    listMatches(at.value).some((it) => !needsOwnField || matchesAsWritten(it));
  return { ...selector, seemsToMatch, explain };
}

/** The values that each field of a target could have for an object. */
const valuesByKey: Readonly<Record<string, (candidate: Candidate) => readonly string[]>> = {
  name: ({ writtenName }) => [writtenName],
  kind: ({ object }) => [getString(object, 'kind')],
  namespace: ({ namespaces }) => namespaces,
  group: ({ object }) => [parseApiVersion(getString(object, 'apiVersion')).group],
  version: ({ object }) => [parseApiVersion(getString(object, 'apiVersion')).version],
};
