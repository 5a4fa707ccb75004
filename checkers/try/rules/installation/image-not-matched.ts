// An entry of a kustomization's `images` matches no container, so its new name or tag has no
// effect, and kustomize does not say so.
import { getObjects, getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { findUnappliedImages, imageNameOf } from '../../../repository/kustomize/image-entries.ts';
import { podSpecOfManifest } from '../../snapshot/pods.ts';
import type { KustomizationFile, RenderedKustomization } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';
import { suggest } from '../../../suggest-name.ts';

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

function* checkImages({ files, rendered }: RenderedKustomization): Iterable<Problem<Facts>> {
  const entriesOf = ({ content }: KustomizationFile) => getObjects(content, 'images');
  const [own = [], ...inherited] = files.map(entriesOf);
  const unapplied = findUnappliedImages(own, inherited.flat(), rendered);
  if (unapplied.size === 0) return;
  const containerImages = rendered
    .flatMap((object) => getObjects(podSpecOfManifest(object), 'containers'))
    .map((container) => imageNameOf(getString(container, 'image')));
  for (const [index, file] of files.entries())
    for (const entry of entriesOf(file).filter((it) => unapplied.has(it))) {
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
