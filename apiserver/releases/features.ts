// The table of the kinds, fields, values and CEL that not every release has. The schemas and the
// kinds describe the most permissive release, and these rows take away what another one lacks. A
// test compares them with the recorded answers of real servers (see schemas/SOURCE.md).
/* oxlint-disable max-lines -- It is one table, which grows with each release. */
import { getObjects, isEmpty, isSet } from '../apimachinery/field-accessors.ts';
import type { JsonObject } from '../apimachinery/kube-object.ts';
import type { GateName } from './gates.ts';
import { validateDns1035Label } from '../apimachinery/validation/names.ts';

export interface Feature {
  /** The first minor release that has the feature. Earlier ones do not know a field. */
  readonly since?: number;
  /** The first minor release that does not know the field any more. */
  readonly removed?: number;
  /** While the gate is off, a field or value is dropped, and a kind is not served. */
  readonly gate?: GateName;

  readonly apiVersion?: string;
  readonly kind?: string;
  readonly subresource?: string;

  /** A type such as `core.v1.PodSpec`, and a path in it that passes through lists. */
  readonly type?: string;
  readonly field?: string;
  /** The values that are concerned. Releases before `since` reject them. */
  readonly value?: RegExp;
  /** Set if the gate leaves the field alone in the templates of other kinds. */
  readonly kinds?: readonly string[];
  /** A release that keeps the field although the gate is off. */
  readonly keptIn?: number;
  /** A write to /status keeps the field although the gate is off. */
  readonly isKeptByStatus?: true;
  readonly whenOff?: 'rejects';
  /** The detail of the error for a rejected value. */
  readonly message?: string;
  /** Replaces the deletion of the field. It gets the enclosing objects, the innermost first. */
  readonly drop?: (...parents: JsonObject[]) => void;
  /** For `try`: an object that loses the field is invalid. */
  readonly isNeeded?: true;
  /** For `try`: the value that asks for what a cluster does without the field. */
  readonly noEffect?: string | number | boolean;

  /** A name that `findCelFeatures` returns. */
  readonly cel?: string;
  /** The replacement for a CEL form that no release has. */
  readonly replacement?: string;
}

/** Each path is a type and a field, such as `core.v1.PodSpec hostUsers`. */
const fields = (paths: readonly string[], feature: Feature): Feature[] =>
  paths.map((path) => {
    const [type = '', name = ''] = path.split(' ');
    return { type, field: name, ...feature };
  });
const field = (path: string, feature: Feature): Feature[] => fields([path], feature);

const kinds = (apiVersion: string, names: readonly string[], feature: Feature): Feature[] =>
  names.map((kind) => ({ apiVersion, kind, ...feature }));

/** A CEL library can be used one release after the one that introduces it. */
const cel = (names: readonly string[], since: number): Feature[] =>
  names.map((name) => ({ cel: name, since }));

function dropStopSignal(lifecycle: JsonObject, container: JsonObject): void {
  delete lifecycle['stopSignal'];
  if (isEmpty(lifecycle)) delete container['lifecycle'];
}

function resetProcMount(securityContext: JsonObject): void {
  securityContext['procMount'] = 'Default';
}

/** Drops the volume together with its mounts. */
function dropImageVolume(volume: JsonObject, spec: JsonObject): void {
  const removeFrom = (parent: JsonObject, key: string): void => {
    parent[key] = getObjects(parent, key).filter(({ name }) => name !== volume['name']);
    if (isEmpty(parent[key])) Reflect.deleteProperty(parent, key);
  };
  removeFrom(spec, 'volumes');
  for (const key of ['containers', 'initContainers', 'ephemeralContainers'])
    for (const container of getObjects(spec, key)) removeFrom(container, 'volumeMounts');
}

function dropCrossNamespaceSource(reference: JsonObject, spec: JsonObject): void {
  if (isSet(reference, 'namespace') && reference['namespace'] !== '') delete spec['dataSourceRef'];
}

/** Matches the names that only RelaxedEnvironmentVariableValidation allows. */
const relaxedVariableName = /^(?!(?!\.\.|\.$)[-._a-zA-Z][-._a-zA-Z0-9]*$)./;

