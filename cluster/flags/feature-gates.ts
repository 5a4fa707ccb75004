// Validates --feature-gates against the gates of kube-apiserver 1.36. Most gates can only be set to
// their default. Gates that do not affect the API accept either value. Any other setting is
// rejected, because it would not have the effect that the user expects.
import { boolean, list } from './parser/value-parsers.js';

/** The gates that can be toggled, with their defaults. */
const configurableGates = { StorageVersionMigrator: false, ConstrainedImpersonation: true };
type ConfigurableGate = keyof typeof configurableGates;

const namesOf = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/** Gates that are always enabled here. They are on by default in 1.36, and many are locked. */
const alwaysEnabled = namesOf(`
  APIResponseCompression APIServerIdentity APIServerTracing AggregatedDiscoveryRemoveBetaType
  AllowParsingUserUIDFromCertAuth AnonymousAuthConfigurableEndpoints AnyVolumeDataSource AuthorizeNodeWithSelectors
  AuthorizePodWebsocketUpgradeCreatePermission AuthorizeWithSelectors BtreeWatchCache CPUManagerPolicyOptions
  CRDObservedGenerationTracking CRDValidationRatcheting CSIServiceAccountTokenSecrets
  ClearingNominatedNodeNameAfterBinding ComponentFlagz ComponentStatusz ConsistentListFromCache
  ContainerRestartRules CustomResourceFieldSelectors DRAAdminAccess DRAConsumableCapacity
  DRADeviceBindingConditions DRADeviceTaints DRAExtendedResource DRAPartitionableDevices DRAPrioritizedList
  DRAResourceClaimDeviceStatus DRAResourceClaimGranularStatusAuthorization DeclarativeValidation
  DeploymentReplicaSetTerminatingReplicas DisableAllocatorDualWrite DisableNodeKubeProxyVersion
  DynamicResourceAllocation EnvFiles ExecProbeTimeout ExtendWebSocketsToKubelet ExternalServiceAccountTokenSigner
  HPAConfigurableTolerance HostnameOverride ImageMaximumGCAge ImageVolume InOrderInformers
  InPlacePodLevelResourcesVerticalScaling InPlacePodVerticalScaling InPlacePodVerticalScalingInitContainers
  JobBackoffLimitPerIndex JobManagedBy JobPodReplacementPolicy JobSuccessPolicy KubeletCgroupDriverFromCRI
  KubeletFineGrainedAuthz KubeletPSI KubeletPodResourcesDynamicResources KubeletPodResourcesGet
  KubeletServiceAccountTokenForCredentialProviders KubeletTracing LogarithmicScaleDown MatchLabelKeysInPodAffinity
  MatchLabelKeysInPodTopologySpread MatchLabelKeysInPodTopologySpreadSelectorMerge MultiCIDRServiceAllocator
  MutableCSINodeAllocatableCount MutablePodResourcesForSuspendedJobs MutableSchedulingDirectivesForSuspendedJobs
  MutatingAdmissionPolicy NFTablesProxyMode NodeDeclaredFeatures NodeInclusionPolicyInPodTopologySpread NodeLogQuery
  NodeSwap OpenAPIEnums OrderedNamespaceDeletion PodDeletionCost PodLevelResources PodLifecycleSleepAction
  PodLifecycleSleepActionAllowZero PodObservedGenerationTracking PodSchedulingReadiness PodTopologyLabelsAdmission
  PortForwardWebsockets PreferSameTrafficDistribution ProcMountType RecoverVolumeExpansionFailure
  RecursiveReadOnlyMounts RelaxedDNSSearchValidation RelaxedEnvironmentVariableValidation
  RelaxedServiceNameValidation RemoteRequestHeaderUID ResilientWatchCacheInitialization ResourceHealthStatus
  ResourceHealthStatusMessage RestartAllContainersOnContainerExits RetryGenerateName SELinuxChangePolicy
  SELinuxMountReadWriteOncePod SchedulerQueueingHints SeparateTaintEvictionController
  ServiceAccountNodeAudienceRestriction ServiceAccountTokenJTI ServiceAccountTokenNodeBinding
  ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo ServiceCIDRStatusFieldWiping
  SidecarContainers StorageVersionHash StreamingCollectionEncodingToJSON StreamingCollectionEncodingToProtobuf
  StrictIPCIDRValidation StructuredAuthenticationConfiguration StructuredAuthenticationConfigurationEgressSelector
  SupplementalGroupsPolicy SystemdWatchdog TokenRequestServiceAccountUIDValidation TopologyManagerPolicyOptions
  TranslateStreamCloseWebsocketRequests UnknownVersionInteroperabilityProxy UserNamespacesSupport
  VolumeAttributesClass WatchList WinDSR WinOverlay`);

/** Gates that are off by default in 1.36 and not implemented here. */
const alwaysDisabled = namesOf(`
  AllAlpha AllowInsecureKubeletCertificateSigningRequests AllowOverwriteTerminationGracePeriodSeconds
  AllowUnsafeMalformedObjectDeletion CBORServingAndStorage ClusterTrustBundle ClusterTrustBundleProjection
  ContainerStopSignals CoordinatedLeaderElection CrossNamespaceVolumeDataSource DRADeviceTaintRules
  DRAListTypeAttributes DRANodeAllocatableResources DRAResourcePoolStatus DRAWorkloadResourceClaims GenericWorkload
  GitRepoVolumeDriver HPAScaleToZero ImageVolumeWithDigest KMSv1 ManifestBasedAdmissionControlConfig
  MaxUnavailableStatefulSet MutablePVNodeAffinity PodCertificateRequest PodLogsQuerySplitStreams SELinuxMount
  ShardedListAndWatch StorageVersionAPI TaintTolerationComparisonOperators TopologyAwareWorkloadScheduling
  UserNamespacesHostNetworkSupport VolumeLimitScaling WorkloadAwarePreemption WorkloadWithJob`);

