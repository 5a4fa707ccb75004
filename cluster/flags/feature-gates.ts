// Validates --feature-gates for a release. The gates of apiserver/releases/gates.ts take effect, and
// this file lists the others. Those that do not affect the API accept either value. Any other setting
// is rejected if it would not have the effect that the user expects. A server, unlike try and
// validate, only warns of a setting that is safe to ignore.
import { gates, isGateName, type Gate, type GateName } from '../../apiserver/releases/gates.ts';
import { defaultRelease, minorOf, Release } from '../../apiserver/releases/release.ts';
import { withUsageError } from '../../runtime/options/flag-parser.ts';
import { boolean, list } from './parser/value-parsers.ts';

const namesOf = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/** Gates that are always enabled here. They are on by default in 1.36, and many are locked. */
const alwaysEnabled = namesOf(`
  APIResponseCompression APIServerIdentity AggregatedDiscoveryRemoveBetaType AllowParsingUserUIDFromCertAuth
  AnonymousAuthConfigurableEndpoints AuthorizeNodeWithSelectors AuthorizePodWebsocketUpgradeCreatePermission
  AuthorizeWithSelectors CPUManagerPolicyOptions CRDValidationRatcheting
  DRAResourceClaimDeviceStatus DRAResourceClaimGranularStatusAuthorization
  DeclarativeValidation DisableAllocatorDualWrite DisableNodeKubeProxyVersion ExecProbeTimeout
  ExtendWebSocketsToKubelet ExternalServiceAccountTokenSigner ImageMaximumGCAge InOrderInformers
  InPlacePodVerticalScalingInitContainers JobBackoffLimitPerIndex JobPodReplacementPolicy KubeletCgroupDriverFromCRI
  KubeletFineGrainedAuthz KubeletPSI KubeletPodResourcesDynamicResources KubeletPodResourcesGet
  KubeletServiceAccountTokenForCredentialProviders KubeletTracing LogarithmicScaleDown
  MatchLabelKeysInPodTopologySpread MatchLabelKeysInPodTopologySpreadSelectorMerge
  NFTablesProxyMode NodeInclusionPolicyInPodTopologySpread NodeLogQuery
  NodeSwap OpenAPIEnums PodDeletionCost PodLifecycleSleepAction PodSchedulingReadiness
  PortForwardWebsockets RecoverVolumeExpansionFailure RemoteRequestHeaderUID SELinuxMountReadWriteOncePod
  SchedulerQueueingHints SeparateTaintEvictionController ServiceAccountNodeAudienceRestriction ServiceAccountTokenJTI
  ServiceAccountTokenNodeBinding ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo
  ServiceCIDRStatusFieldWiping StorageVersionHash StructuredAuthenticationConfiguration
  StructuredAuthenticationConfigurationEgressSelector SystemdWatchdog TokenRequestServiceAccountUIDValidation
  TopologyManagerPolicyOptions TranslateStreamCloseWebsocketRequests UnknownVersionInteroperabilityProxy WinDSR
  WinOverlay`);

/** Gates that are off by default in 1.36 and not implemented here. */
const alwaysDisabled = namesOf(`
  AllAlpha AllowInsecureKubeletCertificateSigningRequests AllowOverwriteTerminationGracePeriodSeconds
  AllowUnsafeMalformedObjectDeletion CBORServingAndStorage DRAResourcePoolStatus DRAWorkloadResourceClaims
  GitRepoVolumeDriver KMSv1 ManifestBasedAdmissionControlConfig MutablePVNodeAffinity PodLogsQuerySplitStreams
  SELinuxMount ShardedListAndWatch StorageVersionAPI TaintTolerationComparisonOperators
  TopologyAwareWorkloadScheduling UserNamespacesHostNetworkSupport`);

