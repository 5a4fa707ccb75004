// The AlwaysPullImages plugin. Forces the pull policy to Always, so that a Pod cannot use an image
// that is cached on the node without credentials to pull it.
import { getObject, getObjects, getString } from '../../../apimachinery/field-accessors.ts';
import { quote } from '../../../apimachinery/api-error.ts';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.ts';
import { matchObject, admissionForbidden } from '../../plugin-helpers.ts';

const always = 'Always';

export const alwaysPullImages = (): AdmissionPlugin => ({
  name: 'AlwaysPullImages',
  mutate: (request) => {
    for (const { parent, field } of pullPolicyFields(podWithNewImages(request)))
      parent[field] = always;
  },
  validate: (request) => {
    for (const { parent, field, path } of pullPolicyFields(podWithNewImages(request))) {
      const policy = getString(parent, field);
      if (policy === always) continue;
      const message = `Unsupported value: ${quote(policy)}: supported values: ${quote(always)}`;
      throw admissionForbidden(request, `${path}.${field}: ${message}`);
    }
  },
});

/** Returns the Pod, or undefined for other resources and for updates that add no new image. */
function podWithNewImages(request: AdmissionRequest): KubeObject | undefined {
  const pod = matchObject(request, '', 'pods', ['CREATE', 'UPDATE']);
  if (pod === undefined || request.oldObject === undefined) return pod;
  const oldImages = new Set(
    containerPolicyFields(request.oldObject).map(({ parent }) => getString(parent, 'image')),
  );
  return containerPolicyFields(pod).every(({ parent }) => oldImages.has(getString(parent, 'image')))
    ? undefined
    : pod;
}

interface PullPolicyField {
  readonly parent: JsonObject;
  readonly field: string;
  /** The path of `parent`, such as `spec.volumes[0].image`. */
  readonly path: string;
}

const lists = ['initContainers', 'containers', 'ephemeralContainers'];

const containerPolicyFields = (pod: KubeObject): readonly PullPolicyField[] =>
  lists.flatMap((list) =>
    getObjects(pod, 'spec', list).map((parent, index): PullPolicyField => {
      return { parent, field: 'imagePullPolicy', path: `spec.${list}[${index}]` };
    }),
  );

function pullPolicyFields(pod: KubeObject | undefined): readonly PullPolicyField[] {
  if (pod === undefined) return [];
  const volumes = getObjects(pod, 'spec', 'volumes').flatMap((volume, index): PullPolicyField[] => {
    const parent = getObject(volume, 'image');
    const path = `spec.volumes[${index}].image`;
    return parent === undefined ? [] : [{ parent, field: 'pullPolicy', path }];
  });
  return [...containerPolicyFields(pod), ...volumes];
}
