// Estimates whether the patches, replacements and `images` entries of a build match anything.
//
// The part of such an edit that chooses what it changes is called its selector here. In this patch,
// the selector is the `target`:
//
//   patches:
//     - path: replicas.yaml
//       target: {kind: Deployment, name: shopp}
//
// If the only Deployment is `shop`, `seemsToMatch` is false, and `explain` returns the field `name`
// with the choice `shop`. This is an estimate, because kustomize matches a selector midway through
// the build, and only the files and the final output are known. unmatched-edits.ts therefore
// confirms each mismatch with another build before it reports one.
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  parseApiVersion,
  stringOrEmpty,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { memberAt } from '../../../client/diagnostics/problem.ts';
import {
  findUnappliedImages,
  imageNameOf,
  listImages,
  matchesName,
} from '../../repository/kustomize/image-entries.ts';
import type { Layer, Tree } from '../../repository/kustomize/tree.ts';
import {
  fieldNameOf,
  membersOf,
  selectFields,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.ts';
import { findSimilarName } from '../../suggest-name.ts';
import type { BuiltObject } from '../kustomize/built-object.ts';
import { listPatchEntries, readReplacements } from '../kustomize/edits.ts';
import { isSelected, listChangedKeys, toCandidate, type Candidate } from '../kustomize/target.ts';

/** The part of an edit that chooses what it changes. */
export interface Selector {
  readonly type: 'patch' | 'replacement' | 'image';
  /** The `target` of a patch, the `select` of a replacement, or the `name` of an image. */
  readonly at: SourceField;
  readonly layer: Layer;
}

/** A selector in one build. A selector in a shared base has one use for each overlay. */
export interface SelectorUse extends Selector {
  /** Estimates whether the selector matches. If not, a further build decides. */
  readonly seemsToMatch: () => boolean;
  readonly explain: () => Mismatch;
}

/** The probable reason why a selector matches nothing. */
interface Mismatch {
  /** The wrong field, such as the `name` of a target, or else the whole selector. */
  readonly at: SourceField;
  /** The values of that field with which the selector would match. */
  readonly choices: readonly string[];
}

/** An object of the tree, against which selectors are matched. */
interface TreeObject extends Candidate {
  /** The file in which the object is written. */
  readonly file: string;
  /** True for the object as its own file has it, and false for the object as kustomize outputs it. */
  readonly isWritten: boolean;
}

/** Returns the selectors of one kustomization, and of the transformers that it lists. */
export function listSelectors(layer: Layer, sources: SourceFiles): Selector[] {
  const { content } = layer.kustomization;
  const ofType = (type: Selector['type'], holders: SourceField[], path: string): Selector[] =>
    holders.flatMap((holder) => selectFields(holder, path)).map((at) => ({ type, at, layer }));
  const replacements = [content, ...layer.plugins].flatMap((holder) =>
    readReplacements(holder, layer, sources),
  );
  const selectors = [
    ...ofType('patch', listPatchEntries(layer), 'target'),
    ...ofType('replacement', replacements, 'targets.select'),
    ...ofType('image', [content], 'images.name'),
  ];
  return selectors.filter(hasPosition);
}

/**
 * Whether a selector has a position to report. It has none in a transformer's configuration that is
 * inline, as a string, because its path then leads only to that string.
 */
const hasPosition = ({ at }: Selector): boolean =>
  memberAt(at.document.value, at.path) === at.value;

/** Returns the selectors of a whole tree, for comparison with the objects of its build. */
export function listUses(
  tree: Tree,
  built: readonly BuiltObject[],
  sources: SourceFiles,
): SelectorUse[] {
  const selectors = tree.layers.flatMap((layer) => listSelectors(layer, sources));
  if (selectors.length === 0) return [];
  const objects = listTreeObjects(tree, built, sources);
  const imageEntries = listImageEntries(tree.layers);
  // These are the `images` entries of which the output shows no trace, such as their `newTag`. The
  // last layer is the top kustomization, and the others are its bases and components.
  const entriesWithoutResult = findUnappliedImages(
    listImageEntries(tree.layers.slice(-1)),
    listImageEntries(tree.layers.slice(0, -1)),
    built.map(({ object }) => object),
  );
  return selectors.map((selector) => {
    // `scope` has the files that the selector's kustomization includes. An edit in a base cannot
    // change the objects that an overlay adds.
    const listCandidates = (): TreeObject[] =>
      objects.filter(({ file }) => selector.layer.scope.has(file));
    if (selector.type !== 'image') return toTargetUse(selector, listCandidates);
    // The selector is the `name` of an entry of `images`, so the entry is its parent.
    const { document, path } = selector.at;
    const entry = memberAt(document.value, path.slice(0, -1));
    return toImageUse(selector, listCandidates, {
      showsInOutput: !(isJsonObject(entry) && entriesWithoutResult.has(entry)),
      otherEntries: imageEntries.filter((it) => it !== entry),
    });
  });
}

/**
 * Returns each object both as it is built and as it is written. The built objects alone would not
 * do, because a selector may have matched an object that a later edit has deleted or renamed.
 */
function listTreeObjects(
  tree: Tree,
  built: readonly BuiltObject[],
  sources: SourceFiles,
): TreeObject[] {
  const written = tree.resources
    .flatMap((file) => sources.objectsOf(file))
    .flatMap((origin) => (isJsonObject(origin.value) ? { object: origin.value, origin } : []));
  const describe = ({ object, origin }: Pick<BuiltObject, 'object' | 'origin'>) => ({
    ...toCandidate(object, origin, tree),
    file: origin.file,
  });
  return [
    ...built.map((it) => ({ ...describe(it), isWritten: false })),
    ...written.map((it) => ({ ...describe(it), isWritten: true })),
  ];
}

const listImageEntries = (layers: readonly Layer[]): JsonObject[] =>
  layers
    .flatMap(({ kustomization }) => selectFields(kustomization.content, 'images'))
    .map(({ value }) => value)
    .filter(isJsonObject);

/** The facts from which the match of one entry of `images` is estimated. */
interface ImageEntryContext {
  /** Whether the output has an image that the entry would produce, such as one with its `newTag`. */
  readonly showsInOutput: boolean;
  /** The other entries of `images`, from all kustomizations of the tree. */
  readonly otherEntries: readonly JsonObject[];
}

function toImageUse(
  selector: Selector,
  listCandidates: () => Candidate[],
  { showsInOutput, otherEntries }: ImageEntryContext,
): SelectorUse {
  const { at } = selector;
  const name = stringOrEmpty(at.value);
  const listImageNames = (): string[] =>
    listCandidates()
      .flatMap(({ object }) => listImages(object))
      .map(imageNameOf);
  const setsOtherName = (entry: JsonObject): boolean =>
    (getString(entry, 'newName') || name) !== name;
  // If a base renames `shop` to `mirror/shop`, an overlay's entry for `shop` matches nothing,
  // although the manifest still has that name.
  const isRenamedByOtherEntry = otherEntries.some(
    (it) => getString(it, 'name') === name && setsOtherName(it),
  );
  return {
    ...selector,
    seemsToMatch: () =>
      showsInOutput ||
      (!isRenamedByOtherEntry && listImageNames().some((it) => matchesName(name, it))),
    explain: () => ({ at, choices: listImageNames().filter((it) => it !== name) }),
  };
}

/** Returns the use of a patch's `target` or of a replacement's `select`. */
function toTargetUse(selector: Selector, listCandidates: () => TreeObject[]): SelectorUse {
  const { type, at: target, layer } = selector;
  // A patch's target must match the written object if it tests something that its own kustomization
  // changes. Kustomize applies `patches` before the prefix, namespace and labels. With `namePrefix:
  // a-`, the target `a-shop` thus matches nothing, although the output has it.
  const keysChangedLater = listChangedKeys([layer]);
  const mustMatchAsWritten =
    type === 'patch' && membersOf(target).some((it) => keysChangedLater.includes(fieldNameOf(it)));
  const matchesAsWritten = ({ isWritten, object, file }: TreeObject): boolean =>
    isWritten && isSelected(toCandidate(object, { file, value: object }), target.value);
  return {
    ...selector,
    seemsToMatch: () =>
      listCandidates().some(
        (it) => isSelected(it, target.value) && (!mustMatchAsWritten || matchesAsWritten(it)),
      ),
    explain: () => explainTarget(target, listCandidates()),
  };
}

/**
 * Leaves out one field of the target at a time. If the target then matches an object, that field is
 * probably the wrong one. Of several such fields, one that looks like a typo is preferred.
 */
function explainTarget(target: SourceField, candidates: readonly Candidate[]): Mismatch {
  const fields = membersOf(target);
  const mismatches = Object.entries(valuesByKey).flatMap(([key, valuesOf]): Mismatch[] => {
    const field = fields.find((it) => fieldNameOf(it) === key);
    if (field === undefined) return [];
    const withoutField = Object.fromEntries(
      fields.filter((it) => it !== field).map((it) => [fieldNameOf(it), it.value ?? null]),
    );
    const choices = candidates.filter((it) => isSelected(it, withoutField)).flatMap(valuesOf);
    return choices.length === 0 ? [] : [{ at: field, choices }];
  });
  const isTypo = ({ at, choices }: Mismatch): boolean =>
    findSimilarName(stringOrEmpty(at.value), choices) !== undefined;
  return mismatches.find(isTypo) ?? mismatches[0] ?? { at: target, choices: [] };
}

/** For each field of a target, returns the values with which that field would match an object. */
const valuesByKey: Readonly<Record<string, (candidate: Candidate) => readonly string[]>> = {
  name: ({ writtenName }) => [writtenName],
  kind: ({ object }) => [getString(object, 'kind')],
  namespace: ({ namespaces }) => namespaces,
  group: ({ object }) => [parseApiVersion(getString(object, 'apiVersion')).group],
  version: ({ object }) => [parseApiVersion(getString(object, 'apiVersion')).version],
};
