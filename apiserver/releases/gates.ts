// The feature gates that switch something in this server, with their history. A number is a minor
// release: 33 is Kubernetes 1.33. The facts come from the real servers and from
// https://kubernetes.io/docs/reference/command-line-tools-reference/feature-gates/.

export interface Gate {
  /** The first release that has the gate. Omitted if the oldest release has it. */
  readonly since?: number;
  /** The first release in which it is on by default. Omitted if it is off in all of them. */
  readonly enabled?: number;
  /** A later release in which it was off by default again. */
  readonly reverted?: number;
  /** The first release in which it cannot be disabled. */
  readonly locked?: number;
  /** The first release that no longer has the gate. */
  readonly removed?: number;
  /** False if the feature does not exist here, so that the gate cannot be enabled. */
  readonly isImplemented?: false;
}

const table = {
  APIServerWebhookAuthenticationToken: { since: 37, isImplemented: false },
  AtomicWriteVolumeUserFields: { since: 37, isImplemented: false },
  CRDObservedGenerationTracking: { since: 35, enabled: 36 },
  CSIServiceAccountTokenSecrets: { since: 35, enabled: 35, locked: 36 },
  CSIVolumeHealth: { since: 37, isImplemented: false },
  ClearingNominatedNodeNameAfterBinding: { enabled: 35 },
  ClusterTrustBundle: { enabled: 37 },
  ClusterTrustBundleProjection: { enabled: 37 },
  ComponentFlagz: { since: 32, enabled: 36 },
  ComponentStatusz: { since: 32, enabled: 36 },
  ConstrainedImpersonation: { since: 35, enabled: 36 },
  ContainerRestartRules: { since: 34, enabled: 35 },
  ContainerStopSignals: { since: 33, isImplemented: false },
  CoordinatedLeaderElection: { since: 31, isImplemented: false },
  CrossNamespaceVolumeDataSource: { isImplemented: false },
  CustomResourceFieldSelectors: { enabled: 31, locked: 32 },
  DRAAdminAccess: { since: 32, enabled: 34, locked: 36 },
  DRAConsumableCapacity: { since: 34, enabled: 36 },
  DRADerivedAttributes: { since: 37, isImplemented: false },
  DRADeviceBindingConditions: { since: 34, enabled: 36 },
  DRADeviceCompatibilityGroups: { since: 37, isImplemented: false },
  DRADeviceTaintRules: { since: 35, enabled: 37 },
  DRADeviceTaints: { since: 33, enabled: 36 },
  DRAExtendedResource: { since: 34, enabled: 36 },
  DRAListTypeAttributes: { since: 36, isImplemented: false },
  DRANodeAllocatableResources: { since: 36, isImplemented: false },
  DRAOptionalNodeOperations: { since: 37, isImplemented: false },
  DRAPartitionableDevices: { since: 33, enabled: 36 },
  DRAPartitionableDevicesType: { since: 37, isImplemented: false },
  DRAPrioritizedList: { since: 33, enabled: 34, locked: 37 },
  DeploymentReplicaSetTerminatingReplicas: { since: 33, enabled: 35 },
  DynamicKubeletConfig: { removed: 26, isImplemented: false },
  DynamicResourceAllocation: { enabled: 34, locked: 35 },
  EmptyDirVolumeMode: { since: 37, isImplemented: false },
  EnvFiles: { since: 34, enabled: 35 },
  EvictionRequestAPI: { since: 37, isImplemented: false },
  GRPCContainerProbeTLS: { since: 37, isImplemented: false },
  GenericWorkload: { since: 35, isImplemented: false },
  H2CContainerProbe: { since: 37, isImplemented: false },
  HPAConfigurableTolerance: { since: 33, enabled: 35, locked: 37 },
  HPAGeneration: { since: 37, enabled: 37 },
  HPAScaleToZero: { enabled: 37 },
  HostnameOverride: { since: 34, enabled: 35, locked: 37 },
  ImageVolume: { since: 31, enabled: 35, locked: 36 },
  ImageVolumeWithDigest: { since: 35, isImplemented: false },
  InPlacePodLevelResourcesVerticalScaling: { since: 35, enabled: 36 },
  InPlacePodVerticalScaling: { enabled: 33, locked: 35 },
  InPlacePodVerticalScalingSchedulerPreemption: { since: 37, isImplemented: false },
  JobManagedBy: { enabled: 32, locked: 35 },
  JobSuccessPolicy: { enabled: 31, locked: 33 },
  MatchLabelKeysInPodAffinity: { enabled: 31, locked: 33 },
  MaxUnavailableStatefulSet: { enabled: 37 },
  MultiCIDRServiceAllocator: { enabled: 33, locked: 34 },
  MutableCSINodeAllocatableCount: { since: 33, enabled: 35, locked: 36 },
  MutablePodResourcesForSuspendedJobs: { enabled: 36 },
  MutableSchedulingDirectivesForSuspendedJobs: { enabled: 36 },
  MutatingAdmissionPolicy: { enabled: 36 },
  NodeDeclaredFeatures: { since: 35, enabled: 36, locked: 37 },
  PersistentVolumeClaimUnusedSinceTime: { since: 36, enabled: 37 },
  PodCertificateRequest: { since: 34, enabled: 37 },
  PodLevelResources: { since: 32, enabled: 34 },
  PodLevelResourcesFixDefaulting: { since: 37, enabled: 37 },
  PodLifecycleSleepActionAllowZero: { since: 32, enabled: 33, locked: 34 },
  PodObservedGenerationTracking: { since: 33, enabled: 34, locked: 35 },
  PodTopologyLabelsAdmission: { enabled: 35 },
  PreferSameTrafficDistribution: { since: 33, enabled: 34, locked: 35 },
  ProcMountType: { enabled: 33, locked: 36 },
  RecursiveReadOnlyMounts: { enabled: 31, locked: 33 },
  RelaxedDNSSearchValidation: { since: 32, enabled: 33, locked: 34, removed: 37 },
  RelaxedEnvironmentVariableValidation: { enabled: 32, locked: 34 },
  RelaxedServiceNameValidation: { since: 34, enabled: 36, locked: 37 },
  ResourceHealthStatus: { since: 31, enabled: 36 },
  ResourceHealthStatusMessage: { since: 36, enabled: 36 },
  RestartAllContainersOnContainerExits: { since: 35, enabled: 36 },
  SELinuxChangePolicy: { since: 32, enabled: 33, locked: 36 },
  ServiceTrafficDistribution: { enabled: 31, locked: 33, removed: 36 },
  StorageVersionMigrator: { enabled: 37 },
  StrictIPCIDRValidation: { enabled: 36 },
  SupplementalGroupsPolicy: { since: 31, enabled: 33, locked: 35 },
  UserNamespacesSupport: { enabled: 33, locked: 36 },
  VolumeAttributesClass: { enabled: 34, locked: 36 },
  VolumeBindMountOptions: { since: 37, isImplemented: false },
  VolumeLimitScaling: { since: 35, enabled: 37 },
  WatchList: { enabled: 32, reverted: 33 },
  WorkloadWithJob: { since: 36, isImplemented: false },
} as const satisfies Record<string, Gate>;

export type GateName = keyof typeof table;

export const gates: Readonly<Record<GateName, Gate>> = table;

export const isGateName = (name: string): name is GateName => Object.hasOwn(gates, name);
