// Where the facts and the real server differ: members the schema calls required that no validation asks for (or
// that other code words better), and the few list keys that validation compares. See json-schema.ts.

/** `Struct.member`, as Go names the struct without its package. */
const notAsked: ReadonlySet<string> = new Set([
  // "" is a value here.
  'HTTPHeader.value',
  'Sysctl.value',
  'ExpressionWarning.fieldRef',
  'GroupResource.group',
  // An empty list is legal.
  'CSINodeSpec.drivers',
  'LimitRangeSpec.limits',
  'PodFailurePolicy.rules',
  // A token for the server itself, a zone without a name.
  'TokenRequest.audience',
  'ForZone.name',
  // Zero structs are legal.
  'Event.metadata',
  'Event.involvedObject',
  'WeightedPodAffinityTerm.podAffinityTerm',
  'PreferredSchedulingTerm.preference',
  // Zero is a generation; the count has a rule of its own.
  'ResourcePool.generation',
  'ResourcePool.resourceSliceCount',
  // apiserver/apimachinery/validation/object-meta.ts says `must not be empty`.
  'OwnerReference.apiVersion',
  'OwnerReference.kind',
  'OwnerReference.name',
  'OwnerReference.uid',
  // Worded by the kinds' own rules.
  'AuditAnnotation.key',
  'AuditAnnotation.valueExpression',
  'CustomResourceColumnDefinition.jsonPath',
  'CustomResourceColumnDefinition.name',
  'CustomResourceColumnDefinition.type',
  'CustomResourceDefinitionSpec.versions',
  'CustomResourceDefinitionVersion.name',
  'CustomResourceSubresourceScale.specReplicasPath',
  'CustomResourceSubresourceScale.statusReplicasPath',
  'DownwardAPIVolumeFile.path',
  'EndpointAddress.ip',
  'FlowDistinguisherMethod.type',
  'GroupResource.resource',
  'HPAScalingPolicy.type',
  'HTTPHeader.name',
  'HTTPIngressPath.backend',
  'HorizontalPodAutoscalerSpec.maxReplicas',
  'HostAlias.ip',
  'LimitRangeItem.type',
  'LimitResponse.type',
  'NodeSelectorRequirement.key',
  'ObjectFieldSelector.fieldPath',
  'PodFailurePolicyOnExitCodesRequirement.values',
  'PodFailurePolicyOnPodConditionsPattern.type',
  'PodReadinessGate.conditionType',
  'PriorityLevelConfigurationSpec.type',
  'RoleRef.kind',
  'RuntimeClass.handler',
  'SelectableField.jsonPath',
  'ServiceAccountTokenProjection.path',
  'StorageVersionMigrationSpec.resource',
  'Subject.kind',
  'Taint.effect',
  'Taint.key',
  'TopologySelectorLabelRequirement.key',
  'ValidationRule.rule',
  'Variable.expression',
  'Variable.name',
  'WebhookConversion.conversionReviewVersions',
  // Worded by the strategies of pods and quotas.
  'NodeSelectorRequirement.operator',
  'ScopedResourceSelectorRequirement.operator',
  'ScopedResourceSelectorRequirement.scopeName',
  // A review without a token is a 400 of its own.
  'TokenReviewSpec.token',
  // One that is missing selects no pods of the template's: that is what is said of it.
  'DaemonSetSpec.selector',
  // apiserver/apimachinery/selectors/label-selector.ts: validateLabelSelector names the operators.
  'LabelSelectorRequirement.key',
  'LabelSelectorRequirement.operator',
]);

/** A `spec` is a struct in Go, never missing: what it requires is asked for, not itself. */
export const isAsked = (structName: string, member: string): boolean =>
  member !== 'spec' && !notAsked.has(`${structName}.${member}`);

/** Enums whose faults a kind's strategy, or apiserver/apimachinery/selectors/label-selector.ts, words otherwise than `Unsupported value`. */
const wordedElsewhere: ReadonlySet<string> = new Set([
  'NodeSelectorRequirement.operator',
  'PriorityClass.preemptionPolicy',
  'ResourceQuotaSpec.scopes',
  'ScopedResourceSelectorRequirement.operator',
  'ScopedResourceSelectorRequirement.scopeName',
  'NetworkPolicyPort.protocol',
  'StatefulSetSpec.podManagementPolicy',
  'Toleration.operator',
  'ValidationRule.reason',
]);

export const isEnumChecked = (structName: string, member: string): boolean =>
  !wordedElsewhere.has(`${structName}.${member}`);

/** Pointers in Go: an empty text is there, and none of the choices. */
const emptyIsGiven: ReadonlySet<string> = new Set([
  'EndpointPort.protocol',
  'HPAScalingRules.selectPolicy',
  'MatchResources.matchPolicy',
  'MutatingAdmissionPolicySpec.failurePolicy',
  'MutatingWebhook.failurePolicy',
  'MutatingWebhook.matchPolicy',
  'MutatingWebhook.reinvocationPolicy',
  'PersistentVolumeClaimSpec.volumeMode',
  'PersistentVolumeSpec.volumeMode',
  'PodDisruptionBudgetSpec.unhealthyPodEvictionPolicy',
  'ServiceSpec.internalTrafficPolicy',
  'ServiceSpec.ipFamilyPolicy',
  'StorageClass.volumeBindingMode',
  'ValidatingAdmissionPolicySpec.failurePolicy',
  'ValidatingWebhook.failurePolicy',
  'ValidatingWebhook.matchPolicy',
]);

export const isEmptyGiven = (structName: string, member: string): boolean =>
  emptyIsGiven.has(`${structName}.${member}`);

/** Optional structs that are no pointers in Go, so that what they require is missed when they are missing. */
export const isSeenWhenMissing = (structName: string, member: string): boolean =>
  member === 'spec' || (structName === 'ReplicaSetSpec' && member === 'template');

/**
 * Lists whose items must differ in a member (or, '', as a whole). The many other map lists of the built-in types are
 * compared by a kind's strategy, or not at all: two env variables of one name are legal.
 */
const distinct: Readonly<Record<string, string>> = {
  'MutatingWebhookConfiguration.webhooks': 'name',
  'ValidatingWebhookConfiguration.webhooks': 'name',
  'MutatingWebhook.matchConditions': 'name',
  'ValidatingWebhook.matchConditions': 'name',
  'ValidatingAdmissionPolicySpec.matchConditions': 'name',
  'ValidatingAdmissionPolicySpec.variables': 'name',
  'ValidatingAdmissionPolicyBindingSpec.validationActions': '',
  'CSINodeSpec.drivers': 'name',
};

export const distinctMember = (structName: string, member: string): string | undefined =>
  distinct[`${structName}.${member}`];
