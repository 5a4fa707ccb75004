// The AlwaysPullImages plugin. Forces the pull policy to Always, so that a Pod cannot use an image
// that is cached on the node without credentials to pull it.
import { child, children, text } from '../../../kinds/validation/field-accessors.js';
import { quote } from '../../../apimachinery/api-error.js';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.js';
import { objectOf } from '../../new-object.js';
import { refusal } from '../../refusal.js';

const always = 'Always';

export const alwaysPullImages = (): AdmissionPlugin => ({
  name: 'AlwaysPullImages',
  mutate: (request) => {
    for (const { holder, field } of policiesOf(podOf(request))) holder[field] = always;
  },
  validate: (request) => {
    for (const { holder, field, below, list, index } of policiesOf(podOf(request))) {
      const policy = text(holder, field);
      if (policy === always) continue;
      const why = `Unsupported value: ${quote(policy)}: supported values: ${quote(always)}`;
      throw refusal(request, `spec.${list}[${index}].${below}${field}: ${why}`);
    }
  },
});

/** Returns the Pod, or undefined for other resources and for updates that add no new image. */
function podOf(request: AdmissionRequest): KubeObject | undefined {
  const pod = objectOf(request, '', 'pods', ['CREATE', 'UPDATE']);
  if (pod === undefined || request.oldObject === undefined) return pod;
  const known = new Set(containersOf(request.oldObject).map(({ holder }) => text(holder, 'image')));
  return containersOf(pod).every(({ holder }) => known.has(text(holder, 'image')))
    ? undefined
    : pod;
}

interface Policy {
  readonly holder: JsonObject;
  readonly field: string;
  /** With `index` and `pathPrefix`, gives the path of `holder`, such as `spec.volumes[0].image.` */
  readonly list: string;
  readonly index: number;
  readonly below: '' | 'image.';
}

const lists = ['initContainers', 'containers', 'ephemeralContainers'];

const containersOf = (pod: KubeObject): readonly Policy[] =>
  lists.flatMap((list) =>
    children(pod, 'spec', list).map((holder, index): Policy => {
      return { holder, field: 'imagePullPolicy', list, index, below: '' };
    }),
  );

function policiesOf(pod: KubeObject | undefined): readonly Policy[] {
  if (pod === undefined) return [];
  const volumes = children(pod, 'spec', 'volumes').flatMap((volume, index): Policy[] => {
    const holder = child(volume, 'image');
    const where = { list: 'volumes', index, below: 'image.' } as const;
    return holder === undefined ? [] : [{ holder, field: 'pullPolicy', ...where }];
  });
  return [...containersOf(pod), ...volumes];
}