const podSpecFeatures = [
  field('core.v1.PodSpec hostUsers', { gate: 'UserNamespacesSupport', noEffect: true }),
  field('core.v1.PodSpec hostnameOverride', { since: 34, gate: 'HostnameOverride' }),
  field('core.v1.PodSpec resources', { since: 32, gate: 'PodLevelResources' }),
  fields(['core.v1.PodSpec resourceClaims', 'core.v1.ResourceRequirements claims'], {
    gate: 'DynamicResourceAllocation',
  }),
  fields(
    [
      'core.v1.PodResourceClaim resourceClaimName',
      'core.v1.PodResourceClaim resourceClaimTemplateName',
      'core.v1.ResourceClaim request',
    ],
    { since: 31, gate: 'DynamicResourceAllocation' },
  ),
  field('core.v1.PodSpec workloadRef', { since: 35, removed: 36, gate: 'GenericWorkload' }),
  field('core.v1.PodSpec schedulingGroup', { since: 36, gate: 'GenericWorkload' }),
  field('core.v1.PodSpec containers.restartPolicy', {
    value: /^/,
    since: 34,
    gate: 'ContainerRestartRules',
  }),
  field('core.v1.EphemeralContainer restartPolicy', {
    value: /^/,
    since: 34,
    gate: 'ContainerRestartRules',
  }),
  field('core.v1.PodSpec initContainers.restartPolicy', {
    value: /^(?!Always$)/,
    since: 34,
    gate: 'ContainerRestartRules',
  }),
  fields(
    ['core.v1.Container restartPolicyRules', 'core.v1.EphemeralContainer restartPolicyRules'],
    { since: 34, gate: 'ContainerRestartRules' },
  ),
  field('core.v1.ContainerRestartRule action', {
    value: /^RestartAllContainers$/,
    gate: 'RestartAllContainersOnContainerExits',
    whenOff: 'rejects',
  }),
  fields(['core.v1.Container resizePolicy', 'core.v1.EphemeralContainer resizePolicy'], {
    gate: 'InPlacePodVerticalScaling',
  }),
  field('core.v1.Lifecycle stopSignal', {
    since: 33,
    gate: 'ContainerStopSignals',
    drop: dropStopSignal,
  }),
  field('core.v1.SleepAction seconds', {
    value: /^0$/,
    gate: 'PodLifecycleSleepActionAllowZero',
    whenOff: 'rejects',
  }),
  fields(['core.v1.EnvVar name', 'core.v1.EnvFromSource prefix'], {
    value: relaxedVariableName,
    gate: 'RelaxedEnvironmentVariableValidation',
    whenOff: 'rejects',
  }),
  field('core.v1.EnvVarSource fileKeyRef', { since: 34, gate: 'EnvFiles', isNeeded: true }),
  field('core.v1.PodDNSConfig searches', {
    value: /_|^\.$/,
    gate: 'RelaxedDNSSearchValidation',
    whenOff: 'rejects',
  }),
  field('core.v1.SecurityContext procMount', {
    value: /^(?!Default$)/,
    gate: 'ProcMountType',
    drop: resetProcMount,
  }),
  field('core.v1.PodSecurityContext supplementalGroupsPolicy', {
    since: 31,
    gate: 'SupplementalGroupsPolicy',
    noEffect: 'Merge',
  }),
  field('core.v1.PodSecurityContext seLinuxChangePolicy', {
    since: 32,
    gate: 'SELinuxChangePolicy',
    noEffect: 'Recursive',
  }),
  field('core.v1.VolumeMount recursiveReadOnly', {
    gate: 'RecursiveReadOnlyMounts',
    noEffect: 'Disabled',
  }),
  fields(['core.v1.PodAffinityTerm matchLabelKeys', 'core.v1.PodAffinityTerm mismatchLabelKeys'], {
    gate: 'MatchLabelKeysInPodAffinity',
  }),
  field('core.v1.Volume image', { since: 31, gate: 'ImageVolume', drop: dropImageVolume }),
  field('core.v1.VolumeProjection clusterTrustBundle', { gate: 'ClusterTrustBundleProjection' }),
  field('core.v1.VolumeProjection podCertificate', { since: 34, gate: 'PodCertificateRequest' }),
  field('core.v1.PodCertificateProjection userAnnotations', {
    since: 35,
    gate: 'PodCertificateRequest',
  }),
];

