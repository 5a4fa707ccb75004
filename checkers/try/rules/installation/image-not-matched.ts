// An entry of a kustomization's `images` matches no container, so its new name or tag has no
// effect, and kustomize does not say so. The check looks in the rendered objects for the image that
// the entry would have produced.
// https://kubectl.docs.kubernetes.io/references/kustomize/kustomization/images/
import { getObjects, getString } from '../../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../../../apiserver/apimachinery/kube-object.js';
import { fallBackOnError } from '../../../fall-back-on-error.js';
import { podSpecOfManifest } from '../../snapshot/pods.js';
import type { KustomizationFile, RenderedKustomization } from '../moments.js';
import type { Problem, Rule } from '../rule.js';
import { suggest } from '../../../suggest-name.js';

interface Facts {
  /** Whether the entry is in a base or a component, which other overlays may use. */
  readonly isShared: boolean;
}

export const imageNotMatchedRule: Rule<Facts> = {
  name: 'image-not-matched',
  severity: 'warning',
  summary: "An entry of a kustomization's `images` matches no container.",
  example: 'The entry has `name: example.com/worker`, and the Deployment `image: worker:dev`.',
  fix: 'Use the name that the manifests have, or that a base gives the image.',
  checks: { kustomization: checkImages },
  assumptions: [
    {
      name: 'other-overlay-uses-image',
      summary: 'An entry of `images` in a base or a component is meant for another overlay.',
      explain: ({ isShared }) => isShared && 'it is meant for another overlay',
    },
  ],
};

/** Returns the `example.com:5000/web` of `example.com:5000/web:2@sha256:…`. */
const imageNameOf = (reference: string): string => reference.replace(/(?::[^:/@]*)?(?:@.*)?$/s, '');

/**
 * Returns the strings that may be images. With `configurations`, kustomize changes any field, so each
 * string with a tag counts too.
 */
function listImages(value: Json | undefined, key = ''): string[] {
  if (typeof value === 'string') return /image/i.test(key) || /[:@]/.test(value) ? [value] : [];
  if (Array.isArray(value)) return value.flatMap((item) => listImages(item, key));
  return isJsonObject(value)
    ? Object.entries(value).flatMap(([name, inner]) => listImages(inner, name))
    : [];
}

/** Kustomize reads the `name` of an entry as a regular expression. */
const matchesName = (pattern: string, name: string): boolean =>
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

function* checkImages({ files, rendered }: RenderedKustomization): Iterable<Problem<Facts>> {
  const entriesOf = ({ content }: KustomizationFile) => getObjects(content, 'images');
  const allEntries = files.flatMap(entriesOf);
  if (allEntries.length === 0) return;
  const images = rendered.flatMap((object) => listImages(object));
  const applied = new Set(
    allEntries.filter((entry) => images.some((image) => isResultOf(entry, image))),
  );
  // A later entry may have changed the result again. The project's own entries apply last, in their
  // order. The loop also visits the entries that it adds.
  const ownEntries = files.slice(0, 1).flatMap(entriesOf);
  for (const later of applied) {
    const earlier = allEntries.filter((it) => ownEntries.indexOf(it) <= ownEntries.indexOf(later));
    for (const entry of earlier)
      if (resultingNameOf(entry) === getString(later, 'name')) applied.add(entry);
  }

  const containerImages = rendered
    .flatMap((object) => getObjects(podSpecOfManifest(object), 'containers'))
    .map((container) => imageNameOf(getString(container, 'image')));
  for (const [index, file] of files.entries())
    for (const entry of entriesOf(file).filter((it) => !applied.has(it))) {
      const name = getString(entry, 'name');
      yield {
        source: file.source,
        message: `the entry "${name}" of images matches no container, so it has no effect`,
        advice: suggest(
          name,
          containerImages.filter((it) => it !== name),
          'the images are',
        ),
        isShared: index > 0,
      };
    }
}
