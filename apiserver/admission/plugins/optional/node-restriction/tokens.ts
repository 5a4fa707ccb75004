// NodeRestriction rules for TokenRequests. A kubelet may request ServiceAccount tokens only for
// Pods bound to it, and only for audiences that those Pods need.
import { ephemeralPvcName } from '../../../../kinds/core/pod/references.ts';
import {
  getObject,
  getObjects,
  isSet,
  getString,
  getStrings,
} from '../../../../apimachinery/field-accessors.ts';
import { ApiError, quote, formatAggregate } from '../../../../apimachinery/api-error.ts';
import type { JsonObject, KubeObject } from '../../../../apimachinery/kube-object.ts';
import { getEntryOrThrow, type NodeRuleContext, type NodeRule } from './types.ts';
import { yieldBeforeItem } from '../../../../../runtime/scheduler/yield.ts';

export const checkToken: NodeRule = async (context) => {
  const { request, node, deny } = context;
  if (request.subresource !== 'token' || request.operation !== 'CREATE') return;
  const spec = getObject(request.object, 'spec');
  const pod = await boundPod(context, getObject(spec, 'boundObjectRef'));
  if (getString(pod, 'spec', 'nodeName') !== node)
    throw deny('node requested token bound to a pod scheduled on a different node');
  const [audience = '', ...otherAudiences] = getStrings(spec, 'audiences');
  if (otherAudiences.length > 0) throw deny('node may only request 0 or 1 audiences');
  if (hasProjectedToken(pod, audience)) return;
  const missing = await searchCsiAudiences(context, pod, audience);
  if (missing === undefined) return;
  if (missing.length > 0)
    throw deny(`error validating audience ${quote(audience)}: ${formatAggregate(missing)}`);
  if (!(await isAudienceAuthorized(context, audience)))
    throw deny(
      `audience ${quote(audience)} not found in pod spec volume, ${request.user.name} is not authorized to request tokens for this audience`,
    );
};

async function boundPod(
  context: NodeRuleContext,
  bound: JsonObject | undefined,
): Promise<KubeObject> {
  const { request, deny } = context;
  const [name, uid] = [getString(bound, 'name'), getString(bound, 'uid')];
  if (getString(bound, 'apiVersion') !== 'v1' || getString(bound, 'kind') !== 'Pod' || name === '')
    throw deny('node requested token not bound to a pod');
  if (uid === '') throw deny('node requested token with a pod binding without a uid');
  const pod = (await getEntryOrThrow(context, 'pods', `${request.namespace ?? ''}/${name}`)).read();
  if (pod.metadata.uid === uid) return pod;
  throw deny(
    `the UID in the bound object reference (${uid}) does not match the UID in record. The object might have been deleted and then recreated`,
  );
}

const hasProjectedToken = (pod: KubeObject, audience: string): boolean =>
  getObjects(pod, 'spec', 'volumes').some((volume) =>
    getObjects(volume, 'projected', 'sources').some(
      (source) =>
        isSet(source, 'serviceAccountToken') &&
        getString(source, 'serviceAccountToken', 'audience') === audience,
    ),
  );

/** In-tree volume sources and the CSI drivers that they have migrated to. */
const migratedDrivers = {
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
  getString(source, 'csi', 'driver') ||
  (Object.entries(migratedDrivers).find(([inTreeSource]) => isSet(source, inTreeSource))?.[1] ??
    '');

/**
 * Returns undefined if one of the Pod's CSI drivers requests tokens for this audience. Otherwise
 * returns the NotFound messages collected during the search.
 */
async function searchCsiAudiences(
  context: NodeRuleContext,
  pod: KubeObject,
  audience: string,
): Promise<readonly string[] | undefined> {
  const missing = new Set<string>();
  for (const volume of getObjects(pod, 'spec', 'volumes')) {
    await yieldBeforeItem();
    try {
      const driver = driverOf(await resolveVolumeSource(context, volume, pod));
      if (driver === '') continue;
      const entry = await getEntryOrThrow(context, 'csidrivers', driver, 'storage.k8s.io');
      const requests = getObjects(entry.read(), 'spec', 'tokenRequests');
      if (requests.some((request) => getString(request, 'audience') === audience)) return undefined;
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 404) throw error;
      missing.add(error.message);
    }
  }
  return [...missing];
}

/** Returns the volume's source, resolving a PVC to the spec of its PersistentVolume. */
async function resolveVolumeSource(
  context: NodeRuleContext,
  volume: JsonObject,
  { metadata: { name = '', namespace = '' } }: KubeObject,
): Promise<JsonObject | undefined> {
  const pvcName = isSet(volume, 'ephemeral')
    ? ephemeralPvcName(volume, name)
    : getString(volume, 'persistentVolumeClaim', 'claimName');
  if (pvcName === '') return volume;
  const pvc = await getEntryOrThrow(context, 'persistentvolumeclaims', `${namespace}/${pvcName}`);
  const volumeName = getString(pvc.read(), 'spec', 'volumeName');
  const bound = await getEntryOrThrow(context, 'persistentvolumes', volumeName);
  return getObject(bound.read(), 'spec');
}

/** Checks whether an administrator has granted the node this audience through the authorizer. */
async function isAudienceAuthorized(
  { request, authorizer }: NodeRuleContext,
  audience: string,
): Promise<boolean> {
  const { user, name, namespace = '' } = request;
  const { allowed } = await authorizer.authorize({
    user,
    verb: 'request-serviceaccounts-token-audience',
    resource: { group: '', version: 'v1', plural: audience, subresource: '', namespace, name },
    path: '',
  });
  return allowed;
}