const statusFeatures = [
  fields(['core.v1.PodStatus observedGeneration', 'core.v1.PodCondition observedGeneration'], {
    since: 33,
    gate: 'PodObservedGenerationTracking',
  }),
  fields(['core.v1.PodStatus allocatedResources', 'core.v1.PodStatus resources'], {
    since: 35,
    gate: 'InPlacePodLevelResourcesVerticalScaling',
  }),
  field('core.v1.PodStatus resourceClaimStatuses', { gate: 'DynamicResourceAllocation' }),
  field('core.v1.PodStatus extendedResourceClaimStatus', {
    since: 34,
    gate: 'DRAExtendedResource',
  }),
  field('core.v1.PodStatus nodeAllocatableResourceClaimStatuses', {
    since: 36,
    gate: 'DRANodeAllocatableResources',
  }),
  field('core.v1.NodeAllocatableResourceClaimStatus resources', { removed: 37 }),
  fields(['core.v1.ContainerStatus allocatedResources', 'core.v1.ContainerStatus resources'], {
    gate: 'InPlacePodVerticalScaling',
  }),
  field('core.v1.ContainerStatus allocatedResourcesStatus', {
    since: 31,
    gate: 'ResourceHealthStatus',
  }),
  field('core.v1.ResourceHealth message', { since: 36, gate: 'ResourceHealthStatusMessage' }),
  field('core.v1.ContainerStatus stopSignal', { since: 33 }),
  fields(['core.v1.ContainerStatus user', 'core.v1.NodeStatus features'], {
    since: 31,
    gate: 'SupplementalGroupsPolicy',
  }),
  field('core.v1.VolumeMountStatus volumeStatus', { since: 36, gate: 'ImageVolumeWithDigest' }),
  field('core.v1.NodeRuntimeHandlerFeatures userNamespaces', { since: 31 }),
  field('core.v1.NodeStatus declaredFeatures', {
    since: 35,
    gate: 'NodeDeclaredFeatures',
    isKeptByStatus: true,
  }),
  field('core.v1.NodeSystemInfo swap', { since: 33 }),
  fields(
    [
      'apps.v1.DeploymentStatus terminatingReplicas',
      'apps.v1.ReplicaSetStatus terminatingReplicas',
    ],
    { since: 33, gate: 'DeploymentReplicaSetTerminatingReplicas' },
  ),
  field('storage.v1.VolumeError errorCode', { since: 33, gate: 'MutableCSINodeAllocatableCount' }),
  fields(
    [
      'apiextensions.v1.CustomResourceDefinitionStatus observedGeneration',
      'apiextensions.v1.CustomResourceDefinitionCondition observedGeneration',
    ],
    { since: 35, gate: 'CRDObservedGenerationTracking', isKeptByStatus: true },
  ),
];

