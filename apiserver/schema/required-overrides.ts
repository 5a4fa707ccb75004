// Corrections where the schema data differs from kube-apiserver's validation: required fields that
// it does not enforce or reports differently, and the list keys that must be unique.

/** Required fields that schema validation skips, as `Struct.field` without the Go package. */
const notEnforced: ReadonlySet<string> = new Set([
  // An empty string is valid.
  'ExpressionWarning.fieldRef',
  'GroupResource.group',
  // An empty list is legal.
  'CSINodeSpec.drivers',
  'LimitRangeSpec.limits',
  // An empty audience means the API server, and a zone may have no name.
  'TokenRequest.audience',
  'ForZone.name',
  // Zero structs are legal.
  'Event.metadata',
  'Event.involvedObject',
  // apimachinery/validation/object-meta.ts reports these as `must not be empty`.
  'OwnerReference.apiVersion',
  'OwnerReference.kind',
  'OwnerReference.name',
  'OwnerReference.uid',
  // Reported by each kind's own validation.
  'AuditAnnotation.key',
  'AuditAnnotation.valueExpression',
  'CertificateSigningRequestSpec.request',
  'ClusterTrustBundleSpec.trustBundle',
  'CustomResourceColumnDefinition.jsonPath',
  'CustomResourceColumnDefinition.name',
  'CustomResourceColumnDefinition.type',
  'CustomResourceDefinitionSpec.versions',
  'CustomResourceDefinitionVersion.name',
  'CustomResourceSubresourceScale.specReplicasPath',
  'CustomResourceSubresourceScale.statusReplicasPath',
  'EndpointAddress.ip',
  'FlowDistinguisherMethod.type',
  'ForNode.name',
  'GroupResource.resource',
  'HPAScalingPolicy.type',
  'HTTPIngressPath.backend',
  'MutatingWebhook.clientConfig',
  'ValidatingWebhook.clientConfig',
  'HorizontalPodAutoscalerSpec.maxReplicas',
  'LimitRangeItem.type',
  'LimitResponse.type',
  'NodeSelectorRequirement.key',
  'PodCertificateRequestSpec.nodeName',
  'PodCertificateRequestSpec.nodeUID',
  'PodCertificateRequestSpec.podName',
  'PodCertificateRequestSpec.podUID',
  'PodCertificateRequestSpec.serviceAccountName',
  'PodCertificateRequestSpec.serviceAccountUID',
  'PodCertificateRequestSpec.stubPKCS10Request',
  'PriorityLevelConfigurationSpec.type',
  'Device.name',
  'DeviceTaint.key',
  'ResourcePool.generation',
  'ResourcePool.resourceSliceCount',
  'RoleRef.kind',
  'RuntimeClass.handler',
  'SelectableField.jsonPath',
  'StorageVersionMigrationSpec.resource',
  'Subject.kind',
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
  'NetworkPolicySpec.policyTypes',
  'DaemonSetUpdateStrategy.type',
  'DeploymentStrategy.type',
  'MutatingWebhook.sideEffects',
  'ValidatingWebhook.sideEffects',
  'StatefulSetSpec.podManagementPolicy',
  'StatefulSetUpdateStrategy.type',
  'ValidationRule.reason',
]);

export const isEnumChecked = (structName: string, field: string): boolean =>
  !enumsCheckedElsewhere.has(`${structName}.${field}`);

/**
 * The structs that their kind validates completely, with all that is below them. Which of their
 * fields kube-apiserver checks, and under which path, depends on the other fields.
 */
const validatedByKind: ReadonlySet<string> = new Set([
  'CSIStorageCapacity',
  'DeviceClaim',
  'DeviceClassSpec',
  'IngressBackend',
  'JobSpec',
  'NodeSpec',
  'PersistentVolumeClaimSpec',
  'PersistentVolumeSpec',
  'PodSpec',

  'Scheduling',
  'ServiceSpec',
  'StorageClass',
  'VolumeAttachmentSpec',
  'WebhookClientConfig',
]);

export const isValidatedByKind = (structName: string): boolean => validatedByKind.has(structName);

/**
 * Optional non-pointer structs in Go, whose required fields are reported even if they are absent.
 */
export const isValidatedWhenMissing = (field: string): boolean => field === 'spec';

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