/** Gates of the scheduler, the kubelet and clients, or of internals such as caches. */
const withoutEffect = namesOf(`
  APIServingWithRoutine AllowDNSOnlyNodeCSR AllowServiceExternalIPs AtomicFIFO CPUManagerPolicyAlphaOptions
  CPUManagerPolicyBetaOptions CRIListStreaming ChangeContainerStatusOnKubeletRestart ClientsAllowCARotation
  ClientsAllowCBOR ClientsAllowTLSCacheGC ClientsPreferCBOR CloudControllerManagerWatchBasedRoutesReconciliation
  CloudControllerManagerWebhook ConcurrentWatchObjectDecode ContainerCheckpoint ContextualLogging
  ControllerManagerReleaseLeaderElectionLockOnExit CustomCPUCFSQuotaPeriod DRASchedulerFilterTimeout
  DeclarativeValidationBeta DeclarativeValidationTakeover DetectCacheInconsistency DisableCPUQuotaWithExclusiveCPUs
  EventedPLEG GracefulNodeShutdown GracefulNodeShutdownBasedOnPodPriority InOrderInformersBatchProcess
  InPlacePodVerticalScalingExclusiveCPUs InPlacePodVerticalScalingExclusiveMemory InformerResourceVersion
  KubeletCrashLoopBackOffMax KubeletEnsureSecretPulledImages KubeletInUserNamespace
  KubeletPodResourcesListUseActivePods KubeletRegistrationGetOnExistsOnly KubeletSeparateDiskGC ListFromCacheSnapshot
  LocalStorageCapacityIsolationFSQuotaMonitoring LoggingAlphaOptions LoggingBetaOptions MemoryQoS NativeHistograms
  NominatedNodeNameForExpectation OpportunisticBatching PLEGOnDemandRelist PodAndContainerStatsFromCRI
  PodLevelResourceManagers PodReadyToStartContainersCondition PodsAPI QOSReserved ReduceDefaultCrashLoopBackOffDecay
  ReloadKubeletClientCAFile ReloadKubeletServerCertificateFile RotateKubeletServerCertificate
  RuntimeClassInImageCriApi SchedulerAsyncAPICalls SchedulerAsyncPreemption SchedulerPopFromBackoffQ
  SeparateCacheWatchRPC SizeBasedListCostEstimate StaleControllerConsistencyDaemonSet StaleControllerConsistencyJob
  StaleControllerConsistencyReplicaSet StaleControllerConsistencyStatefulSet StatefulSetSemanticRevisionComparison
  StorageCapacityScoring StorageNamespaceIndex StructuredAuthenticationConfigurationJWKSMetrics
  TopologyManagerPolicyAlphaOptions TopologyManagerPolicyBetaOptions UnauthenticatedHTTP2DOSMitigation
  UnlockWhileProcessingFIFO WatchCacheInitializationPostStartHook WatchListClient WindowsCPUAndMemoryAffinity
  WindowsGracefulNodeShutdown WindowsHostNetwork`);

/**
 * Gates with a fixed value here that a server accepts with the other value too. They concern other
 * components, internals or diagnostics, or they add a feature whose absence fails the request that
 * uses it. A gate does not belong here if it decides whether a field is stored, a request is denied
 * or a controller deletes an object. Some gates named after the kubelet also change authorization.
 */
