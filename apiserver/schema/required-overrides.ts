// Corrections where the schema data differs from kube-apiserver's validation: required fields that
// it does not enforce or reports differently, and the list keys that must be unique.

/** Required fields that schema validation skips, as `Struct.field` without the Go package. */
const notEnforced: ReadonlySet<string> = new Set([
  // An empty string is valid.
  'HTTPHeader.value',
  'Sysctl.value',
  'ExpressionWarning.fieldRef',
  'GroupResource.group',
  // An empty list is legal.
  'CSINodeSpec.drivers',
  'LimitRangeSpec.limits',
  'PodFailurePolicy.rules',
  // An empty audience means the API server, and a zone may have no name.
  'TokenRequest.audience',
  'ForZone.name',
  // Zero structs are legal.
  'Event.metadata',
  'Event.involvedObject',
  'WeightedPodAffinityTerm.podAffinityTerm',
  'PreferredSchedulingTerm.preference',
  // Generation 0 is valid, and the count has its own rule.
  'ResourcePool.generation',
  'ResourcePool.resourceSliceCount',
  // apimachinery/validation/object-meta.ts reports these as `must not be empty`.
  'OwnerReference.apiVersion',
  'OwnerReference.kind',
  'OwnerReference.name',
  'OwnerReference.uid',
  // Reported by each kind's own validation.
  'AuditAnnotation.key',
  'AuditAnnotation.valueExpression',
  'ClusterTrustBundleSpec.trustBundle',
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
  'PodCertificateProjection.keyType',
  'PodCertificateRequestSpec.nodeName',
  'PodCertificateRequestSpec.nodeUID',
  'PodCertificateRequestSpec.podName',
  'PodCertificateRequestSpec.podUID',
  'PodCertificateRequestSpec.serviceAccountName',
  'PodCertificateRequestSpec.serviceAccountUID',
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
  // Reported by the Pod and ResourceQuota strategies.
  'NodeSelectorRequirement.operator',
  'ScopedResourceSelectorRequirement.operator',
  'ScopedResourceSelectorRequirement.scopeName',
  // A TokenReview without a token gets a specific 400.
  'TokenReviewSpec.token',
  // A missing selector is reported as not matching the template's labels.
  'DaemonSetSpec.selector',
  // apiserver/apimachinery/selectors/label-selector.ts: validateLabelSelector names the operators.
  'LabelSelectorRequirement.key',
  'LabelSelectorRequirement.operator',
]);

/** `spec` is a non-pointer struct in Go, so its required fields are reported instead of itself. */
export const isRequiredEnforced = (structName: string, field: string): boolean =>
  field !== 'spec' && !notEnforced.has(`${structName}.${field}`);

/**
 * Enums that a strategy or label-selector.ts reports with a message other than `Unsupported value`.
 */
const enumsCheckedElsewhere: ReadonlySet<string> = new Set([
  'NodeSelectorRequirement.operator',
  'PriorityClass.preemptionPolicy',
  'ResourceQuotaSpec.scopes',
  'ScopedResourceSelectorRequirement.operator',
  'ScopedResourceSelectorRequirement.scopeName',
  'NetworkPolicyPort.protocol',
  'StatefulSetSpec.podManagementPolicy',
  'StatefulSetUpdateStrategy.type',
  'Toleration.operator',
  'ValidationRule.reason',
]);

export const isEnumChecked = (structName: string, field: string): boolean =>
  !enumsCheckedElsewhere.has(`${structName}.${field}`);

/** Pointer fields in Go, where an empty string is a set value and therefore fails the enum. */
const pointerEnums: ReadonlySet<string> = new Set([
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

export const isPointerEnum = (structName: string, field: string): boolean =>
  pointerEnums.has(`${structName}.${field}`);

/**
 * Optional non-pointer structs in Go, whose required fields are reported even if they are absent.
 */
export const isValidatedWhenMissing = (structName: string, field: string): boolean =>
  field === 'spec' || (structName === 'ReplicaSetSpec' && field === 'template');

/**
 * Lists whose items must be unique by a field, or as a whole for ''. Other built-in map lists are
 * checked by a strategy or not at all: two env variables may have the same name.
 */
const uniqueKeyFields: Readonly<Record<string, string>> = {
  'MutatingWebhookConfiguration.webhooks': 'name',
  'ValidatingWebhookConfiguration.webhooks': 'name',
  'MutatingWebhook.matchConditions': 'name',
  'ValidatingWebhook.matchConditions': 'name',
  'ValidatingAdmissionPolicySpec.matchConditions': 'name',
  'ValidatingAdmissionPolicyBindingSpec.validationActions': '',
  'CSINodeSpec.drivers': 'name',
};

export const uniqueKeyField = (structName: string, field: string): string | undefined =>
  uniqueKeyFields[`${structName}.${field}`];
