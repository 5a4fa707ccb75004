// Kubernetes has alpha and beta APIs that a cluster can switch on, and that frontdesk does not serve.
// Their objects are left out with a note, in place of the error for an unknown kind.
// https://kubernetes.io/docs/reference/using-api/#enabling-or-disabling
import { apiVersionOf, type KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { unknownKindRule } from '../rules/installation/cluster-apis.ts';
import type { Trial } from '../trial/trial.ts';

const admissionPolicies = ['MutatingAdmissionPolicy', 'MutatingAdmissionPolicyBinding'];
const deviceKinds = ['DeviceClass', 'ResourceClaim', 'ResourceClaimTemplate', 'ResourceSlice'];

/** An API whose successor is on by default in every supported release is not listed. */
const kindsByApiVersion: Partial<Record<string, readonly string[]>> = {
  'admissionregistration.k8s.io/v1alpha1': admissionPolicies,
  'admissionregistration.k8s.io/v1beta1': admissionPolicies,
  'certificates.k8s.io/v1alpha1': ['ClusterTrustBundle', 'PodCertificateRequest'],
  'certificates.k8s.io/v1beta1': ['ClusterTrustBundle', 'PodCertificateRequest'],
  'coordination.k8s.io/v1alpha2': ['LeaseCandidate'],
  'coordination.k8s.io/v1beta1': ['LeaseCandidate'],
  'networking.k8s.io/v1beta1': ['IPAddress', 'ServiceCIDR'],
  'resource.k8s.io/v1alpha3': [...deviceKinds, 'DeviceTaintRule'],
  'resource.k8s.io/v1beta1': deviceKinds,
  'resource.k8s.io/v1beta2': [...deviceKinds, 'DeviceTaintRule'],
  'scheduling.k8s.io/v1alpha1': ['Workload'],
  'scheduling.k8s.io/v1alpha2': ['PodGroup', 'Workload'],
  'storage.k8s.io/v1alpha1': ['VolumeAttributesClass'],
  'storage.k8s.io/v1beta1': ['VolumeAttributesClass'],
  'storagemigration.k8s.io/v1alpha1': ['StorageVersionMigration'],
  'storagemigration.k8s.io/v1beta1': ['StorageVersionMigration'],
};

export const isUnservedApi = ({ apiVersion, kind }: KubeObject, { cluster }: Trial): boolean =>
  Object.hasOwn(kindsByApiVersion, apiVersion) &&
  kindsByApiVersion[apiVersion]?.includes(kind) === true &&
  !cluster
    .resources()
    .some((it) => it.kind === kind && apiVersionOf(it.group, it.version) === apiVersion);

/** Reports each manifest that it leaves out. */
export function withoutUnservedApis(
  manifests: readonly SourceManifest[],
  trial: Trial,
): SourceManifest[] {
  const unserved = manifests.filter(({ object }) => isUnservedApi(object, trial));
  for (const { object } of unserved) {
    const message = `frontdesk does not serve ${object.apiVersion}, so it was not checked`;
    const name = trial.nameOfManifest(object);
    trial.report(unknownKindRule, { object: name, message, group: message, isOptionalApi: true });
  }
  return manifests.filter((it) => !unserved.includes(it));
}