const deviceFeatures = [
  field('resource.v1.DeviceClassSpec extendedResourceName', { gate: 'DRAExtendedResource' }),
  field('resource.v1.ExactDeviceRequest adminAccess', { gate: 'DRAAdminAccess' }),
  field('resource.v1.DeviceRequest firstAvailable', { gate: 'DRAPrioritizedList', isNeeded: true }),
  fields(
    [
      'resource.v1.ExactDeviceRequest capacity',
      'resource.v1.DeviceSubRequest capacity',
      'resource.v1.Device allowMultipleAllocations',
      'resource.v1.DeviceCapacity requestPolicy',
      'resource.v1.DeviceRequestAllocationResult consumedCapacity',
      'resource.v1.DeviceRequestAllocationResult shareID',
      'resource.v1.AllocatedDeviceStatus shareID',
    ],
    { gate: 'DRAConsumableCapacity' },
  ),
  field('resource.v1.DeviceConstraint distinctAttribute', {
    gate: 'DRAConsumableCapacity',
    keptIn: 34,
    isNeeded: true,
  }),
  field('resource.v1.Device taints', { gate: 'DRADeviceTaints' }),
  fields(
    ['resource.v1.ExactDeviceRequest tolerations', 'resource.v1.DeviceSubRequest tolerations'],
    {
      gate: 'DRADeviceTaints',
      keptIn: 34,
    },
  ),
  fields(
    [
      'resource.v1.Device bindsToNode',
      'resource.v1.Device bindingConditions',
      'resource.v1.Device bindingFailureConditions',
      'resource.v1.DeviceRequestAllocationResult bindingConditions',
      'resource.v1.DeviceRequestAllocationResult bindingFailureConditions',
    ],
    { gate: 'DRADeviceBindingConditions' },
  ),
  field('resource.v1.AllocationResult allocationTimestamp', {
    gate: 'DRADeviceBindingConditions',
    keptIn: 35,
  }),
  fields(
    [
      'resource.v1.Device consumesCounters',
      'resource.v1.Device nodeName',
      'resource.v1.Device nodeSelector',
      'resource.v1.Device allNodes',
      'resource.v1.ResourceSliceSpec sharedCounters',
    ],
    {
      gate: 'DRAPartitionableDevices',
    },
  ),
  field('resource.v1.ResourceSliceSpec perDeviceNodeSelection', {
    gate: 'DRAPartitionableDevices',
    isNeeded: true,
  }),
  field('resource.v1.Device nodeAllocatableResourceMappings', {
    since: 36,
    removed: 37,
    gate: 'DRANodeAllocatableResources',
  }),
  fields(
    ['bools', 'ints', 'strings', 'versions'].map((name) => `resource.v1.DeviceAttribute ${name}`),
    { since: 36, gate: 'DRAListTypeAttributes', isNeeded: true },
  ),
];

const otherFields = [
  field('batch.v1.JobSpec managedBy', { kinds: ['Job'], gate: 'JobManagedBy' }),
  field('batch.v1.JobSpec successPolicy', { kinds: ['Job'], gate: 'JobSuccessPolicy' }),
  field('apps.v1.RollingUpdateStatefulSetStrategy maxUnavailable', {
    gate: 'MaxUnavailableStatefulSet',
    noEffect: 1,
  }),
  field('autoscaling.v2.HPAScalingRules tolerance', {
    since: 33,
    gate: 'HPAConfigurableTolerance',
  }),
  fields(
    [
      'autoscaling.v1.HorizontalPodAutoscalerSpec minReplicas',
      'autoscaling.v2.HorizontalPodAutoscalerSpec minReplicas',
    ],
    {
      value: /^0$/,
      gate: 'HPAScaleToZero',
      whenOff: 'rejects',
      message: 'must be greater than or equal to 1',
    },
  ),
  fields(['core.v1.NodeSpec configSource', 'core.v1.NodeStatus config'], {
    gate: 'DynamicKubeletConfig',
  }),
  field('core.v1.ServiceSpec trafficDistribution', { gate: 'ServiceTrafficDistribution' }),
  field('core.v1.ServiceSpec trafficDistribution', {
    value: /^PreferSame/,
    gate: 'PreferSameTrafficDistribution',
    whenOff: 'rejects',
  }),
  fields(['core.v1.Service metadata.name', 'networking.v1.IngressServiceBackend name'], {
    value: /^\d/,
    gate: 'RelaxedServiceNameValidation',
    whenOff: 'rejects',
    message: validateDns1035Label('0').join(),
  }),
  field('discovery.v1.EndpointHints forNodes', {
    since: 33,
    gate: 'PreferSameTrafficDistribution',
  }),
  field('core.v1.PersistentVolumeClaimSpec volumeAttributesClassName', {
    kinds: ['PersistentVolumeClaim'],
    gate: 'VolumeAttributesClass',
  }),
  field('core.v1.PersistentVolumeSpec volumeAttributesClassName', {
    gate: 'VolumeAttributesClass',
    keptIn: 30,
  }),
  field('core.v1.TypedObjectReference namespace', {
    kinds: ['PersistentVolumeClaim'],
    gate: 'CrossNamespaceVolumeDataSource',
    drop: dropCrossNamespaceSource,
  }),
  fields(
    ['core.v1.ScopedResourceSelectorRequirement scopeName', 'core.v1.ResourceQuotaSpec scopes'],
    { value: /^VolumeAttributesClass$/, since: 33 },
  ),
  field('storage.v1.CSIDriverSpec nodeAllocatableUpdatePeriodSeconds', {
    since: 33,
    gate: 'MutableCSINodeAllocatableCount',
  }),
  field('storage.v1.CSIDriverSpec serviceAccountTokenInSecrets', {
    since: 35,
    gate: 'CSIServiceAccountTokenSecrets',
    noEffect: false,
  }),
  field('storage.v1.CSIDriverSpec preventPodSchedulingIfMissing', {
    since: 36,
    gate: 'VolumeLimitScaling',
    noEffect: false,
  }),
  fields(['coordination.v1.LeaseSpec strategy', 'coordination.v1.LeaseSpec preferredHolder'], {
    since: 31,
    gate: 'CoordinatedLeaderElection',
  }),
  field('apiextensions.v1.CustomResourceDefinitionVersion selectableFields', {
    gate: 'CustomResourceFieldSelectors',
  }),
  fields(
    [
      'authorization.v1.ResourceAttributes fieldSelector',
      'authorization.v1.ResourceAttributes labelSelector',
    ],
    { since: 31 },
  ),
  field('meta.v1.DeleteOptions ignoreStoreReadErrorWithClusterBreakingPotential', { since: 32 }),
  field('meta.v1.ListMeta shardInfo', { since: 36 }),
];

