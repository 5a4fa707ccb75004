// NodeRestriction rules for TokenRequests. A kubelet may request ServiceAccount tokens only for
// Pods bound to it, and only for audiences that those Pods need.
import { ephemeralClaim } from '../../../../kinds/core/pod/references.js';
import { child, children, isSet, text, texts } from '../../../../kinds/validation/field-accessors.js';
import { ApiError, quote } from '../../../../apimachinery/api-error.js';
import type { JsonObject, KubeObject } from '../../../../apimachinery/kube-object.js';
import { Slices } from '../../../../../runtime/scheduler/work-budget.js';
import { found, type Asked, type Rule } from './types.js';

export const checkToken: Rule = async (asked) => {
  const { request, node, no } = asked;
  if (request.subresource !== 'token' || request.operation !== 'CREATE') return;
  const spec = child(request.object, 'spec');
  const pod = await boundPod(asked, child(spec, 'boundObjectRef'));
  if (text(pod, 'spec', 'nodeName') !== node)
    throw no('node requested token bound to a pod scheduled on a different node');
  const [audience = '', ...more] = texts(spec, 'audiences');
  if (more.length > 0) throw no('node may only request 0 or 1 audiences');
  if (hasToken(pod, audience)) return;
  const missing = await missingDrivers(asked, pod, audience);
  if (missing === undefined) return;
  if (missing.length > 0) {
    const why = missing.length === 1 ? missing.join('') : `[${missing.join(', ')}]`;
    throw no(`error validating audience ${quote(audience)}: ${why}`);
  }
  if (!(await mayAsk(asked, audience)))
    throw no(
      `audience ${quote(audience)} not found in pod spec volume, ${request.user.name} is not authorized to request tokens for this audience`,
    );
};

async function boundPod(asked: Asked, bound: JsonObject | undefined): Promise<KubeObject> {
  const { request, no } = asked;
  const [name, uid] = [text(bound, 'name'), text(bound, 'uid')];
  if (text(bound, 'apiVersion') !== 'v1' || text(bound, 'kind') !== 'Pod' || name === '')
    throw no('node requested token not bound to a pod');
  if (uid === '') throw no('node requested token with a pod binding without a uid');
  const pod = (await found(asked, 'pods', `${request.namespace ?? ''}/${name}`)).read();
  if (pod.metadata.uid === uid) return pod;
  throw no(
    `the UID in the bound object reference (${uid}) does not match the UID in record. The object might have been deleted and then recreated`,
  );
}

const hasToken = (pod: KubeObject, audience: string): boolean =>
  children(pod, 'spec', 'volumes').some((volume) =>
    children(volume, 'projected', 'sources').some(
      (source) =>
        isSet(source, 'serviceAccountToken') &&
        text(source, 'serviceAccountToken', 'audience') === audience,
    ),
  );

/** In-tree volume sources and the CSI drivers that they have migrated to. */
const successors = {
  awsElasticBlockStore: 'ebs.csi.aws.com',
  azureDisk: 'disk.csi.azure.com',
  azureFile: 'file.csi.azure.com',
  cinder: 'cinder.csi.openstack.org',
  gcePersistentDisk: 'pd.csi.storage.gke.io',
  portworxVolume: 'pxd.portworx.com',
  vsphereVolume: 'csi.vsphere.vmware.com',
};

/** Returns the CSI driver of a Pod volume or a PersistentVolume spec, or '' if it has none. */
const driverOf = (source: JsonObject | undefined): string =>
  text(source, 'csi', 'driver') ||
  (Object.entries(successors).find(([older]) => isSet(source, older))?.[1] ?? '');

/**
 * Returns undefined if one of the Pod's CSI drivers requests tokens for this audience. Otherwise
 * returns the NotFound messages collected during the search.
 */
async function missingDrivers(
  asked: Asked,
  pod: KubeObject,
  audience: string,
): Promise<readonly string[] | undefined> {
  const missing = new Set<string>();
  const slices = new Slices();
  for (const volume of children(pod, 'spec', 'volumes')) {
    await slices.step();
    try {
      const driver = driverOf(await sourceOf(asked, volume, pod));
      if (driver === '') continue;
      const entry = await found(asked, 'csidrivers', driver, 'storage.k8s.io');
      const requests = children(entry.read(), 'spec', 'tokenRequests');
      if (requests.some((request) => text(request, 'audience') === audience)) return undefined;
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 404) throw error;
      missing.add(error.message);
    }
  }
  return [...missing];
}

/** Returns the volume's source, resolving a PVC to the spec of its PersistentVolume. */
async function sourceOf(
  asked: Asked,
  volume: JsonObject,
  { metadata: { name = '', namespace = '' } }: KubeObject,
): Promise<JsonObject | undefined> {
  const claim = isSet(volume, 'ephemeral')
    ? ephemeralClaim(volume, name)
    : text(volume, 'persistentVolumeClaim', 'claimName');
  if (claim === '') return volume;
  const bound = await found(asked, 'persistentvolumeclaims', `${namespace}/${claim}`);
  const bindsTo = text(bound.read(), 'spec', 'volumeName');
  return child((await found(asked, 'persistentvolumes', bindsTo)).read(), 'spec');
}

/** Checks whether an administrator has granted the node this audience through the authorizer. */
async function mayAsk({ request, authorizer }: Asked, audience: string): Promise<boolean> {
  const { user, name, namespace = '' } = request;
  const { allowed } = await authorizer.authorize({
    user,
    verb: 'request-serviceaccounts-token-audience',
    resource: { group: '', version: 'v1', plural: audience, subresource: '', namespace, name },
    path: '',
  });
  return allowed;
}