/** Gates of the scheduler, the kubelet and clients, or of internals such as caches. */
const withoutEffect = namesOf(`
  APIServingWithRoutine AllowDNSOnlyNodeCSR AllowServiceExternalIPs AtomicFIFO CPUManagerPolicyAlphaOptions
  CPUManagerPolicyBetaOptions CRIListStreaming CSIVolumeHealth ChangeContainerStatusOnKubeletRestart
  ClientsAllowCARotation ClientsAllowCBOR ClientsAllowTLSCacheGC ClientsPreferCBOR
  CloudControllerManagerWatchBasedRoutesReconciliation CloudControllerManagerWebhook ConcurrentWatchObjectDecode
  ContainerCheckpoint ContextualLogging ControllerManagerReleaseLeaderElectionLockOnExit CustomCPUCFSQuotaPeriod
  DRASchedulerFilterTimeout DeclarativeValidationBeta DeclarativeValidationTakeover DetectCacheInconsistency
  DisableCPUQuotaWithExclusiveCPUs EventedPLEG GangScheduling GracefulNodeShutdown
  GracefulNodeShutdownBasedOnPodPriority InOrderInformersBatchProcess InPlacePodVerticalScalingExclusiveCPUs
  InPlacePodVerticalScalingExclusiveMemory InformerResourceVersion KubeletCrashLoopBackOffMax
  KubeletEnsureSecretPulledImages KubeletInUserNamespace KubeletPodResourcesListUseActivePods
  KubeletRegistrationGetOnExistsOnly KubeletSeparateDiskGC ListFromCacheSnapshot
  LocalStorageCapacityIsolationFSQuotaMonitoring LoggingAlphaOptions LoggingBetaOptions MemoryQoS NativeHistograms
  NominatedNodeNameForExpectation OpportunisticBatching PLEGOnDemandRelist PersistentVolumeClaimUnusedSinceTime
  PodAndContainerStatsFromCRI PodLevelResourceManagers PodReadyToStartContainersCondition PodsAPI
  PreventStaticPodAPIReferences QOSReserved ReduceDefaultCrashLoopBackOffDecay ReloadKubeletClientCAFile
  ReloadKubeletServerCertificateFile RotateKubeletServerCertificate RuntimeClassInImageCriApi SchedulerAsyncAPICalls
  SchedulerAsyncPreemption SchedulerPopFromBackoffQ SeparateCacheWatchRPC SizeBasedListCostEstimate
  StaleControllerConsistencyDaemonSet StaleControllerConsistencyJob StaleControllerConsistencyReplicaSet
  StaleControllerConsistencyStatefulSet StatefulSetSemanticRevisionComparison StorageCapacityScoring
  StorageNamespaceIndex StructuredAuthenticationConfigurationJWKSMetrics TopologyManagerPolicyAlphaOptions
  TopologyManagerPolicyBetaOptions UnauthenticatedHTTP2DOSMitigation UnlockWhileProcessingFIFO
  WatchCacheInitializationPostStartHook WatchListClient WindowsCPUAndMemoryAffinity WindowsGracefulNodeShutdown
  WindowsHostNetwork`);

/**
 * Parses comma-separated `NAME=BOOL` pairs. A name may have the prefix `kube:`.
 * @throws Error for an unknown gate or an unsupported value.
 */
export function featureGates(text: string): readonly string[] {
  const items = list(text).map((item) => item.replace(/^kube:/, ''));
  for (const item of items) {
    const [name = '', value] = item.split('=');
    if (value === undefined) throw new Error(`missing bool value for ${name}`);
    validateGate(name, boolean(value));
  }
  return items;
}

function validateGate(name: string, isEnabled: boolean): void {
  if (Object.hasOwn(configurableGates, name) || withoutEffect.has(name)) return;
  if (name === 'AllBeta') throw new Error('AllBeta is not implemented');
  if (!alwaysEnabled.has(name) && !alwaysDisabled.has(name))
    throw new Error(`unrecognized feature gate: ${name}`);
  if (isEnabled && alwaysDisabled.has(name)) throw new Error(`${name} is not implemented`);
  if (!isEnabled && alwaysEnabled.has(name)) throw new Error(`${name} cannot be disabled`);
}

export const isGateEnabled = (
  name: ConfigurableGate,
  gates: readonly string[] | undefined,
): boolean => lastBooleanSetting(name, gates) ?? configurableGates[name];

/** Returns whether each gate that affects the API is enabled. */
export const gateStates = (gates: readonly string[]): ReadonlyMap<string, boolean> =>
  new Map([
    ...[...alwaysEnabled].map((name) => [name, true] as const),
    ...[...alwaysDisabled].map((name) => [name, false] as const),
    ...Object.entries(configurableGates).map(
      ([name, byDefault]) => [name, lastBooleanSetting(name, gates) ?? byDefault] as const,
    ),
  ]);

/** Returns the last value set for `name`, or undefined. A bare `NAME` means true. */
export function lastBooleanSetting(
  name: string,
  items: readonly string[] = [],
): boolean | undefined {
  const last = items.findLast((item) => item.split('=')[0] === name);
  return last === undefined ? undefined : boolean(last.split('=')[1] ?? 'true');
}