const addedIn37 = (gate: GateName, ...paths: string[]): Feature[] =>
  fields(paths, { since: 37, gate });

const fieldsOf37 = [
  field('autoscaling.v2.HorizontalPodAutoscalerCondition observedGeneration', { since: 37 }),
  field('core.v1.NodeSystemInfo runningInUserNamespace', { since: 37 }),
  addedIn37(
    'APIServerWebhookAuthenticationToken',
    'authentication.v1.TokenRequestSpec attestations',
  ),
  addedIn37(
    'AtomicWriteVolumeUserFields',
    'core.v1.ClusterTrustBundleProjection user',
    'core.v1.ConfigMapVolumeSource defaultUser',
    'core.v1.DownwardAPIVolumeFile user',
    'core.v1.DownwardAPIVolumeSource defaultUser',
    'core.v1.KeyToPath user',
    'core.v1.PodCertificateProjection user',
    'core.v1.ProjectedVolumeSource defaultUser',
    'core.v1.SecretVolumeSource defaultUser',
    'core.v1.ServiceAccountTokenProjection user',
  ),
  fields(['core.v1.PersistentVolumeClaimStatus healthStatus', 'storage.v1.CSINode status'], {
    since: 37,
  }),
  field('core.v1.PersistentVolumeClaimStatus healthStatus', {
    kinds: ['PersistentVolumeClaim'],
    gate: 'CSIVolumeHealth',
  }),
  addedIn37(
    'CSIVolumeHealth',
    'core.v1.PodStatus volumeHealth',
    'storage.v1.CSINodeStatus storageHealth',
  ),
  addedIn37(
    'DRADerivedAttributes',
    'resource.v1.DeviceSubRequest derivedAttributes',
    'resource.v1.ExactDeviceRequest derivedAttributes',
  ),
  addedIn37(
    'DRADeviceCompatibilityGroups',
    'resource.v1.DeviceCounterConsumption compatibilityGroups',
  ),
  addedIn37(
    'DRANodeAllocatableResources',
    'core.v1.NodeAllocatableResourceClaimStatus mapping',
    'core.v1.NodeAllocatableResourceClaimStatus overhead',
    'resource.v1.Device nodeAllocatableResources',
  ),
  addedIn37(
    'DRAOptionalNodeOperations',
    'resource.v1.DeviceRequestAllocationResult skipNodeOperations',
    'resource.v1.ResourceSliceSpec skipNodeOperations',
  ),
  addedIn37('DRAPartitionableDevicesType', 'resource.v1.ResourceSliceSpec partitionTypeAttribute'),
  addedIn37('EmptyDirVolumeMode', 'core.v1.EmptyDirVolumeSource mode'),
  addedIn37('EvictionRequestAPI', 'core.v1.PodSpec evictionResponders'),
  addedIn37('GRPCContainerProbeTLS', 'core.v1.GRPCAction mode'),
  addedIn37('H2CContainerProbe', 'core.v1.HTTPGetAction protocol'),
  addedIn37('InPlacePodVerticalScalingSchedulerPreemption', 'core.v1.NodeSpec podPreemptionPolicy'),
  addedIn37('VolumeBindMountOptions', 'core.v1.VolumeMount bindMountOptions'),
  addedIn37('WorkloadWithJob', 'batch.v1.JobSpec scheduling'),
];