const safeToIgnore = namesOf(`
  APIResponseCompression APIServerIdentity APIServerTracing BtreeWatchCache CPUManager CPUManagerPolicyOptions
  CSIMigrationPortworx CSIMigrationRBD ComponentSLIs ConsistentHTTPGetHandlers
  ConsistentListFromCache DRAResourcePoolStatus DeclarativeValidation DevicePluginCDIDevices DisableAllocatorDualWrite
  DisableCloudProviders DisableKubeletCloudCredentialProviders DisableNodeKubeProxyVersion EfficientWatchResumption
  ExecProbeTimeout ExternalServiceAccountTokenSigner GitRepoVolumeDriver ImageMaximumGCAge InOrderInformers
  InTreePluginAWSUnregister InTreePluginAzureDiskUnregister InTreePluginAzureFileUnregister InTreePluginGCEUnregister
  InTreePluginOpenStackUnregister InTreePluginPortworxUnregister InTreePluginRBDUnregister
  InTreePluginvSphereUnregister KMSv1 KubeProxyDrainingTerminatingNodes KubeletCgroupDriverFromCRI KubeletPSI
  KubeletPodResourcesDynamicResources KubeletPodResourcesGet KubeletTracing LegacySidecarContainers MemoryManager
  NFTablesProxyMode NewVolumeManagerReconstruction NodeLogQuery NodeSwap ResilientWatchCacheInitialization
  SchedulerQueueingHints SeparateTaintEvictionController SizeMemoryBackedVolumes StableLoadBalancerNodeSet
  StorageVersionAPI StorageVersionHash StreamingCollectionEncodingToJSON StreamingCollectionEncodingToProtobuf
  SystemdWatchdog TopologyManagerPolicyOptions UnknownVersionInteroperabilityProxy VolumeCapacityPriority
  WatchFromStorageWithoutResourceVersion WinDSR WinOverlay`);

/** Gates that only some releases have. `removed` is the first minor release without them. */
interface GateGroup {
  readonly since?: number;
  readonly removed?: number;
  readonly enabled?: ReadonlySet<string>;
  readonly disabled?: ReadonlySet<string>;
  readonly withoutEffect?: ReadonlySet<string>;
}

