// The kinds that Kubernetes has removed with no other version to move to. See the "Deprecated API
// Migration Guide" and the release notes. The group of such a kind may be gone too, and would then
// pass for that of a CRD.

const podSecurityPolicy = 'it was removed in 1.25; use Pod Security Admission';

const adviceByKind: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'AuditSink.auditregistration.k8s.io': 'it was removed in 1.19; use an audit webhook',
    'ClusterCIDR.networking.k8s.io': 'it was removed in 1.29',
    'CSIDriver.csi.storage.k8s.io': 'it was replaced in 1.14; use CSIDriver in storage.k8s.io/v1',
    'CSINodeInfo.csi.storage.k8s.io': 'it was replaced in 1.14; use CSINode in storage.k8s.io/v1',
    'InitializerConfiguration.admissionregistration.k8s.io':
      'it was removed in 1.14; use a mutating admission webhook',
    'PodPreset.settings.k8s.io':
      'it was removed in 1.20; set the fields in the Pod, or use a mutating admission policy',
    'PodSecurityPolicy.extensions': podSecurityPolicy,
    'PodSecurityPolicy.policy': podSecurityPolicy,
    'ResourceClass.resource.k8s.io': 'it was removed in 1.31; use DeviceClass',
    'ThirdPartyResource.extensions': 'it was removed in 1.8; use CustomResourceDefinition',
  }),
);

/** Returns what to use instead, or undefined if Kubernetes has not removed the kind. */
export const adviseOnRemovedKind = (group: string, kind: string): string | undefined =>
  adviceByKind.get(`${kind}.${group}`);
