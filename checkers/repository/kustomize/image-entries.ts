// Finds the entries of `images` that have left no trace in a build. Kustomize does not report them.
// https://kubectl.docs.kubernetes.io/references/kustomize/kustomization/images/
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { closureOf } from '../../../runtime/collections/collections.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { findStrings } from '../files/source-files.ts';

/** Returns the `example.com:5000/web` of `example.com:5000/web:2@sha256:…`. */
export const imageNameOf = (reference: string): string =>
  reference.replace(/(?::[^:/@]*)?(?:@.*)?$/s, '');

/**
 * Returns the strings that may be images. With `configurations`, kustomize changes any field, so each
 * string with a tag counts too.
 */
export const listImages = (object: JsonObject): string[] =>
  findStrings(object, (key, text) => /image/i.test(key) || /[:@]/.test(text));

/** Kustomize reads the `name` of an entry as a regular expression. */
export const matchesName = (pattern: string, name: string): boolean =>
  name === pattern || fallBackOnError(false, () => new RegExp(`^${pattern}$`).test(name));

/** Whether the image is what the entry makes of an image that it matches. */
function isResultOf(entry: JsonObject, image: string): boolean {
  const tag = getString(entry, 'newTag');
  const digest = getString(entry, 'digest');
  // Kustomize appends both as text, so `newTag` may hold a digest, as in `2@sha256:…`.
  const suffix = `${tag && `:${tag}`}${digest && `@${digest}`}`;
  if (!image.endsWith(suffix)) return false;
  const name = imageNameOf(image.slice(0, image.length - suffix.length));
  const expected = resultingNameOf(entry);
  return getString(entry, 'newName') === '' ? matchesName(expected, name) : name === expected;
}

const resultingNameOf = (entry: JsonObject): string =>
  imageNameOf(getString(entry, 'newName') || getString(entry, 'name'));

/**
 * Returns the entries for which the objects have no image that the entry would have produced.
 * @param own The entries of the top kustomization, which apply last, in their order.
 * @param inherited Those of its bases and components.
 */
export function findUnappliedImages(
  own: readonly JsonObject[],
  inherited: readonly JsonObject[],
  objects: readonly JsonObject[],
): Set<JsonObject> {
  const all = [...own, ...inherited];
  const images = all.length === 0 ? [] : objects.flatMap((object) => listImages(object));
  const visible = all.filter((entry) => images.some((image) => isResultOf(entry, image)));
  // The inherited entries all have the rank -1, because their order is not known.
  const rankOf = (entry: JsonObject): number => own.indexOf(entry);
  // If one entry renames `a` to `b`, and a later one `b` to `c`, the image `c` shows that both applied.
  const listPredecessors = (later: JsonObject): JsonObject[] =>
    all.filter(
      (it) => rankOf(it) <= rankOf(later) && resultingNameOf(it) === getString(later, 'name'),
    );
  const applied = closureOf(visible, listPredecessors);
  return new Set(all.filter((entry) => !applied.has(entry)));
}