const gateGroups: readonly GateGroup[] = [
  { enabled: alwaysEnabled, disabled: alwaysDisabled, withoutEffect },
  {
    // Suites that were written for older releases still enable these API features.
    removed: 30,
    enabled: namesOf(`
      APISelfSubjectReview CSIInlineVolume CSIStorageCapacity CronJobTimeZone DaemonSetUpdateSurge EndpointSlice
      EndpointSliceTerminatingCondition EphemeralContainers ExpandPersistentVolumes ExpandedDNSConfig GRPCContainerProbe
      GenericEphemeralVolume IPv6DualStack IdentifyPodOS IndexedJob JobMutableNodeSchedulingDirectives
      JobTrackingWithFinalizers MixedProtocolLBService NetworkPolicyEndPort OpenAPIV3 PodAffinityNamespaceSelector
      PodOverhead PodSecurity ProbeTerminationGracePeriod ServiceInternalTrafficPolicy ServiceLoadBalancerClass
      StatefulSetMinReadySeconds SuspendJob TTLAfterFinished`),
  },
  {
    removed: 31,
    enabled: namesOf(`APIPriorityAndFairness CSINodeExpandSecret ConsistentHTTPGetHandlers
      CustomResourceValidationExpressions JobReadyPods ReadWriteOncePod ServiceNodePortStaticSubrange
      SkipReadOnlyValidationGCE`),
    disabled:
      namesOf(`CSIMigrationRBD DefaultHostNetworkHostPortsInPodTemplates InTreePluginAWSUnregister
      InTreePluginAzureDiskUnregister InTreePluginAzureFileUnregister InTreePluginGCEUnregister
      InTreePluginOpenStackUnregister InTreePluginRBDUnregister InTreePluginvSphereUnregister`),
  },
  {
    removed: 32,
    enabled:
      namesOf(`CloudDualStackNodeIPs HPAContainerMetrics KMSv2 KMSv2KDF LegacyServiceAccountTokenCleanUp
      MinDomainsInPodTopologySpread NewVolumeManagerReconstruction NodeOutOfServiceVolumeDetach PodHostIPs
      ServerSideApply ServerSideFieldValidation StableLoadBalancerNodeSet ValidatingAdmissionPolicy
      ZeroLimitedNominalConcurrencyShares`),
    disabled: namesOf(`DRAControlPlaneController`),
  },
  {
    removed: 33,
    enabled:
      namesOf(`APIListChunking AdmissionWebhookMatchConditions AggregatedDiscoveryEndpoint AppArmor
      AppArmorFields CPUManager DisableCloudProviders DisableKubeletCloudCredentialProviders EfficientWatchResumption
      JobPodFailurePolicy KubeProxyDrainingTerminatingNodes PDBUnhealthyPodEvictionPolicy
      PersistentVolumeLastPhaseTransitionTime RemainingItemCount WatchBookmark`),
    disabled: namesOf(`VolumeCapacityPriority`),
  },
  {
    removed: 34,
    enabled: namesOf(
      `DevicePluginCDIDevices ElasticIndexedJob PodDisruptionConditions StatefulSetStartOrdinal`,
    ),
    disabled: namesOf(`LegacySidecarContainers`),
  },
  {
    removed: 36,
    enabled:
      namesOf(`CSIMigrationPortworx ComponentSLIs CronJobsScheduledAnnotation HonorPVReclaimPolicy
      LoadBalancerIPMode MemoryManager PodIndexLabel ProbeHostPodSecurityStandards SizeMemoryBackedVolumes
      StatefulSetAutoDeletePVC StrictCostEnforcementForVAP StrictCostEnforcementForWebhooks
      StructuredAuthorizationConfiguration TopologyAwareHints`),
    disabled: namesOf(`AllowServiceLBStatusOnNonLB InPlacePodVerticalScalingAllocatedStatus
      InTreePluginPortworxUnregister UserNamespacesPodSecurityStandards WatchFromStorageWithoutResourceVersion`),
  },
  {
    removed: 37,
    enabled: namesOf(`
      APIServerTracing AnyVolumeDataSource BtreeWatchCache ConsistentListFromCache OrderedNamespaceDeletion
      ResilientWatchCacheInitialization RetryGenerateName SidecarContainers StreamingCollectionEncodingToJSON
      StreamingCollectionEncodingToProtobuf`),
    disabled: namesOf(`WorkloadAwarePreemption`),
    // CSIVolumeHealth concerned only the kubelet until 1.37 gave it fields.
    withoutEffect: namesOf(`CSIVolumeHealth GangScheduling PreventStaticPodAPIReferences`),
  },
  {
    since: 37,
    enabled: namesOf(`ExcludeAdmissionWebhookVirtualResources`),
    disabled: namesOf(`
      CompositePodGroup InPlacePodVerticalScalingMemoryBackedVolumes NodeLifecycleConditions PodGroupPreemptionPolicy
      StatefulSetRecreateStrategy`),
    withoutEffect: namesOf(`
      ConsistentListFromCacheSkipTimeoutFallback DefaultPodSysctls EtcdRangeStream HPAOptimizedSelectorStore
      HugepageAwareEviction InterPodAffinityHostnameFastPath KubeProxyIPVS KubeProxyNFTablesLocalhostNodePorts
      KubeletAllocatedPodsEndpoint NFTablesNetlink NodeControllerLeaseCircuitBreaker
      PodLevelResourcesFixKubeletQOSClass SchedulerPreQueueingHints StaleControllerConsistencyHPA WatchListCompression
      WebhookRoundTripLoadBalancing`),
  },
];

/** Parses comma-separated `NAME=BOOL` pairs. A name may have the prefix `kube:`. */
export function featureGates(text: string): readonly string[] {
  const items = list(text).map((item) => item.replace(/^kube:/, ''));
  for (const item of items) {
    const [name = '', value] = item.split('=');
    if (value === undefined) throw new Error(`missing bool value for ${name}`);
    boolean(value);
  }
  return items;
}

/**
 * Returns the release of --kubernetes-version, with the items of --feature-gates.
 * @throws UsageError for an unknown gate or an unsupported value.
 */