const kindFeatures = [
  kinds('v1', ['Pod'], { subresource: 'resize', since: 32, gate: 'InPlacePodVerticalScaling' }),
  kinds('storage.k8s.io/v1', ['CSINode'], { subresource: 'status', since: 37 }),
  kinds('networking.k8s.io/v1', ['ServiceCIDR', 'IPAddress'], {
    since: 33,
    gate: 'MultiCIDRServiceAllocator',
  }),
  kinds('storage.k8s.io/v1', ['VolumeAttributesClass'], {
    since: 34,
    gate: 'VolumeAttributesClass',
  }),
  kinds(
    'resource.k8s.io/v1',
    ['DeviceClass', 'ResourceClaim', 'ResourceClaimTemplate', 'ResourceSlice'],
    { since: 34, gate: 'DynamicResourceAllocation' },
  ),
  kinds(
    'admissionregistration.k8s.io/v1',
    ['MutatingAdmissionPolicy', 'MutatingAdmissionPolicyBinding'],
    { since: 36, gate: 'MutatingAdmissionPolicy' },
  ),
  kinds('certificates.k8s.io/v1', ['ClusterTrustBundle'], {
    since: 37,
    gate: 'ClusterTrustBundle',
  }),
  kinds('certificates.k8s.io/v1', ['PodCertificateRequest'], {
    since: 37,
    gate: 'PodCertificateRequest',
  }),
  kinds('resource.k8s.io/v1', ['DeviceTaintRule'], { since: 37, gate: 'DRADeviceTaintRules' }),
  kinds('storagemigration.k8s.io/v1', ['StorageVersionMigration'], {
    since: 37,
    gate: 'StorageVersionMigrator',
  }),
];

const formats =
  `dns1123Label dns1123Subdomain dns1035Label dns1123LabelPrefix dns1123SubdomainPrefix
  dns1035LabelPrefix qualifiedName labelValue uri uuid byte date datetime`.split(/\s+/);

const celFeatures = [
  cel(['ip/1', 'isIP/1', 'ip.isCanonical/1', 'cidr/1', 'isCIDR/1'], 31),
  cel(['reserved word', '.fieldSelector/1', '.labelSelector/1'], 32),
  cel(['format.named/1', ...formats.map((name) => `format.${name}/0`)], 32),
  cel(['two variables', '.first/0', '.last/0', 'optional.unwrap/1', '.unwrapOpt/0'], 33),
  cel(['semver/1', 'semver/2', 'isSemver/1', 'isSemver/2'], 34),
  cel(['lists.range/1', '.slice/2', '.flatten/0', '.flatten/1'], 35),
  cel(['.distinct/0', '.reverse/0', '.sort/0', '.sortBy/2'], 35),
];

/** No release has these forms. They still compile, because frontdesk 0.5.0 stored rules with them. */
export const legacyCelForms: readonly Feature[] = [
  { cel: '.existsOne/2', replacement: 'exists_one()' },
  { cel: '.sign/0', replacement: 'sign(QUANTITY)' },
];

export const features: readonly Feature[] = [
  ...podSpecFeatures,
  ...statusFeatures,
  ...deviceFeatures,
  ...otherFields,
  ...fieldsOf37,
  ...kindFeatures,
  ...celFeatures,
].flat();