export function releaseWithGates(name: string, items: readonly string[] = []): Release {
  if (name === defaultRelease.name && items.length === 0) return defaultRelease;
  const minor = minorOf(name);
  const settings: Partial<Record<GateName, boolean>> = {};
  for (const item of items) {
    const [gate = '', value = ''] = item.split('=');
    withUsageError(`invalid value ${JSON.stringify(item)} for --feature-gates`, () => {
      const problem = findGateProblem(gate, boolean(value), minor);
      if (problem !== undefined) throw new Error(problem);
    });
    if (isGateName(gate)) settings[gate] = boolean(value);
  }
  return new Release({ minor, gates: settings });
}

const existsIn = (minor: number, { since = 0, removed = Infinity }: Gate | GateGroup): boolean =>
  minor >= since && minor < removed;

/** Whether a server starts without this item of --feature-gates, which the release cannot apply. */
export function isIgnoredGate(release: string, item: string): boolean {
  const [name = '', value = ''] = item.split('=');
  const isEnabled = boolean(value);
  if (findGateProblem(name, isEnabled, minorOf(release)) === undefined) return false;
  return safeToIgnore.has(name) || matchesAbsentGate(name, isEnabled, minorOf(release));
}

/**
 * Whether the gate belongs to other releases, and this one behaves as the value asks. A suite that
 * was written for one release then also runs on the others.
 */
function matchesAbsentGate(name: string, isEnabled: boolean, minor: number): boolean {
  if (isGateName(name)) {
    const { since = 0, isImplemented = true } = gates[name];
    return !existsIn(minor, gates[name]) && isEnabled === (minor >= since && isImplemented);
  }
  return gateGroups.some(({ since = 0, enabled, disabled, withoutEffect: inert }) => {
    if (enabled?.has(name) === true) return isEnabled === minor >= since;
    return inert?.has(name) === true || (disabled?.has(name) === true && !isEnabled);
  });
}

function findGateProblem(name: string, isEnabled: boolean, minor: number): string | undefined {
  if (name === 'AllBeta') return 'AllBeta is not implemented';
  const groups = gateGroups.filter((group) => existsIn(minor, group));
  const isListed = (key: 'enabled' | 'disabled' | 'withoutEffect'): boolean =>
    groups.some((group) => group[key]?.has(name) === true);
  if (isListed('withoutEffect')) return undefined;
  if (isGateName(name)) {
    const { locked = Infinity, isImplemented } = gates[name];
    if (!existsIn(minor, gates[name]))
      return `unrecognized feature gate: ${name} is not in Kubernetes 1.${minor}`;
    if (isEnabled) return isImplemented === false ? `${name} is not implemented` : undefined;
    return minor >= locked ? `${name} cannot be disabled since Kubernetes 1.${locked}` : undefined;
  }
  if (isListed('enabled')) return isEnabled ? undefined : `${name} cannot be disabled`;
  if (isListed('disabled')) return isEnabled ? `${name} is not implemented` : undefined;
  return `unrecognized feature gate: ${name}`;
}

/** Returns whether each of the release's gates that affect the API is enabled. */
export function gateStates(release: Release): ReadonlyMap<string, boolean> {
  const states = new Map<string, boolean>();
  for (const group of gateGroups.filter((it) => existsIn(release.minor, it))) {
    for (const name of group.enabled ?? []) states.set(name, true);
    for (const name of group.disabled ?? []) states.set(name, false);
  }
  for (const name of Object.keys(gates).filter(isGateName))
    if (existsIn(release.minor, gates[name])) states.set(name, release.isEnabled(name));
  return states;
}

/** Returns the last value set for `name`, or undefined. A bare `NAME` means true. */
export function lastBooleanSetting(
  name: string,
  items: readonly string[] = [],
): boolean | undefined {
  const last = items.findLast((item) => item.split('=')[0] === name);
  return last === undefined ? undefined : boolean(last.split('=')[1] ?? 'true');
}
