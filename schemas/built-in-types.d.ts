// Generated from kubernetes-types.json by `node scripts/build-schemas.mjs`. Do not edit.

type Json = null | boolean | number | bigint | string | Json[] | JsonObject;
type JsonObject = { [key: string]: Json | undefined };

/** Editors offer the known values, and any string is accepted. */
type Known<T> = T | (string & {});

declare const objectType: unique symbol;

/** Lets the client infer its result from a typed argument. No object has this property. */
export type TypeHint<T> = { readonly [objectType]?: T };

export namespace AdmissionregistrationV1 {
  type ApplyConfiguration = {
    expression?: string | undefined;
  };
  type AuditAnnotation = {
    key: string;
    valueExpression: string;
  };
  type ExpressionWarning = {
    fieldRef: string;
    warning: string;
  };
  type JSONPatch = {
    expression?: string | undefined;
  };
  type MatchCondition = {
    expression: string;
    name: string;
  };
  type MatchResources = {
    excludeResourceRules?: AdmissionregistrationV1.NamedRuleWithOperations[] | undefined;
    matchPolicy?: Known<'Equivalent' | 'Exact'> | undefined;
    namespaceSelector?: MetaV1.LabelSelector | undefined;
    objectSelector?: MetaV1.LabelSelector | undefined;
    resourceRules?: AdmissionregistrationV1.NamedRuleWithOperations[] | undefined;
  };
  type MutatingAdmissionPolicy = {
    readonly [objectType]?: MutatingAdmissionPolicy;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    kind?: Known<'MutatingAdmissionPolicy'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: AdmissionregistrationV1.MutatingAdmissionPolicySpec | undefined;
  };
  type MutatingAdmissionPolicyBinding = {
    readonly [objectType]?: MutatingAdmissionPolicyBinding;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    kind?: Known<'MutatingAdmissionPolicyBinding'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: AdmissionregistrationV1.MutatingAdmissionPolicyBindingSpec | undefined;
  };
  type MutatingAdmissionPolicyBindingList = {
    readonly [objectType]?: MutatingAdmissionPolicyBindingList;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    items: AdmissionregistrationV1.MutatingAdmissionPolicyBinding[];
    kind?: Known<'MutatingAdmissionPolicyBindingList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type MutatingAdmissionPolicyBindingSpec = {
    matchResources?: AdmissionregistrationV1.MatchResources | undefined;
    paramRef?: AdmissionregistrationV1.ParamRef | undefined;
    policyName?: string | undefined;
  };
  type MutatingAdmissionPolicyList = {
    readonly [objectType]?: MutatingAdmissionPolicyList;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    items: AdmissionregistrationV1.MutatingAdmissionPolicy[];
    kind?: Known<'MutatingAdmissionPolicyList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type MutatingAdmissionPolicySpec = {
    failurePolicy?: Known<'Fail' | 'Ignore'> | undefined;
    matchConditions?: AdmissionregistrationV1.MatchCondition[] | undefined;
    matchConstraints?: AdmissionregistrationV1.MatchResources | undefined;
    mutations?: AdmissionregistrationV1.Mutation[] | undefined;
    paramKind?: AdmissionregistrationV1.ParamKind | undefined;
    reinvocationPolicy?: Known<'IfNeeded' | 'Never'> | undefined;
    variables?: AdmissionregistrationV1.Variable[] | undefined;
  };
  type MutatingWebhook = {
    admissionReviewVersions: string[];
    clientConfig: AdmissionregistrationV1.WebhookClientConfig;
    failurePolicy?: Known<'Fail' | 'Ignore'> | undefined;
    matchConditions?: AdmissionregistrationV1.MatchCondition[] | undefined;
    matchPolicy?: Known<'Equivalent' | 'Exact'> | undefined;
    name: string;
    namespaceSelector?: MetaV1.LabelSelector | undefined;
    objectSelector?: MetaV1.LabelSelector | undefined;
    reinvocationPolicy?: Known<'IfNeeded' | 'Never'> | undefined;
    rules?: AdmissionregistrationV1.RuleWithOperations[] | undefined;
    sideEffects: Known<'None' | 'NoneOnDryRun' | 'Some' | 'Unknown'>;
    timeoutSeconds?: number | undefined;
  };
  type MutatingWebhookConfiguration = {
    readonly [objectType]?: MutatingWebhookConfiguration;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    kind?: Known<'MutatingWebhookConfiguration'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    webhooks?: AdmissionregistrationV1.MutatingWebhook[] | undefined;
  };
  type MutatingWebhookConfigurationList = {
    readonly [objectType]?: MutatingWebhookConfigurationList;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    items: AdmissionregistrationV1.MutatingWebhookConfiguration[];
    kind?: Known<'MutatingWebhookConfigurationList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type Mutation = {
    applyConfiguration?: AdmissionregistrationV1.ApplyConfiguration | undefined;
    jsonPatch?: AdmissionregistrationV1.JSONPatch | undefined;
    patchType: Known<'ApplyConfiguration' | 'JSONPatch'>;
  };
  type NamedRuleWithOperations = {
    apiGroups?: string[] | undefined;
    apiVersions?: string[] | undefined;
    operations?: string[] | undefined;
    resourceNames?: string[] | undefined;
    resources?: string[] | undefined;
    scope?: string | undefined;
  };
  type ParamKind = {
    apiVersion?: string | undefined;
    kind?: string | undefined;
  };
  type ParamRef = {
    name?: string | undefined;
    namespace?: string | undefined;
    parameterNotFoundAction?: string | undefined;
    selector?: MetaV1.LabelSelector | undefined;
  };
  type RuleWithOperations = {
    apiGroups?: string[] | undefined;
    apiVersions?: string[] | undefined;
    operations?: Known<'*' | 'CONNECT' | 'CREATE' | 'DELETE' | 'UPDATE'>[] | undefined;
    resources?: string[] | undefined;
    scope?: string | undefined;
  };
  type ServiceReference = {
    name: string;
    namespace: string;
    path?: string | undefined;
    port?: number | undefined;
  };
  type TypeChecking = {
    expressionWarnings?: AdmissionregistrationV1.ExpressionWarning[] | undefined;
  };
  type ValidatingAdmissionPolicy = {
    readonly [objectType]?: ValidatingAdmissionPolicy;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    kind?: Known<'ValidatingAdmissionPolicy'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: AdmissionregistrationV1.ValidatingAdmissionPolicySpec | undefined;
    status?: AdmissionregistrationV1.ValidatingAdmissionPolicyStatus | undefined;
  };
  type ValidatingAdmissionPolicyBinding = {
    readonly [objectType]?: ValidatingAdmissionPolicyBinding;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    kind?: Known<'ValidatingAdmissionPolicyBinding'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AdmissionregistrationV1.ValidatingAdmissionPolicyBindingSpec;
  };
  type ValidatingAdmissionPolicyBindingList = {
    readonly [objectType]?: ValidatingAdmissionPolicyBindingList;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    items: AdmissionregistrationV1.ValidatingAdmissionPolicyBinding[];
    kind?: Known<'ValidatingAdmissionPolicyBindingList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ValidatingAdmissionPolicyBindingSpec = {
    matchResources?: AdmissionregistrationV1.MatchResources | undefined;
    paramRef?: AdmissionregistrationV1.ParamRef | undefined;
    policyName: string;
    validationActions: Known<'Audit' | 'Deny' | 'Warn'>[];
  };
  type ValidatingAdmissionPolicyList = {
    readonly [objectType]?: ValidatingAdmissionPolicyList;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    items: AdmissionregistrationV1.ValidatingAdmissionPolicy[];
    kind?: Known<'ValidatingAdmissionPolicyList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ValidatingAdmissionPolicySpec = {
    auditAnnotations?: AdmissionregistrationV1.AuditAnnotation[] | undefined;
    failurePolicy?: Known<'Fail' | 'Ignore'> | undefined;
    matchConditions?: AdmissionregistrationV1.MatchCondition[] | undefined;
    matchConstraints?: AdmissionregistrationV1.MatchResources | undefined;
    paramKind?: AdmissionregistrationV1.ParamKind | undefined;
    validations?: AdmissionregistrationV1.Validation[] | undefined;
    variables?: AdmissionregistrationV1.Variable[] | undefined;
  };
  type ValidatingAdmissionPolicyStatus = {
    conditions?: MetaV1.Condition[] | undefined;
    observedGeneration?: number | undefined;
    typeChecking?: AdmissionregistrationV1.TypeChecking | undefined;
  };
  type ValidatingWebhook = {
    admissionReviewVersions: string[];
    clientConfig: AdmissionregistrationV1.WebhookClientConfig;
    failurePolicy?: Known<'Fail' | 'Ignore'> | undefined;
    matchConditions?: AdmissionregistrationV1.MatchCondition[] | undefined;
    matchPolicy?: Known<'Equivalent' | 'Exact'> | undefined;
    name: string;
    namespaceSelector?: MetaV1.LabelSelector | undefined;
    objectSelector?: MetaV1.LabelSelector | undefined;
    rules?: AdmissionregistrationV1.RuleWithOperations[] | undefined;
    sideEffects: Known<'None' | 'NoneOnDryRun' | 'Some' | 'Unknown'>;
    timeoutSeconds?: number | undefined;
  };
  type ValidatingWebhookConfiguration = {
    readonly [objectType]?: ValidatingWebhookConfiguration;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    kind?: Known<'ValidatingWebhookConfiguration'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    webhooks?: AdmissionregistrationV1.ValidatingWebhook[] | undefined;
  };
  type ValidatingWebhookConfigurationList = {
    readonly [objectType]?: ValidatingWebhookConfigurationList;
    apiVersion?: Known<'admissionregistration.k8s.io/v1'> | undefined;
    items: AdmissionregistrationV1.ValidatingWebhookConfiguration[];
    kind?: Known<'ValidatingWebhookConfigurationList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type Validation = {
    expression: string;
    message?: string | undefined;
    messageExpression?: string | undefined;
    reason?: string | undefined;
  };
  type Variable = {
    expression: string;
    name: string;
  };
  type WebhookClientConfig = {
    caBundle?: string | undefined;
    service?: AdmissionregistrationV1.ServiceReference | undefined;
    url?: string | undefined;
  };
}

export namespace AppsV1 {
  type ControllerRevision = {
    readonly [objectType]?: ControllerRevision;
    apiVersion?: Known<'apps/v1'> | undefined;
    data?: JsonObject | undefined;
    kind?: Known<'ControllerRevision'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    revision: number;
  };
  type ControllerRevisionList = {
    readonly [objectType]?: ControllerRevisionList;
    apiVersion?: Known<'apps/v1'> | undefined;
    items: AppsV1.ControllerRevision[];
    kind?: Known<'ControllerRevisionList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type DaemonSet = {
    readonly [objectType]?: DaemonSet;
    apiVersion?: Known<'apps/v1'> | undefined;
    kind?: Known<'DaemonSet'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AppsV1.DaemonSetSpec;
    status?: AppsV1.DaemonSetStatus | undefined;
  };
  type DaemonSetCondition = {
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type DaemonSetList = {
    readonly [objectType]?: DaemonSetList;
    apiVersion?: Known<'apps/v1'> | undefined;
    items: AppsV1.DaemonSet[];
    kind?: Known<'DaemonSetList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type DaemonSetSpec = {
    minReadySeconds?: number | undefined;
    revisionHistoryLimit?: number | undefined;
    selector: MetaV1.LabelSelector;
    template: CoreV1.PodTemplateSpec;
    updateStrategy?: AppsV1.DaemonSetUpdateStrategy | undefined;
  };
  type DaemonSetStatus = {
    collisionCount?: number | undefined;
    conditions?: AppsV1.DaemonSetCondition[] | undefined;
    currentNumberScheduled: number;
    desiredNumberScheduled: number;
    numberAvailable?: number | undefined;
    numberMisscheduled: number;
    numberReady: number;
    numberUnavailable?: number | undefined;
    observedGeneration?: number | undefined;
    updatedNumberScheduled?: number | undefined;
  };
  type DaemonSetUpdateStrategy = {
    rollingUpdate?: AppsV1.RollingUpdateDaemonSet | undefined;
    type?: Known<'OnDelete' | 'RollingUpdate'> | undefined;
  };
  type Deployment = {
    readonly [objectType]?: Deployment;
    apiVersion?: Known<'apps/v1'> | undefined;
    kind?: Known<'Deployment'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AppsV1.DeploymentSpec;
    status?: AppsV1.DeploymentStatus | undefined;
  };
  type DeploymentCondition = {
    lastTransitionTime?: string | undefined;
    lastUpdateTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type DeploymentList = {
    readonly [objectType]?: DeploymentList;
    apiVersion?: Known<'apps/v1'> | undefined;
    items: AppsV1.Deployment[];
    kind?: Known<'DeploymentList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type DeploymentSpec = {
    minReadySeconds?: number | undefined;
    paused?: boolean | undefined;
    progressDeadlineSeconds?: number | undefined;
    replicas?: number | undefined;
    revisionHistoryLimit?: number | undefined;
    selector: MetaV1.LabelSelector;
    strategy?: AppsV1.DeploymentStrategy | undefined;
    template: CoreV1.PodTemplateSpec;
  };
  type DeploymentStatus = {
    availableReplicas?: number | undefined;
    collisionCount?: number | undefined;
    conditions?: AppsV1.DeploymentCondition[] | undefined;
    observedGeneration?: number | undefined;
    readyReplicas?: number | undefined;
    replicas?: number | undefined;
    terminatingReplicas?: number | undefined;
    unavailableReplicas?: number | undefined;
    updatedReplicas?: number | undefined;
  };
  type DeploymentStrategy = {
    rollingUpdate?: AppsV1.RollingUpdateDeployment | undefined;
    type?: Known<'Recreate' | 'RollingUpdate'> | undefined;
  };
  type ReplicaSet = {
    readonly [objectType]?: ReplicaSet;
    apiVersion?: Known<'apps/v1'> | undefined;
    kind?: Known<'ReplicaSet'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AppsV1.ReplicaSetSpec;
    status?: AppsV1.ReplicaSetStatus | undefined;
  };
  type ReplicaSetCondition = {
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type ReplicaSetList = {
    readonly [objectType]?: ReplicaSetList;
    apiVersion?: Known<'apps/v1'> | undefined;
    items: AppsV1.ReplicaSet[];
    kind?: Known<'ReplicaSetList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ReplicaSetSpec = {
    minReadySeconds?: number | undefined;
    replicas?: number | undefined;
    selector: MetaV1.LabelSelector;
    template?: CoreV1.PodTemplateSpec | undefined;
  };
  type ReplicaSetStatus = {
    availableReplicas?: number | undefined;
    conditions?: AppsV1.ReplicaSetCondition[] | undefined;
    fullyLabeledReplicas?: number | undefined;
    observedGeneration?: number | undefined;
    readyReplicas?: number | undefined;
    replicas: number;
    terminatingReplicas?: number | undefined;
  };
  type RollingUpdateDaemonSet = {
    maxSurge?: (number | string) | undefined;
    maxUnavailable?: (number | string) | undefined;
  };
  type RollingUpdateDeployment = {
    maxSurge?: (number | string) | undefined;
    maxUnavailable?: (number | string) | undefined;
  };
  type RollingUpdateStatefulSetStrategy = {
    maxUnavailable?: (number | string) | undefined;
    partition?: number | undefined;
  };
  type StatefulSet = {
    readonly [objectType]?: StatefulSet;
    apiVersion?: Known<'apps/v1'> | undefined;
    kind?: Known<'StatefulSet'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AppsV1.StatefulSetSpec;
    status?: AppsV1.StatefulSetStatus | undefined;
  };
  type StatefulSetCondition = {
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type StatefulSetList = {
    readonly [objectType]?: StatefulSetList;
    apiVersion?: Known<'apps/v1'> | undefined;
    items: AppsV1.StatefulSet[];
    kind?: Known<'StatefulSetList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type StatefulSetOrdinals = {
    start?: number | undefined;
  };
  type StatefulSetPersistentVolumeClaimRetentionPolicy = {
    whenDeleted?: string | undefined;
    whenScaled?: string | undefined;
  };
  type StatefulSetSpec = {
    minReadySeconds?: number | undefined;
    ordinals?: AppsV1.StatefulSetOrdinals | undefined;
    persistentVolumeClaimRetentionPolicy?: AppsV1.StatefulSetPersistentVolumeClaimRetentionPolicy | undefined;
    podManagementPolicy?: Known<'OrderedReady' | 'Parallel'> | undefined;
    replicas?: number | undefined;
    revisionHistoryLimit?: number | undefined;
    selector: MetaV1.LabelSelector;
    serviceName?: string | undefined;
    template: CoreV1.PodTemplateSpec;
    updateStrategy?: AppsV1.StatefulSetUpdateStrategy | undefined;
    volumeClaimTemplates?: CoreV1.PersistentVolumeClaim[] | undefined;
  };
  type StatefulSetStatus = {
    availableReplicas?: number | undefined;
    collisionCount?: number | undefined;
    conditions?: AppsV1.StatefulSetCondition[] | undefined;
    currentReplicas?: number | undefined;
    currentRevision?: string | undefined;
    observedGeneration?: number | undefined;
    readyReplicas?: number | undefined;
    replicas: number;
    updateRevision?: string | undefined;
    updatedReplicas?: number | undefined;
  };
  type StatefulSetUpdateStrategy = {
    rollingUpdate?: AppsV1.RollingUpdateStatefulSetStrategy | undefined;
    type?: Known<'OnDelete' | 'RollingUpdate'> | undefined;
  };
}

export namespace AuthenticationV1 {
  type BoundObjectReference = {
    apiVersion?: string | undefined;
    kind?: string | undefined;
    name?: string | undefined;
    uid?: string | undefined;
  };
  type SelfSubjectReview = {
    readonly [objectType]?: SelfSubjectReview;
    apiVersion?: Known<'authentication.k8s.io/v1'> | undefined;
    kind?: Known<'SelfSubjectReview'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    status?: AuthenticationV1.SelfSubjectReviewStatus | undefined;
  };
  type SelfSubjectReviewStatus = {
    userInfo?: AuthenticationV1.UserInfo | undefined;
  };
  type TokenRequest = {
    readonly [objectType]?: TokenRequest;
    apiVersion?: Known<'authentication.k8s.io/v1'> | undefined;
    kind?: Known<'TokenRequest'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: AuthenticationV1.TokenRequestSpec | undefined;
    status?: AuthenticationV1.TokenRequestStatus | undefined;
  };
  type TokenRequestSpec = {
    attestations?: Record<string, string[]> | undefined;
    audiences?: string[] | undefined;
    boundObjectRef?: AuthenticationV1.BoundObjectReference | undefined;
    expirationSeconds?: number | undefined;
  };
  type TokenRequestStatus = {
    expirationTimestamp?: string | undefined;
    token?: string | undefined;
  };
  type TokenReview = {
    readonly [objectType]?: TokenReview;
    apiVersion?: Known<'authentication.k8s.io/v1'> | undefined;
    kind?: Known<'TokenReview'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AuthenticationV1.TokenReviewSpec;
    status?: AuthenticationV1.TokenReviewStatus | undefined;
  };
  type TokenReviewSpec = {
    audiences?: string[] | undefined;
    token: string;
  };
  type TokenReviewStatus = {
    audiences?: string[] | undefined;
    authenticated?: boolean | undefined;
    error?: string | undefined;
    user?: AuthenticationV1.UserInfo | undefined;
  };
  type UserInfo = {
    extra?: Record<string, string[]> | undefined;
    groups?: string[] | undefined;
    uid?: string | undefined;
    username?: string | undefined;
  };
}

export namespace AuthorizationV1 {
  type FieldSelectorAttributes = {
    rawSelector?: string | undefined;
    requirements?: MetaV1.FieldSelectorRequirement[] | undefined;
  };
  type LabelSelectorAttributes = {
    rawSelector?: string | undefined;
    requirements?: MetaV1.LabelSelectorRequirement[] | undefined;
  };
  type LocalSubjectAccessReview = {
    readonly [objectType]?: LocalSubjectAccessReview;
    apiVersion?: Known<'authorization.k8s.io/v1'> | undefined;
    kind?: Known<'LocalSubjectAccessReview'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AuthorizationV1.SubjectAccessReviewSpec;
    status?: AuthorizationV1.SubjectAccessReviewStatus | undefined;
  };
  type NonResourceAttributes = {
    path?: string | undefined;
    verb?: string | undefined;
  };
  type NonResourceRule = {
    nonResourceURLs?: string[] | undefined;
    verbs: string[];
  };
  type ResourceAttributes = {
    fieldSelector?: AuthorizationV1.FieldSelectorAttributes | undefined;
    group?: string | undefined;
    labelSelector?: AuthorizationV1.LabelSelectorAttributes | undefined;
    name?: string | undefined;
    namespace?: string | undefined;
    resource?: string | undefined;
    subresource?: string | undefined;
    verb?: string | undefined;
    version?: string | undefined;
  };
  type ResourceRule = {
    apiGroups?: string[] | undefined;
    resourceNames?: string[] | undefined;
    resources?: string[] | undefined;
    verbs: string[];
  };
  type SelfSubjectAccessReview = {
    readonly [objectType]?: SelfSubjectAccessReview;
    apiVersion?: Known<'authorization.k8s.io/v1'> | undefined;
    kind?: Known<'SelfSubjectAccessReview'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AuthorizationV1.SelfSubjectAccessReviewSpec;
    status?: AuthorizationV1.SubjectAccessReviewStatus | undefined;
  };
  type SelfSubjectAccessReviewSpec = {
    nonResourceAttributes?: AuthorizationV1.NonResourceAttributes | undefined;
    resourceAttributes?: AuthorizationV1.ResourceAttributes | undefined;
  };
  type SelfSubjectRulesReview = {
    readonly [objectType]?: SelfSubjectRulesReview;
    apiVersion?: Known<'authorization.k8s.io/v1'> | undefined;
    kind?: Known<'SelfSubjectRulesReview'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AuthorizationV1.SelfSubjectRulesReviewSpec;
    status?: AuthorizationV1.SubjectRulesReviewStatus | undefined;
  };
  type SelfSubjectRulesReviewSpec = {
    namespace?: string | undefined;
  };
  type SubjectAccessReview = {
    readonly [objectType]?: SubjectAccessReview;
    apiVersion?: Known<'authorization.k8s.io/v1'> | undefined;
    kind?: Known<'SubjectAccessReview'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AuthorizationV1.SubjectAccessReviewSpec;
    status?: AuthorizationV1.SubjectAccessReviewStatus | undefined;
  };
  type SubjectAccessReviewSpec = {
    extra?: Record<string, string[]> | undefined;
    groups?: string[] | undefined;
    nonResourceAttributes?: AuthorizationV1.NonResourceAttributes | undefined;
    resourceAttributes?: AuthorizationV1.ResourceAttributes | undefined;
    uid?: string | undefined;
    user?: string | undefined;
  };
  type SubjectAccessReviewStatus = {
    allowed: boolean;
    denied?: boolean | undefined;
    evaluationError?: string | undefined;
    reason?: string | undefined;
  };
  type SubjectRulesReviewStatus = {
    evaluationError?: string | undefined;
    incomplete: boolean;
    nonResourceRules: AuthorizationV1.NonResourceRule[];
    resourceRules: AuthorizationV1.ResourceRule[];
  };
}

export namespace AutoscalingV1 {
  type CrossVersionObjectReference = {
    apiVersion?: string | undefined;
    kind: string;
    name: string;
  };
  type HorizontalPodAutoscaler = {
    readonly [objectType]?: HorizontalPodAutoscaler;
    apiVersion?: Known<'autoscaling/v1'> | undefined;
    kind?: Known<'HorizontalPodAutoscaler'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AutoscalingV1.HorizontalPodAutoscalerSpec;
    status?: AutoscalingV1.HorizontalPodAutoscalerStatus | undefined;
  };
  type HorizontalPodAutoscalerList = {
    readonly [objectType]?: HorizontalPodAutoscalerList;
    apiVersion?: Known<'autoscaling/v1'> | undefined;
    items: AutoscalingV1.HorizontalPodAutoscaler[];
    kind?: Known<'HorizontalPodAutoscalerList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type HorizontalPodAutoscalerSpec = {
    maxReplicas: number;
    minReplicas?: number | undefined;
    scaleTargetRef: AutoscalingV1.CrossVersionObjectReference;
    targetCPUUtilizationPercentage?: number | undefined;
  };
  type HorizontalPodAutoscalerStatus = {
    currentCPUUtilizationPercentage?: number | undefined;
    currentReplicas: number;
    desiredReplicas: number;
    lastScaleTime?: string | undefined;
    observedGeneration?: number | undefined;
  };
  type Scale = {
    readonly [objectType]?: Scale;
    apiVersion?: Known<'autoscaling/v1'> | undefined;
    kind?: Known<'Scale'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: AutoscalingV1.ScaleSpec | undefined;
    status?: AutoscalingV1.ScaleStatus | undefined;
  };
  type ScaleSpec = {
    replicas?: number | undefined;
  };
  type ScaleStatus = {
    replicas: number;
    selector?: string | undefined;
  };
}

export namespace AutoscalingV2 {
  type ContainerResourceMetricSource = {
    container: string;
    name: string;
    target: AutoscalingV2.MetricTarget;
  };
  type ContainerResourceMetricStatus = {
    container: string;
    current: AutoscalingV2.MetricValueStatus;
    name: string;
  };
  type CrossVersionObjectReference = {
    apiVersion?: string | undefined;
    kind: string;
    name: string;
  };
  type ExternalMetricSource = {
    metric: AutoscalingV2.MetricIdentifier;
    target: AutoscalingV2.MetricTarget;
  };
  type ExternalMetricStatus = {
    current: AutoscalingV2.MetricValueStatus;
    metric: AutoscalingV2.MetricIdentifier;
  };
  type HPAScalingPolicy = {
    periodSeconds: number;
    type: string;
    value: number;
  };
  type HPAScalingRules = {
    policies?: AutoscalingV2.HPAScalingPolicy[] | undefined;
    selectPolicy?: string | undefined;
    stabilizationWindowSeconds?: number | undefined;
    tolerance?: string | undefined;
  };
  type HorizontalPodAutoscaler = {
    readonly [objectType]?: HorizontalPodAutoscaler;
    apiVersion?: Known<'autoscaling/v2'> | undefined;
    kind?: Known<'HorizontalPodAutoscaler'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: AutoscalingV2.HorizontalPodAutoscalerSpec;
    status?: AutoscalingV2.HorizontalPodAutoscalerStatus | undefined;
  };
  type HorizontalPodAutoscalerBehavior = {
    scaleDown?: AutoscalingV2.HPAScalingRules | undefined;
    scaleUp?: AutoscalingV2.HPAScalingRules | undefined;
  };
  type HorizontalPodAutoscalerCondition = {
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    observedGeneration?: number | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type HorizontalPodAutoscalerList = {
    readonly [objectType]?: HorizontalPodAutoscalerList;
    apiVersion?: Known<'autoscaling/v2'> | undefined;
    items: AutoscalingV2.HorizontalPodAutoscaler[];
    kind?: Known<'HorizontalPodAutoscalerList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type HorizontalPodAutoscalerSpec = {
    behavior?: AutoscalingV2.HorizontalPodAutoscalerBehavior | undefined;
    maxReplicas: number;
    metrics?: AutoscalingV2.MetricSpec[] | undefined;
    minReplicas?: number | undefined;
    scaleTargetRef: AutoscalingV2.CrossVersionObjectReference;
  };
  type HorizontalPodAutoscalerStatus = {
    conditions?: AutoscalingV2.HorizontalPodAutoscalerCondition[] | undefined;
    currentMetrics?: AutoscalingV2.MetricStatus[] | undefined;
    currentReplicas?: number | undefined;
    desiredReplicas: number;
    lastScaleTime?: string | undefined;
    observedGeneration?: number | undefined;
  };
  type MetricIdentifier = {
    name: string;
    selector?: MetaV1.LabelSelector | undefined;
  };
  type MetricSpec = {
    containerResource?: AutoscalingV2.ContainerResourceMetricSource | undefined;
    external?: AutoscalingV2.ExternalMetricSource | undefined;
    object?: AutoscalingV2.ObjectMetricSource | undefined;
    pods?: AutoscalingV2.PodsMetricSource | undefined;
    resource?: AutoscalingV2.ResourceMetricSource | undefined;
    type: string;
  };
  type MetricStatus = {
    containerResource?: AutoscalingV2.ContainerResourceMetricStatus | undefined;
    external?: AutoscalingV2.ExternalMetricStatus | undefined;
    object?: AutoscalingV2.ObjectMetricStatus | undefined;
    pods?: AutoscalingV2.PodsMetricStatus | undefined;
    resource?: AutoscalingV2.ResourceMetricStatus | undefined;
    type: string;
  };
  type MetricTarget = {
    averageUtilization?: number | undefined;
    averageValue?: string | undefined;
    type: string;
    value?: string | undefined;
  };
  type MetricValueStatus = {
    averageUtilization?: number | undefined;
    averageValue?: string | undefined;
    value?: string | undefined;
  };
  type ObjectMetricSource = {
    describedObject: AutoscalingV2.CrossVersionObjectReference;
    metric: AutoscalingV2.MetricIdentifier;
    target: AutoscalingV2.MetricTarget;
  };
  type ObjectMetricStatus = {
    current: AutoscalingV2.MetricValueStatus;
    describedObject: AutoscalingV2.CrossVersionObjectReference;
    metric: AutoscalingV2.MetricIdentifier;
  };
  type PodsMetricSource = {
    metric: AutoscalingV2.MetricIdentifier;
    target: AutoscalingV2.MetricTarget;
  };
  type PodsMetricStatus = {
    current: AutoscalingV2.MetricValueStatus;
    metric: AutoscalingV2.MetricIdentifier;
  };
  type ResourceMetricSource = {
    name: string;
    target: AutoscalingV2.MetricTarget;
  };
  type ResourceMetricStatus = {
    current: AutoscalingV2.MetricValueStatus;
    name: string;
  };
}

export namespace BatchV1 {
  type CronJob = {
    readonly [objectType]?: CronJob;
    apiVersion?: Known<'batch/v1'> | undefined;
    kind?: Known<'CronJob'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: BatchV1.CronJobSpec;
    status?: BatchV1.CronJobStatus | undefined;
  };
  type CronJobList = {
    readonly [objectType]?: CronJobList;
    apiVersion?: Known<'batch/v1'> | undefined;
    items: BatchV1.CronJob[];
    kind?: Known<'CronJobList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type CronJobSpec = {
    concurrencyPolicy?: Known<'Allow' | 'Forbid' | 'Replace'> | undefined;
    failedJobsHistoryLimit?: number | undefined;
    jobTemplate: BatchV1.JobTemplateSpec;
    schedule: string;
    startingDeadlineSeconds?: number | undefined;
    successfulJobsHistoryLimit?: number | undefined;
    suspend?: boolean | undefined;
    timeZone?: string | undefined;
  };
  type CronJobStatus = {
    active?: CoreV1.ObjectReference[] | undefined;
    lastScheduleTime?: string | undefined;
    lastSuccessfulTime?: string | undefined;
  };
  type Job = {
    readonly [objectType]?: Job;
    apiVersion?: Known<'batch/v1'> | undefined;
    kind?: Known<'Job'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: BatchV1.JobSpec;
    status?: BatchV1.JobStatus | undefined;
  };
  type JobCondition = {
    lastProbeTime?: string | undefined;
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type JobList = {
    readonly [objectType]?: JobList;
    apiVersion?: Known<'batch/v1'> | undefined;
    items: BatchV1.Job[];
    kind?: Known<'JobList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type JobSchedulingConfiguration = {
    disruptionMode?: JsonObject | undefined;
    resourceClaims?: JsonObject[] | undefined;
    schedulingConstraints?: JsonObject | undefined;
    schedulingPolicy?: JsonObject | undefined;
  };
  type JobSpec = {
    activeDeadlineSeconds?: number | undefined;
    backoffLimit?: number | undefined;
    backoffLimitPerIndex?: number | undefined;
    completionMode?: Known<'Indexed' | 'NonIndexed'> | undefined;
    completions?: number | undefined;
    managedBy?: string | undefined;
    manualSelector?: boolean | undefined;
    maxFailedIndexes?: number | undefined;
    parallelism?: number | undefined;
    podFailurePolicy?: BatchV1.PodFailurePolicy | undefined;
    podReplacementPolicy?: Known<'Failed' | 'TerminatingOrFailed'> | undefined;
    scheduling?: BatchV1.JobSchedulingConfiguration | undefined;
    selector?: MetaV1.LabelSelector | undefined;
    successPolicy?: BatchV1.SuccessPolicy | undefined;
    suspend?: boolean | undefined;
    template: CoreV1.PodTemplateSpec;
    ttlSecondsAfterFinished?: number | undefined;
  };
  type JobStatus = {
    active?: number | undefined;
    completedIndexes?: string | undefined;
    completionTime?: string | undefined;
    conditions?: BatchV1.JobCondition[] | undefined;
    failed?: number | undefined;
    failedIndexes?: string | undefined;
    ready?: number | undefined;
    startTime?: string | undefined;
    succeeded?: number | undefined;
    terminating?: number | undefined;
    uncountedTerminatedPods?: BatchV1.UncountedTerminatedPods | undefined;
  };
  type JobTemplateSpec = {
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: BatchV1.JobSpec | undefined;
  };
  type PodFailurePolicy = {
    rules: BatchV1.PodFailurePolicyRule[];
  };
  type PodFailurePolicyOnExitCodesRequirement = {
    containerName?: string | undefined;
    operator: Known<'In' | 'NotIn'>;
    values: number[];
  };
  type PodFailurePolicyOnPodConditionsPattern = {
    status?: string | undefined;
    type: string;
  };
  type PodFailurePolicyRule = {
    action: Known<'Count' | 'FailIndex' | 'FailJob' | 'Ignore'>;
    onExitCodes?: BatchV1.PodFailurePolicyOnExitCodesRequirement | undefined;
    onPodConditions?: BatchV1.PodFailurePolicyOnPodConditionsPattern[] | undefined;
  };
  type SuccessPolicy = {
    rules: BatchV1.SuccessPolicyRule[];
  };
  type SuccessPolicyRule = {
    succeededCount?: number | undefined;
    succeededIndexes?: string | undefined;
  };
  type UncountedTerminatedPods = {
    failed?: string[] | undefined;
    succeeded?: string[] | undefined;
  };
}

export namespace CertificatesV1 {
  type CertificateSigningRequest = {
    readonly [objectType]?: CertificateSigningRequest;
    apiVersion?: Known<'certificates.k8s.io/v1'> | undefined;
    kind?: Known<'CertificateSigningRequest'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: CertificatesV1.CertificateSigningRequestSpec;
    status?: CertificatesV1.CertificateSigningRequestStatus | undefined;
  };
  type CertificateSigningRequestCondition = {
    lastTransitionTime?: string | undefined;
    lastUpdateTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type CertificateSigningRequestList = {
    readonly [objectType]?: CertificateSigningRequestList;
    apiVersion?: Known<'certificates.k8s.io/v1'> | undefined;
    items: CertificatesV1.CertificateSigningRequest[];
    kind?: Known<'CertificateSigningRequestList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type CertificateSigningRequestSpec = {
    expirationSeconds?: number | undefined;
    extra?: Record<string, string[]> | undefined;
    groups?: string[] | undefined;
    request: string;
    signerName: string;
    uid?: string | undefined;
    usages?: Known<'any' | 'cert sign' | 'client auth' | 'code signing' | 'content commitment' | 'crl sign' | 'data encipherment' | 'decipher only' | 'digital signature' | 'email protection' | 'encipher only' | 'ipsec end system' | 'ipsec tunnel' | 'ipsec user' | 'key agreement' | 'key encipherment' | 'microsoft sgc' | 'netscape sgc' | 'ocsp signing' | 's/mime' | 'server auth' | 'signing' | 'timestamping'>[] | undefined;
    username?: string | undefined;
  };
  type CertificateSigningRequestStatus = {
    certificate?: string | undefined;
    conditions?: CertificatesV1.CertificateSigningRequestCondition[] | undefined;
  };
  type ClusterTrustBundle = {
    readonly [objectType]?: ClusterTrustBundle;
    apiVersion?: Known<'certificates.k8s.io/v1'> | undefined;
    kind?: Known<'ClusterTrustBundle'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: CertificatesV1.ClusterTrustBundleSpec;
  };
  type ClusterTrustBundleList = {
    readonly [objectType]?: ClusterTrustBundleList;
    apiVersion?: Known<'certificates.k8s.io/v1'> | undefined;
    items: CertificatesV1.ClusterTrustBundle[];
    kind?: Known<'ClusterTrustBundleList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ClusterTrustBundleSpec = {
    signerName?: string | undefined;
    trustBundle: string;
  };
  type PodCertificateRequest = {
    readonly [objectType]?: PodCertificateRequest;
    apiVersion?: Known<'certificates.k8s.io/v1'> | undefined;
    kind?: Known<'PodCertificateRequest'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: CertificatesV1.PodCertificateRequestSpec;
    status?: CertificatesV1.PodCertificateRequestStatus | undefined;
  };
  type PodCertificateRequestList = {
    readonly [objectType]?: PodCertificateRequestList;
    apiVersion?: Known<'certificates.k8s.io/v1'> | undefined;
    items: CertificatesV1.PodCertificateRequest[];
    kind?: Known<'PodCertificateRequestList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type PodCertificateRequestSpec = {
    maxExpirationSeconds?: number | undefined;
    nodeName: string;
    nodeUID: string;
    podName: string;
    podUID: string;
    serviceAccountName: string;
    serviceAccountUID: string;
    signerName: string;
    stubPKCS10Request: string;
    unverifiedUserAnnotations?: Record<string, string> | undefined;
  };
  type PodCertificateRequestStatus = {
    beginRefreshAt?: string | undefined;
    certificateChain?: string | undefined;
    conditions?: MetaV1.Condition[] | undefined;
    notAfter?: string | undefined;
    notBefore?: string | undefined;
  };
}

export namespace CoordinationV1 {
  type Lease = {
    readonly [objectType]?: Lease;
    apiVersion?: Known<'coordination.k8s.io/v1'> | undefined;
    kind?: Known<'Lease'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: CoordinationV1.LeaseSpec | undefined;
  };
  type LeaseList = {
    readonly [objectType]?: LeaseList;
    apiVersion?: Known<'coordination.k8s.io/v1'> | undefined;
    items: CoordinationV1.Lease[];
    kind?: Known<'LeaseList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type LeaseSpec = {
    acquireTime?: string | undefined;
    holderIdentity?: string | undefined;
    leaseDurationSeconds?: number | undefined;
    leaseTransitions?: number | undefined;
    preferredHolder?: string | undefined;
    renewTime?: string | undefined;
    strategy?: string | undefined;
  };
}

export namespace CoreV1 {
  type AWSElasticBlockStoreVolumeSource = {
    fsType?: string | undefined;
    partition?: number | undefined;
    readOnly?: boolean | undefined;
    volumeID: string;
  };
  type Affinity = {
    nodeAffinity?: CoreV1.NodeAffinity | undefined;
    podAffinity?: CoreV1.PodAffinity | undefined;
    podAntiAffinity?: CoreV1.PodAntiAffinity | undefined;
  };
  type AppArmorProfile = {
    localhostProfile?: string | undefined;
    type: Known<'Localhost' | 'RuntimeDefault' | 'Unconfined'>;
  };
  type AttachedVolume = {
    devicePath: string;
    name: string;
  };
  type AzureDiskVolumeSource = {
    cachingMode?: Known<'None' | 'ReadOnly' | 'ReadWrite'> | undefined;
    diskName: string;
    diskURI: string;
    fsType?: string | undefined;
    kind?: Known<'Dedicated' | 'Managed' | 'Shared'> | undefined;
    readOnly?: boolean | undefined;
  };
  type AzureFilePersistentVolumeSource = {
    readOnly?: boolean | undefined;
    secretName: string;
    secretNamespace?: string | undefined;
    shareName: string;
  };
  type AzureFileVolumeSource = {
    readOnly?: boolean | undefined;
    secretName: string;
    shareName: string;
  };
  type Binding = {
    readonly [objectType]?: Binding;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'Binding'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    target: CoreV1.ObjectReference;
  };
  type CSIPersistentVolumeSource = {
    controllerExpandSecretRef?: CoreV1.SecretReference | undefined;
    controllerPublishSecretRef?: CoreV1.SecretReference | undefined;
    driver: string;
    fsType?: string | undefined;
    nodeExpandSecretRef?: CoreV1.SecretReference | undefined;
    nodePublishSecretRef?: CoreV1.SecretReference | undefined;
    nodeStageSecretRef?: CoreV1.SecretReference | undefined;
    readOnly?: boolean | undefined;
    volumeAttributes?: Record<string, string> | undefined;
    volumeHandle: string;
  };
  type CSIVolumeSource = {
    driver: string;
    fsType?: string | undefined;
    nodePublishSecretRef?: CoreV1.LocalObjectReference | undefined;
    readOnly?: boolean | undefined;
    volumeAttributes?: Record<string, string> | undefined;
  };
  type Capabilities = {
    add?: string[] | undefined;
    drop?: string[] | undefined;
  };
  type CephFSPersistentVolumeSource = {
    monitors: string[];
    path?: string | undefined;
    readOnly?: boolean | undefined;
    secretFile?: string | undefined;
    secretRef?: CoreV1.SecretReference | undefined;
    user?: string | undefined;
  };
  type CephFSVolumeSource = {
    monitors: string[];
    path?: string | undefined;
    readOnly?: boolean | undefined;
    secretFile?: string | undefined;
    secretRef?: CoreV1.LocalObjectReference | undefined;
    user?: string | undefined;
  };
  type CinderPersistentVolumeSource = {
    fsType?: string | undefined;
    readOnly?: boolean | undefined;
    secretRef?: CoreV1.SecretReference | undefined;
    volumeID: string;
  };
  type CinderVolumeSource = {
    fsType?: string | undefined;
    readOnly?: boolean | undefined;
    secretRef?: CoreV1.LocalObjectReference | undefined;
    volumeID: string;
  };
  type ClientIPConfig = {
    timeoutSeconds?: number | undefined;
  };
  type ClusterTrustBundleProjection = {
    labelSelector?: MetaV1.LabelSelector | undefined;
    name?: string | undefined;
    optional?: boolean | undefined;
    path: string;
    signerName?: string | undefined;
    user?: number | undefined;
  };
  type ComponentCondition = {
    error?: string | undefined;
    message?: string | undefined;
    status: string;
    type: string;
  };
  type ComponentStatus = {
    readonly [objectType]?: ComponentStatus;
    apiVersion?: Known<'v1'> | undefined;
    conditions?: CoreV1.ComponentCondition[] | undefined;
    kind?: Known<'ComponentStatus'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
  };
  type ComponentStatusList = {
    readonly [objectType]?: ComponentStatusList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.ComponentStatus[];
    kind?: Known<'ComponentStatusList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ConfigMap = {
    readonly [objectType]?: ConfigMap;
    apiVersion?: Known<'v1'> | undefined;
    binaryData?: Record<string, string> | undefined;
    data?: Record<string, string> | undefined;
    immutable?: boolean | undefined;
    kind?: Known<'ConfigMap'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
  };
  type ConfigMapEnvSource = {
    name?: string | undefined;
    optional?: boolean | undefined;
  };
  type ConfigMapKeySelector = {
    key: string;
    name?: string | undefined;
    optional?: boolean | undefined;
  };
  type ConfigMapList = {
    readonly [objectType]?: ConfigMapList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.ConfigMap[];
    kind?: Known<'ConfigMapList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ConfigMapNodeConfigSource = {
    kubeletConfigKey: string;
    name: string;
    namespace: string;
    resourceVersion?: string | undefined;
    uid?: string | undefined;
  };
  type ConfigMapProjection = {
    items?: CoreV1.KeyToPath[] | undefined;
    name?: string | undefined;
    optional?: boolean | undefined;
  };
  type ConfigMapVolumeSource = {
    defaultMode?: number | undefined;
    defaultUser?: number | undefined;
    items?: CoreV1.KeyToPath[] | undefined;
    name?: string | undefined;
    optional?: boolean | undefined;
  };
  type Container = {
    args?: string[] | undefined;
    command?: string[] | undefined;
    env?: CoreV1.EnvVar[] | undefined;
    envFrom?: CoreV1.EnvFromSource[] | undefined;
    image?: string | undefined;
    imagePullPolicy?: Known<'Always' | 'IfNotPresent' | 'Never'> | undefined;
    lifecycle?: CoreV1.Lifecycle | undefined;
    livenessProbe?: CoreV1.Probe | undefined;
    name: string;
    ports?: CoreV1.ContainerPort[] | undefined;
    readinessProbe?: CoreV1.Probe | undefined;
    resizePolicy?: CoreV1.ContainerResizePolicy[] | undefined;
    resources?: CoreV1.ResourceRequirements | undefined;
    restartPolicy?: string | undefined;
    restartPolicyRules?: CoreV1.ContainerRestartRule[] | undefined;
    securityContext?: CoreV1.SecurityContext | undefined;
    startupProbe?: CoreV1.Probe | undefined;
    stdin?: boolean | undefined;
    stdinOnce?: boolean | undefined;
    terminationMessagePath?: string | undefined;
    terminationMessagePolicy?: Known<'FallbackToLogsOnError' | 'File'> | undefined;
    tty?: boolean | undefined;
    volumeDevices?: CoreV1.VolumeDevice[] | undefined;
    volumeMounts?: CoreV1.VolumeMount[] | undefined;
    workingDir?: string | undefined;
  };
  type ContainerExtendedResourceRequest = {
    containerName: string;
    requestName: string;
    resourceName: string;
  };
  type ContainerImage = {
    names?: string[] | undefined;
    sizeBytes?: number | undefined;
  };
  type ContainerPort = {
    containerPort: number;
    hostIP?: string | undefined;
    hostPort?: number | undefined;
    name?: string | undefined;
    protocol?: Known<'SCTP' | 'TCP' | 'UDP'> | undefined;
  };
  type ContainerResizePolicy = {
    resourceName: string;
    restartPolicy: string;
  };
  type ContainerRestartRule = {
    action: string;
    exitCodes?: CoreV1.ContainerRestartRuleOnExitCodes | undefined;
  };
  type ContainerRestartRuleOnExitCodes = {
    operator: string;
    values?: number[] | undefined;
  };
  type ContainerState = {
    running?: CoreV1.ContainerStateRunning | undefined;
    terminated?: CoreV1.ContainerStateTerminated | undefined;
    waiting?: CoreV1.ContainerStateWaiting | undefined;
  };
  type ContainerStateRunning = {
    startedAt?: string | undefined;
  };
  type ContainerStateTerminated = {
    containerID?: string | undefined;
    exitCode: number;
    finishedAt?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    signal?: number | undefined;
    startedAt?: string | undefined;
  };
  type ContainerStateWaiting = {
    message?: string | undefined;
    reason?: string | undefined;
  };
  type ContainerStatus = {
    allocatedResources?: Record<string, string> | undefined;
    allocatedResourcesStatus?: CoreV1.ResourceStatus[] | undefined;
    containerID?: string | undefined;
    image: string;
    imageID: string;
    lastState?: CoreV1.ContainerState | undefined;
    name: string;
    ready: boolean;
    resources?: CoreV1.ResourceRequirements | undefined;
    restartCount: number;
    started?: boolean | undefined;
    state?: CoreV1.ContainerState | undefined;
    stopSignal?: Known<'SIGABRT' | 'SIGALRM' | 'SIGBUS' | 'SIGCHLD' | 'SIGCLD' | 'SIGCONT' | 'SIGFPE' | 'SIGHUP' | 'SIGILL' | 'SIGINT' | 'SIGIO' | 'SIGIOT' | 'SIGKILL' | 'SIGPIPE' | 'SIGPOLL' | 'SIGPROF' | 'SIGPWR' | 'SIGQUIT' | 'SIGRTMAX' | 'SIGRTMAX-1' | 'SIGRTMAX-10' | 'SIGRTMAX-11' | 'SIGRTMAX-12' | 'SIGRTMAX-13' | 'SIGRTMAX-14' | 'SIGRTMAX-2' | 'SIGRTMAX-3' | 'SIGRTMAX-4' | 'SIGRTMAX-5' | 'SIGRTMAX-6' | 'SIGRTMAX-7' | 'SIGRTMAX-8' | 'SIGRTMAX-9' | 'SIGRTMIN' | 'SIGRTMIN+1' | 'SIGRTMIN+10' | 'SIGRTMIN+11' | 'SIGRTMIN+12' | 'SIGRTMIN+13' | 'SIGRTMIN+14' | 'SIGRTMIN+15' | 'SIGRTMIN+2' | 'SIGRTMIN+3' | 'SIGRTMIN+4' | 'SIGRTMIN+5' | 'SIGRTMIN+6' | 'SIGRTMIN+7' | 'SIGRTMIN+8' | 'SIGRTMIN+9' | 'SIGSEGV' | 'SIGSTKFLT' | 'SIGSTOP' | 'SIGSYS' | 'SIGTERM' | 'SIGTRAP' | 'SIGTSTP' | 'SIGTTIN' | 'SIGTTOU' | 'SIGURG' | 'SIGUSR1' | 'SIGUSR2' | 'SIGVTALRM' | 'SIGWINCH' | 'SIGXCPU' | 'SIGXFSZ'> | undefined;
    user?: CoreV1.ContainerUser | undefined;
    volumeMounts?: CoreV1.VolumeMountStatus[] | undefined;
  };
  type ContainerUser = {
    linux?: CoreV1.LinuxContainerUser | undefined;
  };
  type DaemonEndpoint = {
    Port: number;
  };
  type DownwardAPIProjection = {
    items?: CoreV1.DownwardAPIVolumeFile[] | undefined;
  };
  type DownwardAPIVolumeFile = {
    fieldRef?: CoreV1.ObjectFieldSelector | undefined;
    mode?: number | undefined;
    path: string;
    resourceFieldRef?: CoreV1.ResourceFieldSelector | undefined;
    user?: number | undefined;
  };
  type DownwardAPIVolumeSource = {
    defaultMode?: number | undefined;
    defaultUser?: number | undefined;
    items?: CoreV1.DownwardAPIVolumeFile[] | undefined;
  };
  type EmptyDirVolumeSource = {
    medium?: string | undefined;
    mode?: number | undefined;
    sizeLimit?: string | undefined;
  };
  type EndpointAddress = {
    hostname?: string | undefined;
    ip: string;
    nodeName?: string | undefined;
    targetRef?: CoreV1.ObjectReference | undefined;
  };
  type EndpointPort = {
    appProtocol?: string | undefined;
    name?: string | undefined;
    port: number;
    protocol?: Known<'SCTP' | 'TCP' | 'UDP'> | undefined;
  };
  type EndpointSubset = {
    addresses?: CoreV1.EndpointAddress[] | undefined;
    notReadyAddresses?: CoreV1.EndpointAddress[] | undefined;
    ports?: CoreV1.EndpointPort[] | undefined;
  };
  type Endpoints = {
    readonly [objectType]?: Endpoints;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'Endpoints'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    subsets?: CoreV1.EndpointSubset[] | undefined;
  };
  type EndpointsList = {
    readonly [objectType]?: EndpointsList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.Endpoints[];
    kind?: Known<'EndpointsList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type EnvFromSource = {
    configMapRef?: CoreV1.ConfigMapEnvSource | undefined;
    prefix?: string | undefined;
    secretRef?: CoreV1.SecretEnvSource | undefined;
  };
  type EnvVar = {
    name: string;
    value?: string | undefined;
    valueFrom?: CoreV1.EnvVarSource | undefined;
  };
  type EnvVarSource = {
    configMapKeyRef?: CoreV1.ConfigMapKeySelector | undefined;
    fieldRef?: CoreV1.ObjectFieldSelector | undefined;
    fileKeyRef?: CoreV1.FileKeySelector | undefined;
    resourceFieldRef?: CoreV1.ResourceFieldSelector | undefined;
    secretKeyRef?: CoreV1.SecretKeySelector | undefined;
  };
  type EphemeralContainer = {
    args?: string[] | undefined;
    command?: string[] | undefined;
    env?: CoreV1.EnvVar[] | undefined;
    envFrom?: CoreV1.EnvFromSource[] | undefined;
    image?: string | undefined;
    imagePullPolicy?: Known<'Always' | 'IfNotPresent' | 'Never'> | undefined;
    lifecycle?: CoreV1.Lifecycle | undefined;
    livenessProbe?: CoreV1.Probe | undefined;
    name: string;
    ports?: CoreV1.ContainerPort[] | undefined;
    readinessProbe?: CoreV1.Probe | undefined;
    resizePolicy?: CoreV1.ContainerResizePolicy[] | undefined;
    resources?: CoreV1.ResourceRequirements | undefined;
    restartPolicy?: string | undefined;
    restartPolicyRules?: CoreV1.ContainerRestartRule[] | undefined;
    securityContext?: CoreV1.SecurityContext | undefined;
    startupProbe?: CoreV1.Probe | undefined;
    stdin?: boolean | undefined;
    stdinOnce?: boolean | undefined;
    targetContainerName?: string | undefined;
    terminationMessagePath?: string | undefined;
    terminationMessagePolicy?: Known<'FallbackToLogsOnError' | 'File'> | undefined;
    tty?: boolean | undefined;
    volumeDevices?: CoreV1.VolumeDevice[] | undefined;
    volumeMounts?: CoreV1.VolumeMount[] | undefined;
    workingDir?: string | undefined;
  };
  type EphemeralVolumeSource = {
    volumeClaimTemplate?: CoreV1.PersistentVolumeClaimTemplate | undefined;
  };
  type Event = {
    readonly [objectType]?: Event;
    action?: string | undefined;
    apiVersion?: Known<'v1'> | undefined;
    count?: number | undefined;
    eventTime?: string | undefined;
    firstTimestamp?: string | undefined;
    involvedObject: CoreV1.ObjectReference;
    kind?: Known<'Event'> | undefined;
    lastTimestamp?: string | undefined;
    message?: string | undefined;
    metadata: MetaV1.ObjectMeta;
    reason?: string | undefined;
    related?: CoreV1.ObjectReference | undefined;
    reportingComponent?: string | undefined;
    reportingInstance?: string | undefined;
    series?: CoreV1.EventSeries | undefined;
    source?: CoreV1.EventSource | undefined;
    type?: string | undefined;
  };
  type EventList = {
    readonly [objectType]?: EventList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.Event[];
    kind?: Known<'EventList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type EventSeries = {
    count?: number | undefined;
    lastObservedTime?: string | undefined;
  };
  type EventSource = {
    component?: string | undefined;
    host?: string | undefined;
  };
  type EvictionResponder = {
    name: string;
    priority: number;
  };
  type ExecAction = {
    command?: string[] | undefined;
  };
  type FCVolumeSource = {
    fsType?: string | undefined;
    lun?: number | undefined;
    readOnly?: boolean | undefined;
    targetWWNs?: string[] | undefined;
    wwids?: string[] | undefined;
  };
  type FileKeySelector = {
    key: string;
    optional?: boolean | undefined;
    path: string;
    volumeName: string;
  };
  type FlexPersistentVolumeSource = {
    driver: string;
    fsType?: string | undefined;
    options?: Record<string, string> | undefined;
    readOnly?: boolean | undefined;
    secretRef?: CoreV1.SecretReference | undefined;
  };
  type FlexVolumeSource = {
    driver: string;
    fsType?: string | undefined;
    options?: Record<string, string> | undefined;
    readOnly?: boolean | undefined;
    secretRef?: CoreV1.LocalObjectReference | undefined;
  };
  type FlockerVolumeSource = {
    datasetName?: string | undefined;
    datasetUUID?: string | undefined;
  };
  type GCEPersistentDiskVolumeSource = {
    fsType?: string | undefined;
    partition?: number | undefined;
    pdName: string;
    readOnly?: boolean | undefined;
  };
  type GRPCAction = {
    mode?: Known<'Plaintext' | 'TLS'> | undefined;
    port: number;
    service?: string | undefined;
  };
  type GitRepoVolumeSource = {
    directory?: string | undefined;
    repository: string;
    revision?: string | undefined;
  };
  type GlusterfsPersistentVolumeSource = {
    endpoints: string;
    endpointsNamespace?: string | undefined;
    path: string;
    readOnly?: boolean | undefined;
  };
  type GlusterfsVolumeSource = {
    endpoints: string;
    path: string;
    readOnly?: boolean | undefined;
  };
  type HTTPGetAction = {
    host?: string | undefined;
    httpHeaders?: CoreV1.HTTPHeader[] | undefined;
    path?: string | undefined;
    port: (number | string);
    protocol?: Known<'HTTP1' | 'HTTP2'> | undefined;
    scheme?: Known<'HTTP' | 'HTTPS'> | undefined;
  };
  type HTTPHeader = {
    name: string;
    value: string;
  };
  type HostAlias = {
    hostnames?: string[] | undefined;
    ip: string;
  };
  type HostIP = {
    ip: string;
  };
  type HostPathVolumeSource = {
    path: string;
    type?: Known<'' | 'BlockDevice' | 'CharDevice' | 'Directory' | 'DirectoryOrCreate' | 'File' | 'FileOrCreate' | 'Socket'> | undefined;
  };
  type ISCSIPersistentVolumeSource = {
    chapAuthDiscovery?: boolean | undefined;
    chapAuthSession?: boolean | undefined;
    fsType?: string | undefined;
    initiatorName?: string | undefined;
    iqn: string;
    iscsiInterface?: string | undefined;
    lun: number;
    portals?: string[] | undefined;
    readOnly?: boolean | undefined;
    secretRef?: CoreV1.SecretReference | undefined;
    targetPortal: string;
  };
  type ISCSIVolumeSource = {
    chapAuthDiscovery?: boolean | undefined;
    chapAuthSession?: boolean | undefined;
    fsType?: string | undefined;
    initiatorName?: string | undefined;
    iqn: string;
    iscsiInterface?: string | undefined;
    lun: number;
    portals?: string[] | undefined;
    readOnly?: boolean | undefined;
    secretRef?: CoreV1.LocalObjectReference | undefined;
    targetPortal: string;
  };
  type ImageVolumeSource = {
    pullPolicy?: Known<'Always' | 'IfNotPresent' | 'Never'> | undefined;
    reference?: string | undefined;
  };
  type ImageVolumeStatus = {
    imageRef: string;
  };
  type KeyToPath = {
    key: string;
    mode?: number | undefined;
    path: string;
    user?: number | undefined;
  };
  type Lifecycle = {
    postStart?: CoreV1.LifecycleHandler | undefined;
    preStop?: CoreV1.LifecycleHandler | undefined;
    stopSignal?: Known<'SIGABRT' | 'SIGALRM' | 'SIGBUS' | 'SIGCHLD' | 'SIGCLD' | 'SIGCONT' | 'SIGFPE' | 'SIGHUP' | 'SIGILL' | 'SIGINT' | 'SIGIO' | 'SIGIOT' | 'SIGKILL' | 'SIGPIPE' | 'SIGPOLL' | 'SIGPROF' | 'SIGPWR' | 'SIGQUIT' | 'SIGRTMAX' | 'SIGRTMAX-1' | 'SIGRTMAX-10' | 'SIGRTMAX-11' | 'SIGRTMAX-12' | 'SIGRTMAX-13' | 'SIGRTMAX-14' | 'SIGRTMAX-2' | 'SIGRTMAX-3' | 'SIGRTMAX-4' | 'SIGRTMAX-5' | 'SIGRTMAX-6' | 'SIGRTMAX-7' | 'SIGRTMAX-8' | 'SIGRTMAX-9' | 'SIGRTMIN' | 'SIGRTMIN+1' | 'SIGRTMIN+10' | 'SIGRTMIN+11' | 'SIGRTMIN+12' | 'SIGRTMIN+13' | 'SIGRTMIN+14' | 'SIGRTMIN+15' | 'SIGRTMIN+2' | 'SIGRTMIN+3' | 'SIGRTMIN+4' | 'SIGRTMIN+5' | 'SIGRTMIN+6' | 'SIGRTMIN+7' | 'SIGRTMIN+8' | 'SIGRTMIN+9' | 'SIGSEGV' | 'SIGSTKFLT' | 'SIGSTOP' | 'SIGSYS' | 'SIGTERM' | 'SIGTRAP' | 'SIGTSTP' | 'SIGTTIN' | 'SIGTTOU' | 'SIGURG' | 'SIGUSR1' | 'SIGUSR2' | 'SIGVTALRM' | 'SIGWINCH' | 'SIGXCPU' | 'SIGXFSZ'> | undefined;
  };
  type LifecycleHandler = {
    exec?: CoreV1.ExecAction | undefined;
    httpGet?: CoreV1.HTTPGetAction | undefined;
    sleep?: CoreV1.SleepAction | undefined;
    tcpSocket?: CoreV1.TCPSocketAction | undefined;
  };
  type LimitRange = {
    readonly [objectType]?: LimitRange;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'LimitRange'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: CoreV1.LimitRangeSpec;
  };
  type LimitRangeItem = {
    default?: Record<string, string> | undefined;
    defaultRequest?: Record<string, string> | undefined;
    max?: Record<string, string> | undefined;
    maxLimitRequestRatio?: Record<string, string> | undefined;
    min?: Record<string, string> | undefined;
    type: string;
  };
  type LimitRangeList = {
    readonly [objectType]?: LimitRangeList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.LimitRange[];
    kind?: Known<'LimitRangeList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type LimitRangeSpec = {
    limits: CoreV1.LimitRangeItem[];
  };
  type LinuxContainerUser = {
    gid: number;
    supplementalGroups?: number[] | undefined;
    uid: number;
  };
  type LoadBalancerIngress = {
    hostname?: string | undefined;
    ip?: string | undefined;
    ipMode?: string | undefined;
    ports?: CoreV1.PortStatus[] | undefined;
  };
  type LoadBalancerStatus = {
    ingress?: CoreV1.LoadBalancerIngress[] | undefined;
  };
  type LocalObjectReference = {
    name?: string | undefined;
  };
  type LocalVolumeSource = {
    fsType?: string | undefined;
    path: string;
  };
  type ModifyVolumeStatus = {
    status: Known<'InProgress' | 'Infeasible' | 'Pending'>;
    targetVolumeAttributesClassName?: string | undefined;
  };
  type NFSVolumeSource = {
    path: string;
    readOnly?: boolean | undefined;
    server: string;
  };
  type Namespace = {
    readonly [objectType]?: Namespace;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'Namespace'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: CoreV1.NamespaceSpec | undefined;
    status?: CoreV1.NamespaceStatus | undefined;
  };
  type NamespaceCondition = {
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type NamespaceList = {
    readonly [objectType]?: NamespaceList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.Namespace[];
    kind?: Known<'NamespaceList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type NamespaceSpec = {
    finalizers?: string[] | undefined;
  };
  type NamespaceStatus = {
    conditions?: CoreV1.NamespaceCondition[] | undefined;
    phase?: Known<'Active' | 'Terminating'> | undefined;
  };
  type Node = {
    readonly [objectType]?: Node;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'Node'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: CoreV1.NodeSpec | undefined;
    status?: CoreV1.NodeStatus | undefined;
  };
  type NodeAddress = {
    address: string;
    type: string;
  };
  type NodeAffinity = {
    preferredDuringSchedulingIgnoredDuringExecution?: CoreV1.PreferredSchedulingTerm[] | undefined;
    requiredDuringSchedulingIgnoredDuringExecution?: CoreV1.NodeSelector | undefined;
  };
  type NodeAllocatableMappedResources = {
    name: string;
    quantity: string;
  };
  type NodeAllocatableOverheadResources = {
    name: string;
    perContainer?: string | undefined;
    perPod?: string | undefined;
  };
  type NodeAllocatableResourceClaimStatus = {
    containers?: string[] | undefined;
    mapping?: CoreV1.NodeAllocatableMappedResources[] | undefined;
    overhead?: CoreV1.NodeAllocatableOverheadResources[] | undefined;
    resourceClaimName: string;
    resources: Record<string, string>;
  };
  type NodeCondition = {
    lastHeartbeatTime?: string | undefined;
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type NodeConfigSource = {
    configMap?: CoreV1.ConfigMapNodeConfigSource | undefined;
  };
  type NodeConfigStatus = {
    active?: CoreV1.NodeConfigSource | undefined;
    assigned?: CoreV1.NodeConfigSource | undefined;
    error?: string | undefined;
    lastKnownGood?: CoreV1.NodeConfigSource | undefined;
  };
  type NodeDaemonEndpoints = {
    kubeletEndpoint?: CoreV1.DaemonEndpoint | undefined;
  };
  type NodeFeatures = {
    supplementalGroupsPolicy?: boolean | undefined;
  };
  type NodeList = {
    readonly [objectType]?: NodeList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.Node[];
    kind?: Known<'NodeList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type NodePodPreemptionPolicy = {
    disableResizePreemption?: string[] | undefined;
  };
  type NodeRuntimeHandler = {
    features?: CoreV1.NodeRuntimeHandlerFeatures | undefined;
    name?: string | undefined;
  };
  type NodeRuntimeHandlerFeatures = {
    recursiveReadOnlyMounts?: boolean | undefined;
    userNamespaces?: boolean | undefined;
  };
  type NodeSelector = {
    nodeSelectorTerms: CoreV1.NodeSelectorTerm[];
  };
  type NodeSelectorRequirement = {
    key: string;
    operator: Known<'DoesNotExist' | 'Exists' | 'Gt' | 'In' | 'Lt' | 'NotIn'>;
    values?: string[] | undefined;
  };
  type NodeSelectorTerm = {
    matchExpressions?: CoreV1.NodeSelectorRequirement[] | undefined;
    matchFields?: CoreV1.NodeSelectorRequirement[] | undefined;
  };
  type NodeSpec = {
    configSource?: CoreV1.NodeConfigSource | undefined;
    externalID?: string | undefined;
    podCIDR?: string | undefined;
    podCIDRs?: string[] | undefined;
    podPreemptionPolicy?: CoreV1.NodePodPreemptionPolicy | undefined;
    providerID?: string | undefined;
    taints?: CoreV1.Taint[] | undefined;
    unschedulable?: boolean | undefined;
  };
  type NodeStatus = {
    addresses?: CoreV1.NodeAddress[] | undefined;
    allocatable?: Record<string, string> | undefined;
    capacity?: Record<string, string> | undefined;
    conditions?: CoreV1.NodeCondition[] | undefined;
    config?: CoreV1.NodeConfigStatus | undefined;
    daemonEndpoints?: CoreV1.NodeDaemonEndpoints | undefined;
    declaredFeatures?: string[] | undefined;
    features?: CoreV1.NodeFeatures | undefined;
    images?: CoreV1.ContainerImage[] | undefined;
    nodeInfo?: CoreV1.NodeSystemInfo | undefined;
    phase?: Known<'Pending' | 'Running' | 'Terminated'> | undefined;
    runtimeHandlers?: CoreV1.NodeRuntimeHandler[] | undefined;
    volumesAttached?: CoreV1.AttachedVolume[] | undefined;
    volumesInUse?: string[] | undefined;
  };
  type NodeSwapStatus = {
    capacity?: number | undefined;
  };
  type NodeSystemInfo = {
    architecture: string;
    bootID: string;
    containerRuntimeVersion: string;
    kernelVersion: string;
    kubeProxyVersion: string;
    kubeletVersion: string;
    machineID: string;
    operatingSystem: string;
    osImage: string;
    runningInUserNamespace?: boolean | undefined;
    swap?: CoreV1.NodeSwapStatus | undefined;
    systemUUID: string;
  };
  type ObjectFieldSelector = {
    apiVersion?: string | undefined;
    fieldPath: string;
  };
  type ObjectReference = {
    apiVersion?: string | undefined;
    fieldPath?: string | undefined;
    kind?: string | undefined;
    name?: string | undefined;
    namespace?: string | undefined;
    resourceVersion?: string | undefined;
    uid?: string | undefined;
  };
  type PersistentVolume = {
    readonly [objectType]?: PersistentVolume;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'PersistentVolume'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: CoreV1.PersistentVolumeSpec | undefined;
    status?: CoreV1.PersistentVolumeStatus | undefined;
  };
  type PersistentVolumeClaim = {
    readonly [objectType]?: PersistentVolumeClaim;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'PersistentVolumeClaim'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: CoreV1.PersistentVolumeClaimSpec | undefined;
    status?: CoreV1.PersistentVolumeClaimStatus | undefined;
  };
  type PersistentVolumeClaimCondition = {
    lastProbeTime?: string | undefined;
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type PersistentVolumeClaimList = {
    readonly [objectType]?: PersistentVolumeClaimList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.PersistentVolumeClaim[];
    kind?: Known<'PersistentVolumeClaimList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type PersistentVolumeClaimSpec = {
    accessModes?: Known<'ReadOnlyMany' | 'ReadWriteMany' | 'ReadWriteOnce' | 'ReadWriteOncePod'>[] | undefined;
    dataSource?: CoreV1.TypedLocalObjectReference | undefined;
    dataSourceRef?: CoreV1.TypedObjectReference | undefined;
    resources?: CoreV1.VolumeResourceRequirements | undefined;
    selector?: MetaV1.LabelSelector | undefined;
    storageClassName?: string | undefined;
    volumeAttributesClassName?: string | undefined;
    volumeMode?: Known<'Block' | 'Filesystem'> | undefined;
    volumeName?: string | undefined;
  };
  type PersistentVolumeClaimStatus = {
    accessModes?: Known<'ReadOnlyMany' | 'ReadWriteMany' | 'ReadWriteOnce' | 'ReadWriteOncePod'>[] | undefined;
    allocatedResourceStatuses?: Record<string, string> | undefined;
    allocatedResources?: Record<string, string> | undefined;
    capacity?: Record<string, string> | undefined;
    conditions?: CoreV1.PersistentVolumeClaimCondition[] | undefined;
    currentVolumeAttributesClassName?: string | undefined;
    healthStatus?: CoreV1.VolumeHealthStatus | undefined;
    modifyVolumeStatus?: CoreV1.ModifyVolumeStatus | undefined;
    phase?: Known<'Bound' | 'Lost' | 'Pending'> | undefined;
  };
  type PersistentVolumeClaimTemplate = {
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: CoreV1.PersistentVolumeClaimSpec;
  };
  type PersistentVolumeClaimVolumeSource = {
    claimName: string;
    readOnly?: boolean | undefined;
  };
  type PersistentVolumeList = {
    readonly [objectType]?: PersistentVolumeList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.PersistentVolume[];
    kind?: Known<'PersistentVolumeList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type PersistentVolumeSpec = {
    accessModes?: Known<'ReadOnlyMany' | 'ReadWriteMany' | 'ReadWriteOnce' | 'ReadWriteOncePod'>[] | undefined;
    awsElasticBlockStore?: CoreV1.AWSElasticBlockStoreVolumeSource | undefined;
    azureDisk?: CoreV1.AzureDiskVolumeSource | undefined;
    azureFile?: CoreV1.AzureFilePersistentVolumeSource | undefined;
    capacity?: Record<string, string> | undefined;
    cephfs?: CoreV1.CephFSPersistentVolumeSource | undefined;
    cinder?: CoreV1.CinderPersistentVolumeSource | undefined;
    claimRef?: CoreV1.ObjectReference | undefined;
    csi?: CoreV1.CSIPersistentVolumeSource | undefined;
    fc?: CoreV1.FCVolumeSource | undefined;
    flexVolume?: CoreV1.FlexPersistentVolumeSource | undefined;
    flocker?: CoreV1.FlockerVolumeSource | undefined;
    gcePersistentDisk?: CoreV1.GCEPersistentDiskVolumeSource | undefined;
    glusterfs?: CoreV1.GlusterfsPersistentVolumeSource | undefined;
    hostPath?: CoreV1.HostPathVolumeSource | undefined;
    iscsi?: CoreV1.ISCSIPersistentVolumeSource | undefined;
    local?: CoreV1.LocalVolumeSource | undefined;
    mountOptions?: string[] | undefined;
    nfs?: CoreV1.NFSVolumeSource | undefined;
    nodeAffinity?: CoreV1.VolumeNodeAffinity | undefined;
    persistentVolumeReclaimPolicy?: Known<'Delete' | 'Recycle' | 'Retain'> | undefined;
    photonPersistentDisk?: CoreV1.PhotonPersistentDiskVolumeSource | undefined;
    portworxVolume?: CoreV1.PortworxVolumeSource | undefined;
    quobyte?: CoreV1.QuobyteVolumeSource | undefined;
    rbd?: CoreV1.RBDPersistentVolumeSource | undefined;
    scaleIO?: CoreV1.ScaleIOPersistentVolumeSource | undefined;
    storageClassName?: string | undefined;
    storageos?: CoreV1.StorageOSPersistentVolumeSource | undefined;
    volumeAttributesClassName?: string | undefined;
    volumeMode?: Known<'Block' | 'Filesystem'> | undefined;
    vsphereVolume?: CoreV1.VsphereVirtualDiskVolumeSource | undefined;
  };
  type PersistentVolumeStatus = {
    lastPhaseTransitionTime?: string | undefined;
    message?: string | undefined;
    phase?: Known<'Available' | 'Bound' | 'Failed' | 'Pending' | 'Released'> | undefined;
    reason?: string | undefined;
  };
  type PhotonPersistentDiskVolumeSource = {
    fsType?: string | undefined;
    pdID: string;
  };
  type Pod = {
    readonly [objectType]?: Pod;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'Pod'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: CoreV1.PodSpec;
    status?: CoreV1.PodStatus | undefined;
  };
  type PodAffinity = {
    preferredDuringSchedulingIgnoredDuringExecution?: CoreV1.WeightedPodAffinityTerm[] | undefined;
    requiredDuringSchedulingIgnoredDuringExecution?: CoreV1.PodAffinityTerm[] | undefined;
  };
  type PodAffinityTerm = {
    labelSelector?: MetaV1.LabelSelector | undefined;
    matchLabelKeys?: string[] | undefined;
    mismatchLabelKeys?: string[] | undefined;
    namespaceSelector?: MetaV1.LabelSelector | undefined;
    namespaces?: string[] | undefined;
    topologyKey: string;
  };
  type PodAntiAffinity = {
    preferredDuringSchedulingIgnoredDuringExecution?: CoreV1.WeightedPodAffinityTerm[] | undefined;
    requiredDuringSchedulingIgnoredDuringExecution?: CoreV1.PodAffinityTerm[] | undefined;
  };
  type PodCertificateProjection = {
    certificateChainPath?: string | undefined;
    credentialBundlePath?: string | undefined;
    keyPath?: string | undefined;
    keyType: string;
    maxExpirationSeconds?: number | undefined;
    signerName: string;
    user?: number | undefined;
    userAnnotations?: Record<string, string> | undefined;
  };
  type PodCondition = {
    lastProbeTime?: string | undefined;
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    observedGeneration?: number | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type PodDNSConfig = {
    nameservers?: string[] | undefined;
    options?: CoreV1.PodDNSConfigOption[] | undefined;
    searches?: string[] | undefined;
  };
  type PodDNSConfigOption = {
    name?: string | undefined;
    value?: string | undefined;
  };
  type PodExtendedResourceClaimStatus = {
    requestMappings: CoreV1.ContainerExtendedResourceRequest[];
    resourceClaimName: string;
  };
  type PodIP = {
    ip: string;
  };
  type PodList = {
    readonly [objectType]?: PodList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.Pod[];
    kind?: Known<'PodList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type PodOS = {
    name: string;
  };
  type PodReadinessGate = {
    conditionType: string;
  };
  type PodResourceClaim = {
    name: string;
    resourceClaimName?: string | undefined;
    resourceClaimTemplateName?: string | undefined;
  };
  type PodResourceClaimStatus = {
    name: string;
    resourceClaimName?: string | undefined;
  };
  type PodSchedulingGate = {
    name: string;
  };
  type PodSchedulingGroup = {
    podGroupName?: string | undefined;
  };
  type PodSecurityContext = {
    appArmorProfile?: CoreV1.AppArmorProfile | undefined;
    fsGroup?: number | undefined;
    fsGroupChangePolicy?: Known<'Always' | 'OnRootMismatch'> | undefined;
    runAsGroup?: number | undefined;
    runAsNonRoot?: boolean | undefined;
    runAsUser?: number | undefined;
    seLinuxChangePolicy?: string | undefined;
    seLinuxOptions?: CoreV1.SELinuxOptions | undefined;
    seccompProfile?: CoreV1.SeccompProfile | undefined;
    supplementalGroups?: number[] | undefined;
    supplementalGroupsPolicy?: Known<'Merge' | 'Strict'> | undefined;
    sysctls?: CoreV1.Sysctl[] | undefined;
    windowsOptions?: CoreV1.WindowsSecurityContextOptions | undefined;
  };
  type PodSpec = {
    activeDeadlineSeconds?: number | undefined;
    affinity?: CoreV1.Affinity | undefined;
    automountServiceAccountToken?: boolean | undefined;
    containers: CoreV1.Container[];
    dnsConfig?: CoreV1.PodDNSConfig | undefined;
    dnsPolicy?: Known<'ClusterFirst' | 'ClusterFirstWithHostNet' | 'Default' | 'None'> | undefined;
    enableServiceLinks?: boolean | undefined;
    ephemeralContainers?: CoreV1.EphemeralContainer[] | undefined;
    evictionResponders?: CoreV1.EvictionResponder[] | undefined;
    hostAliases?: CoreV1.HostAlias[] | undefined;
    hostIPC?: boolean | undefined;
    hostNetwork?: boolean | undefined;
    hostPID?: boolean | undefined;
    hostUsers?: boolean | undefined;
    hostname?: string | undefined;
    hostnameOverride?: string | undefined;
    imagePullSecrets?: CoreV1.LocalObjectReference[] | undefined;
    initContainers?: CoreV1.Container[] | undefined;
    nodeName?: string | undefined;
    nodeSelector?: Record<string, string> | undefined;
    os?: CoreV1.PodOS | undefined;
    overhead?: Record<string, string> | undefined;
    preemptionPolicy?: Known<'Never' | 'PreemptLowerPriority'> | undefined;
    priority?: number | undefined;
    priorityClassName?: string | undefined;
    readinessGates?: CoreV1.PodReadinessGate[] | undefined;
    resourceClaims?: CoreV1.PodResourceClaim[] | undefined;
    resources?: CoreV1.ResourceRequirements | undefined;
    restartPolicy?: Known<'Always' | 'Never' | 'OnFailure'> | undefined;
    runtimeClassName?: string | undefined;
    schedulerName?: string | undefined;
    schedulingGates?: CoreV1.PodSchedulingGate[] | undefined;
    schedulingGroup?: CoreV1.PodSchedulingGroup | undefined;
    securityContext?: CoreV1.PodSecurityContext | undefined;
    serviceAccount?: string | undefined;
    serviceAccountName?: string | undefined;
    setHostnameAsFQDN?: boolean | undefined;
    shareProcessNamespace?: boolean | undefined;
    subdomain?: string | undefined;
    terminationGracePeriodSeconds?: number | undefined;
    tolerations?: CoreV1.Toleration[] | undefined;
    topologySpreadConstraints?: CoreV1.TopologySpreadConstraint[] | undefined;
    volumes?: CoreV1.Volume[] | undefined;
    workloadRef?: CoreV1.WorkloadReference | undefined;
  };
  type PodStatus = {
    allocatedResources?: Record<string, string> | undefined;
    conditions?: CoreV1.PodCondition[] | undefined;
    containerStatuses?: CoreV1.ContainerStatus[] | undefined;
    ephemeralContainerStatuses?: CoreV1.ContainerStatus[] | undefined;
    extendedResourceClaimStatus?: CoreV1.PodExtendedResourceClaimStatus | undefined;
    hostIP?: string | undefined;
    hostIPs?: CoreV1.HostIP[] | undefined;
    initContainerStatuses?: CoreV1.ContainerStatus[] | undefined;
    message?: string | undefined;
    nodeAllocatableResourceClaimStatuses?: CoreV1.NodeAllocatableResourceClaimStatus[] | undefined;
    nominatedNodeName?: string | undefined;
    observedGeneration?: number | undefined;
    phase?: Known<'Failed' | 'Pending' | 'Running' | 'Succeeded' | 'Unknown'> | undefined;
    podIP?: string | undefined;
    podIPs?: CoreV1.PodIP[] | undefined;
    qosClass?: Known<'BestEffort' | 'Burstable' | 'Guaranteed'> | undefined;
    reason?: string | undefined;
    resize?: string | undefined;
    resourceClaimStatuses?: CoreV1.PodResourceClaimStatus[] | undefined;
    resources?: CoreV1.ResourceRequirements | undefined;
    startTime?: string | undefined;
    volumeHealth?: CoreV1.PodVolumeHealth[] | undefined;
  };
  type PodTemplate = {
    readonly [objectType]?: PodTemplate;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'PodTemplate'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    template?: CoreV1.PodTemplateSpec | undefined;
  };
  type PodTemplateList = {
    readonly [objectType]?: PodTemplateList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.PodTemplate[];
    kind?: Known<'PodTemplateList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type PodTemplateSpec = {
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: CoreV1.PodSpec | undefined;
  };
  type PodVolumeHealth = {
    healthConditions?: CoreV1.VolumeHealthCondition[] | undefined;
    lastTransitionTime?: string | undefined;
    name: string;
  };
  type PortStatus = {
    error?: string | undefined;
    port: number;
    protocol: Known<'SCTP' | 'TCP' | 'UDP'>;
  };
  type PortworxVolumeSource = {
    fsType?: string | undefined;
    readOnly?: boolean | undefined;
    volumeID: string;
  };
  type PreferredSchedulingTerm = {
    preference: CoreV1.NodeSelectorTerm;
    weight: number;
  };
  type Probe = {
    exec?: CoreV1.ExecAction | undefined;
    failureThreshold?: number | undefined;
    grpc?: CoreV1.GRPCAction | undefined;
    httpGet?: CoreV1.HTTPGetAction | undefined;
    initialDelaySeconds?: number | undefined;
    periodSeconds?: number | undefined;
    successThreshold?: number | undefined;
    tcpSocket?: CoreV1.TCPSocketAction | undefined;
    terminationGracePeriodSeconds?: number | undefined;
    timeoutSeconds?: number | undefined;
  };
  type ProjectedVolumeSource = {
    defaultMode?: number | undefined;
    defaultUser?: number | undefined;
    sources?: CoreV1.VolumeProjection[] | undefined;
  };
  type QuobyteVolumeSource = {
    group?: string | undefined;
    readOnly?: boolean | undefined;
    registry: string;
    tenant?: string | undefined;
    user?: string | undefined;
    volume: string;
  };
  type RBDPersistentVolumeSource = {
    fsType?: string | undefined;
    image: string;
    keyring?: string | undefined;
    monitors: string[];
    pool?: string | undefined;
    readOnly?: boolean | undefined;
    secretRef?: CoreV1.SecretReference | undefined;
    user?: string | undefined;
  };
  type RBDVolumeSource = {
    fsType?: string | undefined;
    image: string;
    keyring?: string | undefined;
    monitors: string[];
    pool?: string | undefined;
    readOnly?: boolean | undefined;
    secretRef?: CoreV1.LocalObjectReference | undefined;
    user?: string | undefined;
  };
  type ReplicationController = {
    readonly [objectType]?: ReplicationController;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'ReplicationController'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: CoreV1.ReplicationControllerSpec | undefined;
    status?: CoreV1.ReplicationControllerStatus | undefined;
  };
  type ReplicationControllerCondition = {
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type ReplicationControllerList = {
    readonly [objectType]?: ReplicationControllerList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.ReplicationController[];
    kind?: Known<'ReplicationControllerList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ReplicationControllerSpec = {
    minReadySeconds?: number | undefined;
    replicas?: number | undefined;
    selector?: Record<string, string> | undefined;
    template?: CoreV1.PodTemplateSpec | undefined;
  };
  type ReplicationControllerStatus = {
    availableReplicas?: number | undefined;
    conditions?: CoreV1.ReplicationControllerCondition[] | undefined;
    fullyLabeledReplicas?: number | undefined;
    observedGeneration?: number | undefined;
    readyReplicas?: number | undefined;
    replicas: number;
  };
  type ResourceClaim = {
    name: string;
    request?: string | undefined;
  };
  type ResourceFieldSelector = {
    containerName?: string | undefined;
    divisor?: string | undefined;
    resource: string;
  };
  type ResourceHealth = {
    health?: string | undefined;
    message?: string | undefined;
    resourceID: string;
  };
  type ResourceQuota = {
    readonly [objectType]?: ResourceQuota;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'ResourceQuota'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: CoreV1.ResourceQuotaSpec | undefined;
    status?: CoreV1.ResourceQuotaStatus | undefined;
  };
  type ResourceQuotaList = {
    readonly [objectType]?: ResourceQuotaList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.ResourceQuota[];
    kind?: Known<'ResourceQuotaList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ResourceQuotaSpec = {
    hard?: Record<string, string> | undefined;
    scopeSelector?: CoreV1.ScopeSelector | undefined;
    scopes?: Known<'BestEffort' | 'CrossNamespacePodAffinity' | 'NotBestEffort' | 'NotTerminating' | 'PriorityClass' | 'Terminating' | 'VolumeAttributesClass'>[] | undefined;
  };
  type ResourceQuotaStatus = {
    hard?: Record<string, string> | undefined;
    used?: Record<string, string> | undefined;
  };
  type ResourceRequirements = {
    claims?: CoreV1.ResourceClaim[] | undefined;
    limits?: Record<string, string> | undefined;
    requests?: Record<string, string> | undefined;
  };
  type ResourceStatus = {
    name: string;
    resources?: CoreV1.ResourceHealth[] | undefined;
  };
  type SELinuxOptions = {
    level?: string | undefined;
    role?: string | undefined;
    type?: string | undefined;
    user?: string | undefined;
  };
  type ScaleIOPersistentVolumeSource = {
    fsType?: string | undefined;
    gateway: string;
    protectionDomain?: string | undefined;
    readOnly?: boolean | undefined;
    secretRef: CoreV1.SecretReference;
    sslEnabled?: boolean | undefined;
    storageMode?: string | undefined;
    storagePool?: string | undefined;
    system: string;
    volumeName?: string | undefined;
  };
  type ScaleIOVolumeSource = {
    fsType?: string | undefined;
    gateway: string;
    protectionDomain?: string | undefined;
    readOnly?: boolean | undefined;
    secretRef: CoreV1.LocalObjectReference;
    sslEnabled?: boolean | undefined;
    storageMode?: string | undefined;
    storagePool?: string | undefined;
    system: string;
    volumeName?: string | undefined;
  };
  type ScopeSelector = {
    matchExpressions?: CoreV1.ScopedResourceSelectorRequirement[] | undefined;
  };
  type ScopedResourceSelectorRequirement = {
    operator: Known<'DoesNotExist' | 'Exists' | 'In' | 'NotIn'>;
    scopeName: Known<'BestEffort' | 'CrossNamespacePodAffinity' | 'NotBestEffort' | 'NotTerminating' | 'PriorityClass' | 'Terminating' | 'VolumeAttributesClass'>;
    values?: string[] | undefined;
  };
  type SeccompProfile = {
    localhostProfile?: string | undefined;
    type: Known<'Localhost' | 'RuntimeDefault' | 'Unconfined'>;
  };
  type Secret = {
    readonly [objectType]?: Secret;
    apiVersion?: Known<'v1'> | undefined;
    data?: Record<string, string> | undefined;
    immutable?: boolean | undefined;
    kind?: Known<'Secret'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    stringData?: Record<string, string> | undefined;
    type?: string | undefined;
  };
  type SecretEnvSource = {
    name?: string | undefined;
    optional?: boolean | undefined;
  };
  type SecretKeySelector = {
    key: string;
    name?: string | undefined;
    optional?: boolean | undefined;
  };
  type SecretList = {
    readonly [objectType]?: SecretList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.Secret[];
    kind?: Known<'SecretList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type SecretProjection = {
    items?: CoreV1.KeyToPath[] | undefined;
    name?: string | undefined;
    optional?: boolean | undefined;
  };
  type SecretReference = {
    name?: string | undefined;
    namespace?: string | undefined;
  };
  type SecretVolumeSource = {
    defaultMode?: number | undefined;
    defaultUser?: number | undefined;
    items?: CoreV1.KeyToPath[] | undefined;
    optional?: boolean | undefined;
    secretName?: string | undefined;
  };
  type SecurityContext = {
    allowPrivilegeEscalation?: boolean | undefined;
    appArmorProfile?: CoreV1.AppArmorProfile | undefined;
    capabilities?: CoreV1.Capabilities | undefined;
    privileged?: boolean | undefined;
    procMount?: Known<'Default' | 'Unmasked'> | undefined;
    readOnlyRootFilesystem?: boolean | undefined;
    runAsGroup?: number | undefined;
    runAsNonRoot?: boolean | undefined;
    runAsUser?: number | undefined;
    seLinuxOptions?: CoreV1.SELinuxOptions | undefined;
    seccompProfile?: CoreV1.SeccompProfile | undefined;
    windowsOptions?: CoreV1.WindowsSecurityContextOptions | undefined;
  };
  type Service = {
    readonly [objectType]?: Service;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'Service'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: CoreV1.ServiceSpec | undefined;
    status?: CoreV1.ServiceStatus | undefined;
  };
  type ServiceAccount = {
    readonly [objectType]?: ServiceAccount;
    apiVersion?: Known<'v1'> | undefined;
    automountServiceAccountToken?: boolean | undefined;
    imagePullSecrets?: CoreV1.LocalObjectReference[] | undefined;
    kind?: Known<'ServiceAccount'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    secrets?: CoreV1.ObjectReference[] | undefined;
  };
  type ServiceAccountList = {
    readonly [objectType]?: ServiceAccountList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.ServiceAccount[];
    kind?: Known<'ServiceAccountList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ServiceAccountTokenProjection = {
    audience?: string | undefined;
    expirationSeconds?: number | undefined;
    path: string;
    user?: number | undefined;
  };
  type ServiceList = {
    readonly [objectType]?: ServiceList;
    apiVersion?: Known<'v1'> | undefined;
    items: CoreV1.Service[];
    kind?: Known<'ServiceList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ServicePort = {
    appProtocol?: string | undefined;
    name?: string | undefined;
    nodePort?: number | undefined;
    port: number;
    protocol?: Known<'SCTP' | 'TCP' | 'UDP'> | undefined;
    targetPort?: (number | string) | undefined;
  };
  type ServiceSpec = {
    allocateLoadBalancerNodePorts?: boolean | undefined;
    clusterIP?: string | undefined;
    clusterIPs?: string[] | undefined;
    externalIPs?: string[] | undefined;
    externalName?: string | undefined;
    externalTrafficPolicy?: Known<'Cluster' | 'Local'> | undefined;
    healthCheckNodePort?: number | undefined;
    internalTrafficPolicy?: Known<'Cluster' | 'Local'> | undefined;
    ipFamilies?: Known<'' | 'IPv4' | 'IPv6'>[] | undefined;
    ipFamilyPolicy?: Known<'PreferDualStack' | 'RequireDualStack' | 'SingleStack'> | undefined;
    loadBalancerClass?: string | undefined;
    loadBalancerIP?: string | undefined;
    loadBalancerSourceRanges?: string[] | undefined;
    ports?: CoreV1.ServicePort[] | undefined;
    publishNotReadyAddresses?: boolean | undefined;
    selector?: Record<string, string> | undefined;
    sessionAffinity?: Known<'ClientIP' | 'None'> | undefined;
    sessionAffinityConfig?: CoreV1.SessionAffinityConfig | undefined;
    trafficDistribution?: string | undefined;
    type?: Known<'ClusterIP' | 'ExternalName' | 'LoadBalancer' | 'NodePort'> | undefined;
  };
  type ServiceStatus = {
    conditions?: MetaV1.Condition[] | undefined;
    loadBalancer?: CoreV1.LoadBalancerStatus | undefined;
  };
  type SessionAffinityConfig = {
    clientIP?: CoreV1.ClientIPConfig | undefined;
  };
  type SleepAction = {
    seconds: number;
  };
  type StorageOSPersistentVolumeSource = {
    fsType?: string | undefined;
    readOnly?: boolean | undefined;
    secretRef?: CoreV1.ObjectReference | undefined;
    volumeName?: string | undefined;
    volumeNamespace?: string | undefined;
  };
  type StorageOSVolumeSource = {
    fsType?: string | undefined;
    readOnly?: boolean | undefined;
    secretRef?: CoreV1.LocalObjectReference | undefined;
    volumeName?: string | undefined;
    volumeNamespace?: string | undefined;
  };
  type Sysctl = {
    name: string;
    value: string;
  };
  type TCPSocketAction = {
    host?: string | undefined;
    port: (number | string);
  };
  type Taint = {
    effect: Known<'NoExecute' | 'NoSchedule' | 'PreferNoSchedule'>;
    key: string;
    timeAdded?: string | undefined;
    value?: string | undefined;
  };
  type Toleration = {
    effect?: Known<'NoExecute' | 'NoSchedule' | 'PreferNoSchedule'> | undefined;
    key?: string | undefined;
    operator?: Known<'Equal' | 'Exists' | 'Gt' | 'Lt'> | undefined;
    tolerationSeconds?: number | undefined;
    value?: string | undefined;
  };
  type TopologySelectorLabelRequirement = {
    key: string;
    values: string[];
  };
  type TopologySelectorTerm = {
    matchLabelExpressions?: CoreV1.TopologySelectorLabelRequirement[] | undefined;
  };
  type TopologySpreadConstraint = {
    labelSelector?: MetaV1.LabelSelector | undefined;
    matchLabelKeys?: string[] | undefined;
    maxSkew: number;
    minDomains?: number | undefined;
    nodeAffinityPolicy?: Known<'Honor' | 'Ignore'> | undefined;
    nodeTaintsPolicy?: Known<'Honor' | 'Ignore'> | undefined;
    topologyKey: string;
    whenUnsatisfiable: Known<'DoNotSchedule' | 'ScheduleAnyway'>;
  };
  type TypedLocalObjectReference = {
    apiGroup?: string | undefined;
    kind: string;
    name: string;
  };
  type TypedObjectReference = {
    apiGroup?: string | undefined;
    kind: string;
    name: string;
    namespace?: string | undefined;
  };
  type Volume = {
    awsElasticBlockStore?: CoreV1.AWSElasticBlockStoreVolumeSource | undefined;
    azureDisk?: CoreV1.AzureDiskVolumeSource | undefined;
    azureFile?: CoreV1.AzureFileVolumeSource | undefined;
    cephfs?: CoreV1.CephFSVolumeSource | undefined;
    cinder?: CoreV1.CinderVolumeSource | undefined;
    configMap?: CoreV1.ConfigMapVolumeSource | undefined;
    csi?: CoreV1.CSIVolumeSource | undefined;
    downwardAPI?: CoreV1.DownwardAPIVolumeSource | undefined;
    emptyDir?: CoreV1.EmptyDirVolumeSource | undefined;
    ephemeral?: CoreV1.EphemeralVolumeSource | undefined;
    fc?: CoreV1.FCVolumeSource | undefined;
    flexVolume?: CoreV1.FlexVolumeSource | undefined;
    flocker?: CoreV1.FlockerVolumeSource | undefined;
    gcePersistentDisk?: CoreV1.GCEPersistentDiskVolumeSource | undefined;
    gitRepo?: CoreV1.GitRepoVolumeSource | undefined;
    glusterfs?: CoreV1.GlusterfsVolumeSource | undefined;
    hostPath?: CoreV1.HostPathVolumeSource | undefined;
    image?: CoreV1.ImageVolumeSource | undefined;
    iscsi?: CoreV1.ISCSIVolumeSource | undefined;
    name: string;
    nfs?: CoreV1.NFSVolumeSource | undefined;
    persistentVolumeClaim?: CoreV1.PersistentVolumeClaimVolumeSource | undefined;
    photonPersistentDisk?: CoreV1.PhotonPersistentDiskVolumeSource | undefined;
    portworxVolume?: CoreV1.PortworxVolumeSource | undefined;
    projected?: CoreV1.ProjectedVolumeSource | undefined;
    quobyte?: CoreV1.QuobyteVolumeSource | undefined;
    rbd?: CoreV1.RBDVolumeSource | undefined;
    scaleIO?: CoreV1.ScaleIOVolumeSource | undefined;
    secret?: CoreV1.SecretVolumeSource | undefined;
    storageos?: CoreV1.StorageOSVolumeSource | undefined;
    vsphereVolume?: CoreV1.VsphereVirtualDiskVolumeSource | undefined;
  };
  type VolumeDevice = {
    devicePath: string;
    name: string;
  };
  type VolumeHealthCondition = {
    message?: string | undefined;
    reason: string;
    status: string;
  };
  type VolumeHealthStatus = {
    healthConditions?: CoreV1.VolumeHealthCondition[] | undefined;
    lastTransitionTime?: string | undefined;
  };
  type VolumeMount = {
    bindMountOptions?: string[] | undefined;
    mountPath: string;
    mountPropagation?: Known<'Bidirectional' | 'HostToContainer' | 'None'> | undefined;
    name: string;
    readOnly?: boolean | undefined;
    recursiveReadOnly?: string | undefined;
    subPath?: string | undefined;
    subPathExpr?: string | undefined;
  };
  type VolumeMountStatus = {
    mountPath: string;
    name: string;
    readOnly?: boolean | undefined;
    recursiveReadOnly?: string | undefined;
    volumeStatus?: CoreV1.VolumeStatus | undefined;
  };
  type VolumeNodeAffinity = {
    required?: CoreV1.NodeSelector | undefined;
  };
  type VolumeProjection = {
    clusterTrustBundle?: CoreV1.ClusterTrustBundleProjection | undefined;
    configMap?: CoreV1.ConfigMapProjection | undefined;
    downwardAPI?: CoreV1.DownwardAPIProjection | undefined;
    podCertificate?: CoreV1.PodCertificateProjection | undefined;
    secret?: CoreV1.SecretProjection | undefined;
    serviceAccountToken?: CoreV1.ServiceAccountTokenProjection | undefined;
  };
  type VolumeResourceRequirements = {
    limits?: Record<string, string> | undefined;
    requests?: Record<string, string> | undefined;
  };
  type VolumeStatus = {
    image?: CoreV1.ImageVolumeStatus | undefined;
  };
  type VsphereVirtualDiskVolumeSource = {
    fsType?: string | undefined;
    storagePolicyID?: string | undefined;
    storagePolicyName?: string | undefined;
    volumePath: string;
  };
  type WeightedPodAffinityTerm = {
    podAffinityTerm: CoreV1.PodAffinityTerm;
    weight: number;
  };
  type WindowsSecurityContextOptions = {
    gmsaCredentialSpec?: string | undefined;
    gmsaCredentialSpecName?: string | undefined;
    hostProcess?: boolean | undefined;
    runAsUserName?: string | undefined;
  };
  type WorkloadReference = {
    name: string;
    podGroup: string;
    podGroupReplicaKey?: string | undefined;
  };
}

export namespace DiscoveryV1 {
  type Endpoint = {
    addresses: string[];
    conditions?: DiscoveryV1.EndpointConditions | undefined;
    deprecatedTopology?: Record<string, string> | undefined;
    hints?: DiscoveryV1.EndpointHints | undefined;
    hostname?: string | undefined;
    nodeName?: string | undefined;
    targetRef?: CoreV1.ObjectReference | undefined;
    zone?: string | undefined;
  };
  type EndpointConditions = {
    ready?: boolean | undefined;
    serving?: boolean | undefined;
    terminating?: boolean | undefined;
  };
  type EndpointHints = {
    forNodes?: DiscoveryV1.ForNode[] | undefined;
    forZones?: DiscoveryV1.ForZone[] | undefined;
  };
  type EndpointPort = {
    appProtocol?: string | undefined;
    name?: string | undefined;
    port?: number | undefined;
    protocol?: Known<'SCTP' | 'TCP' | 'UDP'> | undefined;
  };
  type EndpointSlice = {
    readonly [objectType]?: EndpointSlice;
    addressType: Known<'FQDN' | 'IPv4' | 'IPv6'>;
    apiVersion?: Known<'discovery.k8s.io/v1'> | undefined;
    endpoints?: DiscoveryV1.Endpoint[] | undefined;
    kind?: Known<'EndpointSlice'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    ports?: DiscoveryV1.EndpointPort[] | undefined;
  };
  type EndpointSliceList = {
    readonly [objectType]?: EndpointSliceList;
    apiVersion?: Known<'discovery.k8s.io/v1'> | undefined;
    items: DiscoveryV1.EndpointSlice[];
    kind?: Known<'EndpointSliceList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ForNode = {
    name: string;
  };
  type ForZone = {
    name: string;
  };
}

export namespace EventsV1 {
  type Event = {
    readonly [objectType]?: Event;
    action?: string | undefined;
    apiVersion?: Known<'events.k8s.io/v1'> | undefined;
    deprecatedCount?: number | undefined;
    deprecatedFirstTimestamp?: string | undefined;
    deprecatedLastTimestamp?: string | undefined;
    deprecatedSource?: CoreV1.EventSource | undefined;
    eventTime: string;
    kind?: Known<'Event'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    note?: string | undefined;
    reason?: string | undefined;
    regarding?: CoreV1.ObjectReference | undefined;
    related?: CoreV1.ObjectReference | undefined;
    reportingController?: string | undefined;
    reportingInstance?: string | undefined;
    series?: EventsV1.EventSeries | undefined;
    type?: string | undefined;
  };
  type EventList = {
    readonly [objectType]?: EventList;
    apiVersion?: Known<'events.k8s.io/v1'> | undefined;
    items: EventsV1.Event[];
    kind?: Known<'EventList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type EventSeries = {
    count: number;
    lastObservedTime: string;
  };
}

export namespace FlowcontrolV1 {
  type ExemptPriorityLevelConfiguration = {
    lendablePercent?: number | undefined;
    nominalConcurrencyShares?: number | undefined;
  };
  type FlowDistinguisherMethod = {
    type: string;
  };
  type FlowSchema = {
    readonly [objectType]?: FlowSchema;
    apiVersion?: Known<'flowcontrol.apiserver.k8s.io/v1'> | undefined;
    kind?: Known<'FlowSchema'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: FlowcontrolV1.FlowSchemaSpec;
    status?: FlowcontrolV1.FlowSchemaStatus | undefined;
  };
  type FlowSchemaCondition = {
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status?: string | undefined;
    type?: string | undefined;
  };
  type FlowSchemaList = {
    readonly [objectType]?: FlowSchemaList;
    apiVersion?: Known<'flowcontrol.apiserver.k8s.io/v1'> | undefined;
    items: FlowcontrolV1.FlowSchema[];
    kind?: Known<'FlowSchemaList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type FlowSchemaSpec = {
    distinguisherMethod?: FlowcontrolV1.FlowDistinguisherMethod | undefined;
    matchingPrecedence?: number | undefined;
    priorityLevelConfiguration: FlowcontrolV1.PriorityLevelConfigurationReference;
    rules?: FlowcontrolV1.PolicyRulesWithSubjects[] | undefined;
  };
  type FlowSchemaStatus = {
    conditions?: FlowcontrolV1.FlowSchemaCondition[] | undefined;
  };
  type GroupSubject = {
    name: string;
  };
  type LimitResponse = {
    queuing?: FlowcontrolV1.QueuingConfiguration | undefined;
    type: string;
  };
  type LimitedPriorityLevelConfiguration = {
    borrowingLimitPercent?: number | undefined;
    lendablePercent?: number | undefined;
    limitResponse?: FlowcontrolV1.LimitResponse | undefined;
    nominalConcurrencyShares?: number | undefined;
  };
  type NonResourcePolicyRule = {
    nonResourceURLs: string[];
    verbs: string[];
  };
  type PolicyRulesWithSubjects = {
    nonResourceRules?: FlowcontrolV1.NonResourcePolicyRule[] | undefined;
    resourceRules?: FlowcontrolV1.ResourcePolicyRule[] | undefined;
    subjects: FlowcontrolV1.Subject[];
  };
  type PriorityLevelConfiguration = {
    readonly [objectType]?: PriorityLevelConfiguration;
    apiVersion?: Known<'flowcontrol.apiserver.k8s.io/v1'> | undefined;
    kind?: Known<'PriorityLevelConfiguration'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: FlowcontrolV1.PriorityLevelConfigurationSpec;
    status?: FlowcontrolV1.PriorityLevelConfigurationStatus | undefined;
  };
  type PriorityLevelConfigurationCondition = {
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status?: string | undefined;
    type?: string | undefined;
  };
  type PriorityLevelConfigurationList = {
    readonly [objectType]?: PriorityLevelConfigurationList;
    apiVersion?: Known<'flowcontrol.apiserver.k8s.io/v1'> | undefined;
    items: FlowcontrolV1.PriorityLevelConfiguration[];
    kind?: Known<'PriorityLevelConfigurationList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type PriorityLevelConfigurationReference = {
    name: string;
  };
  type PriorityLevelConfigurationSpec = {
    exempt?: FlowcontrolV1.ExemptPriorityLevelConfiguration | undefined;
    limited?: FlowcontrolV1.LimitedPriorityLevelConfiguration | undefined;
    type: string;
  };
  type PriorityLevelConfigurationStatus = {
    conditions?: FlowcontrolV1.PriorityLevelConfigurationCondition[] | undefined;
  };
  type QueuingConfiguration = {
    handSize?: number | undefined;
    queueLengthLimit?: number | undefined;
    queues?: number | undefined;
  };
  type ResourcePolicyRule = {
    apiGroups: string[];
    clusterScope?: boolean | undefined;
    namespaces?: string[] | undefined;
    resources: string[];
    verbs: string[];
  };
  type ServiceAccountSubject = {
    name: string;
    namespace: string;
  };
  type Subject = {
    group?: FlowcontrolV1.GroupSubject | undefined;
    kind: string;
    serviceAccount?: FlowcontrolV1.ServiceAccountSubject | undefined;
    user?: FlowcontrolV1.UserSubject | undefined;
  };
  type UserSubject = {
    name: string;
  };
}

export namespace NetworkingV1 {
  type HTTPIngressPath = {
    backend: NetworkingV1.IngressBackend;
    path?: string | undefined;
    pathType: Known<'Exact' | 'ImplementationSpecific' | 'Prefix'>;
  };
  type HTTPIngressRuleValue = {
    paths: NetworkingV1.HTTPIngressPath[];
  };
  type IPAddress = {
    readonly [objectType]?: IPAddress;
    apiVersion?: Known<'networking.k8s.io/v1'> | undefined;
    kind?: Known<'IPAddress'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: NetworkingV1.IPAddressSpec;
  };
  type IPAddressList = {
    readonly [objectType]?: IPAddressList;
    apiVersion?: Known<'networking.k8s.io/v1'> | undefined;
    items: NetworkingV1.IPAddress[];
    kind?: Known<'IPAddressList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type IPAddressSpec = {
    parentRef: NetworkingV1.ParentReference;
  };
  type IPBlock = {
    cidr: string;
    except?: string[] | undefined;
  };
  type Ingress = {
    readonly [objectType]?: Ingress;
    apiVersion?: Known<'networking.k8s.io/v1'> | undefined;
    kind?: Known<'Ingress'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: NetworkingV1.IngressSpec | undefined;
    status?: NetworkingV1.IngressStatus | undefined;
  };
  type IngressBackend = {
    resource?: CoreV1.TypedLocalObjectReference | undefined;
    service?: NetworkingV1.IngressServiceBackend | undefined;
  };
  type IngressClass = {
    readonly [objectType]?: IngressClass;
    apiVersion?: Known<'networking.k8s.io/v1'> | undefined;
    kind?: Known<'IngressClass'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: NetworkingV1.IngressClassSpec | undefined;
  };
  type IngressClassList = {
    readonly [objectType]?: IngressClassList;
    apiVersion?: Known<'networking.k8s.io/v1'> | undefined;
    items: NetworkingV1.IngressClass[];
    kind?: Known<'IngressClassList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type IngressClassParametersReference = {
    apiGroup?: string | undefined;
    kind: string;
    name: string;
    namespace?: string | undefined;
    scope?: string | undefined;
  };
  type IngressClassSpec = {
    controller?: string | undefined;
    parameters?: NetworkingV1.IngressClassParametersReference | undefined;
  };
  type IngressList = {
    readonly [objectType]?: IngressList;
    apiVersion?: Known<'networking.k8s.io/v1'> | undefined;
    items: NetworkingV1.Ingress[];
    kind?: Known<'IngressList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type IngressLoadBalancerIngress = {
    hostname?: string | undefined;
    ip?: string | undefined;
    ports?: NetworkingV1.IngressPortStatus[] | undefined;
  };
  type IngressLoadBalancerStatus = {
    ingress?: NetworkingV1.IngressLoadBalancerIngress[] | undefined;
  };
  type IngressPortStatus = {
    error?: string | undefined;
    port: number;
    protocol: Known<'SCTP' | 'TCP' | 'UDP'>;
  };
  type IngressRule = {
    host?: string | undefined;
    http?: NetworkingV1.HTTPIngressRuleValue | undefined;
  };
  type IngressServiceBackend = {
    name: string;
    port?: NetworkingV1.ServiceBackendPort | undefined;
  };
  type IngressSpec = {
    defaultBackend?: NetworkingV1.IngressBackend | undefined;
    ingressClassName?: string | undefined;
    rules?: NetworkingV1.IngressRule[] | undefined;
    tls?: NetworkingV1.IngressTLS[] | undefined;
  };
  type IngressStatus = {
    loadBalancer?: NetworkingV1.IngressLoadBalancerStatus | undefined;
  };
  type IngressTLS = {
    hosts?: string[] | undefined;
    secretName?: string | undefined;
  };
  type NetworkPolicy = {
    readonly [objectType]?: NetworkPolicy;
    apiVersion?: Known<'networking.k8s.io/v1'> | undefined;
    kind?: Known<'NetworkPolicy'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: NetworkingV1.NetworkPolicySpec | undefined;
  };
  type NetworkPolicyEgressRule = {
    ports?: NetworkingV1.NetworkPolicyPort[] | undefined;
    to?: NetworkingV1.NetworkPolicyPeer[] | undefined;
  };
  type NetworkPolicyIngressRule = {
    from?: NetworkingV1.NetworkPolicyPeer[] | undefined;
    ports?: NetworkingV1.NetworkPolicyPort[] | undefined;
  };
  type NetworkPolicyList = {
    readonly [objectType]?: NetworkPolicyList;
    apiVersion?: Known<'networking.k8s.io/v1'> | undefined;
    items: NetworkingV1.NetworkPolicy[];
    kind?: Known<'NetworkPolicyList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type NetworkPolicyPeer = {
    ipBlock?: NetworkingV1.IPBlock | undefined;
    namespaceSelector?: MetaV1.LabelSelector | undefined;
    podSelector?: MetaV1.LabelSelector | undefined;
  };
  type NetworkPolicyPort = {
    endPort?: number | undefined;
    port?: (number | string) | undefined;
    protocol?: Known<'SCTP' | 'TCP' | 'UDP'> | undefined;
  };
  type NetworkPolicySpec = {
    egress?: NetworkingV1.NetworkPolicyEgressRule[] | undefined;
    ingress?: NetworkingV1.NetworkPolicyIngressRule[] | undefined;
    podSelector?: MetaV1.LabelSelector | undefined;
    policyTypes?: Known<'Egress' | 'Ingress'>[] | undefined;
  };
  type ParentReference = {
    group?: string | undefined;
    name: string;
    namespace?: string | undefined;
    resource: string;
  };
  type ServiceBackendPort = {
    name?: string | undefined;
    number?: number | undefined;
  };
  type ServiceCIDR = {
    readonly [objectType]?: ServiceCIDR;
    apiVersion?: Known<'networking.k8s.io/v1'> | undefined;
    kind?: Known<'ServiceCIDR'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: NetworkingV1.ServiceCIDRSpec | undefined;
    status?: NetworkingV1.ServiceCIDRStatus | undefined;
  };
  type ServiceCIDRList = {
    readonly [objectType]?: ServiceCIDRList;
    apiVersion?: Known<'networking.k8s.io/v1'> | undefined;
    items: NetworkingV1.ServiceCIDR[];
    kind?: Known<'ServiceCIDRList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ServiceCIDRSpec = {
    cidrs?: string[] | undefined;
  };
  type ServiceCIDRStatus = {
    conditions?: MetaV1.Condition[] | undefined;
  };
}

export namespace NodeV1 {
  type Overhead = {
    podFixed?: Record<string, string> | undefined;
  };
  type RuntimeClass = {
    readonly [objectType]?: RuntimeClass;
    apiVersion?: Known<'node.k8s.io/v1'> | undefined;
    handler: string;
    kind?: Known<'RuntimeClass'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    overhead?: NodeV1.Overhead | undefined;
    scheduling?: NodeV1.Scheduling | undefined;
  };
  type RuntimeClassList = {
    readonly [objectType]?: RuntimeClassList;
    apiVersion?: Known<'node.k8s.io/v1'> | undefined;
    items: NodeV1.RuntimeClass[];
    kind?: Known<'RuntimeClassList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type Scheduling = {
    nodeSelector?: Record<string, string> | undefined;
    tolerations?: CoreV1.Toleration[] | undefined;
  };
}

export namespace PolicyV1 {
  type Eviction = {
    readonly [objectType]?: Eviction;
    apiVersion?: Known<'policy/v1'> | undefined;
    deleteOptions?: MetaV1.DeleteOptions | undefined;
    kind?: Known<'Eviction'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
  };
  type PodDisruptionBudget = {
    readonly [objectType]?: PodDisruptionBudget;
    apiVersion?: Known<'policy/v1'> | undefined;
    kind?: Known<'PodDisruptionBudget'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec?: PolicyV1.PodDisruptionBudgetSpec | undefined;
    status?: PolicyV1.PodDisruptionBudgetStatus | undefined;
  };
  type PodDisruptionBudgetList = {
    readonly [objectType]?: PodDisruptionBudgetList;
    apiVersion?: Known<'policy/v1'> | undefined;
    items: PolicyV1.PodDisruptionBudget[];
    kind?: Known<'PodDisruptionBudgetList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type PodDisruptionBudgetSpec = {
    maxUnavailable?: (number | string) | undefined;
    minAvailable?: (number | string) | undefined;
    selector?: MetaV1.LabelSelector | undefined;
    unhealthyPodEvictionPolicy?: Known<'AlwaysAllow' | 'IfHealthyBudget'> | undefined;
  };
  type PodDisruptionBudgetStatus = {
    conditions?: MetaV1.Condition[] | undefined;
    currentHealthy?: number | undefined;
    desiredHealthy?: number | undefined;
    disruptedPods?: Record<string, string> | undefined;
    disruptionsAllowed?: number | undefined;
    expectedPods?: number | undefined;
    observedGeneration?: number | undefined;
  };
}

export namespace RbacV1 {
  type AggregationRule = {
    clusterRoleSelectors?: MetaV1.LabelSelector[] | undefined;
  };
  type ClusterRole = {
    readonly [objectType]?: ClusterRole;
    aggregationRule?: RbacV1.AggregationRule | undefined;
    apiVersion?: Known<'rbac.authorization.k8s.io/v1'> | undefined;
    kind?: Known<'ClusterRole'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    rules?: RbacV1.PolicyRule[] | undefined;
  };
  type ClusterRoleBinding = {
    readonly [objectType]?: ClusterRoleBinding;
    apiVersion?: Known<'rbac.authorization.k8s.io/v1'> | undefined;
    kind?: Known<'ClusterRoleBinding'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    roleRef: RbacV1.RoleRef;
    subjects?: RbacV1.Subject[] | undefined;
  };
  type ClusterRoleBindingList = {
    readonly [objectType]?: ClusterRoleBindingList;
    apiVersion?: Known<'rbac.authorization.k8s.io/v1'> | undefined;
    items: RbacV1.ClusterRoleBinding[];
    kind?: Known<'ClusterRoleBindingList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ClusterRoleList = {
    readonly [objectType]?: ClusterRoleList;
    apiVersion?: Known<'rbac.authorization.k8s.io/v1'> | undefined;
    items: RbacV1.ClusterRole[];
    kind?: Known<'ClusterRoleList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type PolicyRule = {
    apiGroups?: string[] | undefined;
    nonResourceURLs?: string[] | undefined;
    resourceNames?: string[] | undefined;
    resources?: string[] | undefined;
    verbs: string[];
  };
  type Role = {
    readonly [objectType]?: Role;
    apiVersion?: Known<'rbac.authorization.k8s.io/v1'> | undefined;
    kind?: Known<'Role'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    rules?: RbacV1.PolicyRule[] | undefined;
  };
  type RoleBinding = {
    readonly [objectType]?: RoleBinding;
    apiVersion?: Known<'rbac.authorization.k8s.io/v1'> | undefined;
    kind?: Known<'RoleBinding'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    roleRef: RbacV1.RoleRef;
    subjects?: RbacV1.Subject[] | undefined;
  };
  type RoleBindingList = {
    readonly [objectType]?: RoleBindingList;
    apiVersion?: Known<'rbac.authorization.k8s.io/v1'> | undefined;
    items: RbacV1.RoleBinding[];
    kind?: Known<'RoleBindingList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type RoleList = {
    readonly [objectType]?: RoleList;
    apiVersion?: Known<'rbac.authorization.k8s.io/v1'> | undefined;
    items: RbacV1.Role[];
    kind?: Known<'RoleList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type RoleRef = {
    apiGroup?: string | undefined;
    kind: string;
    name: string;
  };
  type Subject = {
    apiGroup?: string | undefined;
    kind: string;
    name: string;
    namespace?: string | undefined;
  };
}

export namespace ResourceV1 {
  type AllocatedDeviceStatus = {
    conditions?: MetaV1.Condition[] | undefined;
    data?: JsonObject | undefined;
    device: string;
    driver: string;
    networkData?: ResourceV1.NetworkDeviceData | undefined;
    pool: string;
    shareID?: string | undefined;
  };
  type AllocationResult = {
    allocationTimestamp?: string | undefined;
    devices?: ResourceV1.DeviceAllocationResult | undefined;
    nodeSelector?: CoreV1.NodeSelector | undefined;
  };
  type CELDeviceSelector = {
    expression: string;
  };
  type CapacityRequestPolicy = {
    default?: string | undefined;
    validRange?: ResourceV1.CapacityRequestPolicyRange | undefined;
    validValues?: string[] | undefined;
  };
  type CapacityRequestPolicyRange = {
    max?: string | undefined;
    min: string;
    step?: string | undefined;
  };
  type CapacityRequirements = {
    requests?: Record<string, string> | undefined;
  };
  type Counter = {
    value: string;
  };
  type CounterSet = {
    counters: Record<string, ResourceV1.Counter>;
    name: string;
  };
  type Device = {
    allNodes?: boolean | undefined;
    allowMultipleAllocations?: boolean | undefined;
    attributes?: Record<string, ResourceV1.DeviceAttribute> | undefined;
    bindingConditions?: string[] | undefined;
    bindingFailureConditions?: string[] | undefined;
    bindsToNode?: boolean | undefined;
    capacity?: Record<string, ResourceV1.DeviceCapacity> | undefined;
    consumesCounters?: ResourceV1.DeviceCounterConsumption[] | undefined;
    name: string;
    nodeAllocatableResourceMappings?: Record<string, ResourceV1.NodeAllocatableResourceMapping> | undefined;
    nodeAllocatableResources?: Record<string, ResourceV1.NodeAllocatableResource> | undefined;
    nodeName?: string | undefined;
    nodeSelector?: CoreV1.NodeSelector | undefined;
    taints?: ResourceV1.DeviceTaint[] | undefined;
  };
  type DeviceAllocationConfiguration = {
    opaque?: ResourceV1.OpaqueDeviceConfiguration | undefined;
    requests?: string[] | undefined;
    source: Known<'FromClaim' | 'FromClass'>;
  };
  type DeviceAllocationResult = {
    config?: ResourceV1.DeviceAllocationConfiguration[] | undefined;
    results?: ResourceV1.DeviceRequestAllocationResult[] | undefined;
  };
  type DeviceAttribute = {
    bool?: boolean | undefined;
    bools?: boolean[] | undefined;
    int?: number | undefined;
    ints?: number[] | undefined;
    string?: string | undefined;
    strings?: string[] | undefined;
    version?: string | undefined;
    versions?: string[] | undefined;
  };
  type DeviceCapacity = {
    requestPolicy?: ResourceV1.CapacityRequestPolicy | undefined;
    value: string;
  };
  type DeviceClaim = {
    config?: ResourceV1.DeviceClaimConfiguration[] | undefined;
    constraints?: ResourceV1.DeviceConstraint[] | undefined;
    requests?: ResourceV1.DeviceRequest[] | undefined;
  };
  type DeviceClaimConfiguration = {
    opaque?: ResourceV1.OpaqueDeviceConfiguration | undefined;
    requests?: string[] | undefined;
  };
  type DeviceClass = {
    readonly [objectType]?: DeviceClass;
    apiVersion?: Known<'resource.k8s.io/v1'> | undefined;
    kind?: Known<'DeviceClass'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: ResourceV1.DeviceClassSpec;
  };
  type DeviceClassConfiguration = {
    opaque?: ResourceV1.OpaqueDeviceConfiguration | undefined;
  };
  type DeviceClassList = {
    readonly [objectType]?: DeviceClassList;
    apiVersion?: Known<'resource.k8s.io/v1'> | undefined;
    items: ResourceV1.DeviceClass[];
    kind?: Known<'DeviceClassList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type DeviceClassSpec = {
    config?: ResourceV1.DeviceClassConfiguration[] | undefined;
    extendedResourceName?: string | undefined;
    selectors?: ResourceV1.DeviceSelector[] | undefined;
  };
  type DeviceConstraint = {
    distinctAttribute?: string | undefined;
    matchAttribute?: string | undefined;
    requests?: string[] | undefined;
  };
  type DeviceCounterConsumption = {
    compatibilityGroups?: string[] | undefined;
    counterSet: string;
    counters: Record<string, ResourceV1.Counter>;
  };
  type DeviceDerivedAttribute = {
    expression: string;
    name: string;
  };
  type DeviceRequest = {
    exactly?: ResourceV1.ExactDeviceRequest | undefined;
    firstAvailable?: ResourceV1.DeviceSubRequest[] | undefined;
    name: string;
  };
  type DeviceRequestAllocationResult = {
    adminAccess?: boolean | undefined;
    bindingConditions?: string[] | undefined;
    bindingFailureConditions?: string[] | undefined;
    consumedCapacity?: Record<string, string> | undefined;
    device: string;
    driver: string;
    pool: string;
    request: string;
    shareID?: string | undefined;
    skipNodeOperations?: string[] | undefined;
    tolerations?: ResourceV1.DeviceToleration[] | undefined;
  };
  type DeviceSelector = {
    cel?: ResourceV1.CELDeviceSelector | undefined;
  };
  type DeviceSubRequest = {
    allocationMode?: string | undefined;
    capacity?: ResourceV1.CapacityRequirements | undefined;
    count?: number | undefined;
    derivedAttributes?: ResourceV1.DeviceDerivedAttribute[] | undefined;
    deviceClassName: string;
    name: string;
    selectors?: ResourceV1.DeviceSelector[] | undefined;
    tolerations?: ResourceV1.DeviceToleration[] | undefined;
  };
  type DeviceTaint = {
    effect: Known<'NoExecute' | 'NoSchedule' | 'None'>;
    key: string;
    timeAdded?: string | undefined;
    value?: string | undefined;
  };
  type DeviceTaintRule = {
    readonly [objectType]?: DeviceTaintRule;
    apiVersion?: Known<'resource.k8s.io/v1'> | undefined;
    kind?: Known<'DeviceTaintRule'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: ResourceV1.DeviceTaintRuleSpec;
    status?: ResourceV1.DeviceTaintRuleStatus | undefined;
  };
  type DeviceTaintRuleList = {
    readonly [objectType]?: DeviceTaintRuleList;
    apiVersion?: Known<'resource.k8s.io/v1'> | undefined;
    items: ResourceV1.DeviceTaintRule[];
    kind?: Known<'DeviceTaintRuleList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type DeviceTaintRuleSpec = {
    deviceSelector?: ResourceV1.DeviceTaintSelector | undefined;
    taint: ResourceV1.DeviceTaint;
  };
  type DeviceTaintRuleStatus = {
    conditions?: MetaV1.Condition[] | undefined;
  };
  type DeviceTaintSelector = {
    device?: string | undefined;
    driver?: string | undefined;
    pool?: string | undefined;
  };
  type DeviceToleration = {
    effect?: Known<'NoExecute' | 'NoSchedule' | 'None'> | undefined;
    key?: string | undefined;
    operator?: Known<'Equal' | 'Exists'> | undefined;
    tolerationSeconds?: number | undefined;
    value?: string | undefined;
  };
  type ExactDeviceRequest = {
    adminAccess?: boolean | undefined;
    allocationMode?: string | undefined;
    capacity?: ResourceV1.CapacityRequirements | undefined;
    count?: number | undefined;
    derivedAttributes?: ResourceV1.DeviceDerivedAttribute[] | undefined;
    deviceClassName: string;
    selectors?: ResourceV1.DeviceSelector[] | undefined;
    tolerations?: ResourceV1.DeviceToleration[] | undefined;
  };
  type NetworkDeviceData = {
    hardwareAddress?: string | undefined;
    interfaceName?: string | undefined;
    ips?: string[] | undefined;
  };
  type NodeAllocatableMapping = {
    capacityKey?: string | undefined;
    capacityMultiplier?: string | undefined;
    deviceMultiplier?: string | undefined;
  };
  type NodeAllocatableOverhead = {
    perContainer?: string | undefined;
    perPod?: string | undefined;
  };
  type NodeAllocatableResource = {
    mapping?: ResourceV1.NodeAllocatableMapping | undefined;
    overhead?: ResourceV1.NodeAllocatableOverhead | undefined;
  };
  type NodeAllocatableResourceMapping = {
    allocationMultiplier?: string | undefined;
    capacityKey?: string | undefined;
  };
  type OpaqueDeviceConfiguration = {
    driver: string;
    parameters: JsonObject;
  };
  type ResourceClaim = {
    readonly [objectType]?: ResourceClaim;
    apiVersion?: Known<'resource.k8s.io/v1'> | undefined;
    kind?: Known<'ResourceClaim'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: ResourceV1.ResourceClaimSpec;
    status?: ResourceV1.ResourceClaimStatus | undefined;
  };
  type ResourceClaimConsumerReference = {
    apiGroup?: string | undefined;
    name: string;
    resource: string;
    uid: string;
  };
  type ResourceClaimList = {
    readonly [objectType]?: ResourceClaimList;
    apiVersion?: Known<'resource.k8s.io/v1'> | undefined;
    items: ResourceV1.ResourceClaim[];
    kind?: Known<'ResourceClaimList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ResourceClaimSpec = {
    devices?: ResourceV1.DeviceClaim | undefined;
  };
  type ResourceClaimStatus = {
    allocation?: ResourceV1.AllocationResult | undefined;
    devices?: ResourceV1.AllocatedDeviceStatus[] | undefined;
    reservedFor?: ResourceV1.ResourceClaimConsumerReference[] | undefined;
  };
  type ResourceClaimTemplate = {
    readonly [objectType]?: ResourceClaimTemplate;
    apiVersion?: Known<'resource.k8s.io/v1'> | undefined;
    kind?: Known<'ResourceClaimTemplate'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: ResourceV1.ResourceClaimTemplateSpec;
  };
  type ResourceClaimTemplateList = {
    readonly [objectType]?: ResourceClaimTemplateList;
    apiVersion?: Known<'resource.k8s.io/v1'> | undefined;
    items: ResourceV1.ResourceClaimTemplate[];
    kind?: Known<'ResourceClaimTemplateList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ResourceClaimTemplateSpec = {
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: ResourceV1.ResourceClaimSpec;
  };
  type ResourcePool = {
    generation: number;
    name: string;
    resourceSliceCount: number;
  };
  type ResourceSlice = {
    readonly [objectType]?: ResourceSlice;
    apiVersion?: Known<'resource.k8s.io/v1'> | undefined;
    kind?: Known<'ResourceSlice'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: ResourceV1.ResourceSliceSpec;
  };
  type ResourceSliceList = {
    readonly [objectType]?: ResourceSliceList;
    apiVersion?: Known<'resource.k8s.io/v1'> | undefined;
    items: ResourceV1.ResourceSlice[];
    kind?: Known<'ResourceSliceList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type ResourceSliceSpec = {
    allNodes?: boolean | undefined;
    devices?: ResourceV1.Device[] | undefined;
    driver: string;
    nodeName?: string | undefined;
    nodeSelector?: CoreV1.NodeSelector | undefined;
    partitionTypeAttribute?: string | undefined;
    perDeviceNodeSelection?: boolean | undefined;
    pool: ResourceV1.ResourcePool;
    sharedCounters?: ResourceV1.CounterSet[] | undefined;
    skipNodeOperations?: string[] | undefined;
  };
}

export namespace SchedulingV1 {
  type PriorityClass = {
    readonly [objectType]?: PriorityClass;
    apiVersion?: Known<'scheduling.k8s.io/v1'> | undefined;
    description?: string | undefined;
    globalDefault?: boolean | undefined;
    kind?: Known<'PriorityClass'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    preemptionPolicy?: Known<'Never' | 'PreemptLowerPriority'> | undefined;
    value?: number | undefined;
  };
  type PriorityClassList = {
    readonly [objectType]?: PriorityClassList;
    apiVersion?: Known<'scheduling.k8s.io/v1'> | undefined;
    items: SchedulingV1.PriorityClass[];
    kind?: Known<'PriorityClassList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
}

export namespace StorageV1 {
  type CSIDriver = {
    readonly [objectType]?: CSIDriver;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    kind?: Known<'CSIDriver'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: StorageV1.CSIDriverSpec;
  };
  type CSIDriverList = {
    readonly [objectType]?: CSIDriverList;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    items: StorageV1.CSIDriver[];
    kind?: Known<'CSIDriverList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type CSIDriverSpec = {
    attachRequired?: boolean | undefined;
    fsGroupPolicy?: string | undefined;
    nodeAllocatableUpdatePeriodSeconds?: number | undefined;
    podInfoOnMount?: boolean | undefined;
    preventPodSchedulingIfMissing?: boolean | undefined;
    requiresRepublish?: boolean | undefined;
    seLinuxMount?: boolean | undefined;
    serviceAccountTokenInSecrets?: boolean | undefined;
    storageCapacity?: boolean | undefined;
    tokenRequests?: StorageV1.TokenRequest[] | undefined;
    volumeLifecycleModes?: string[] | undefined;
  };
  type CSINode = {
    readonly [objectType]?: CSINode;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    kind?: Known<'CSINode'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: StorageV1.CSINodeSpec;
    status?: StorageV1.CSINodeStatus | undefined;
  };
  type CSINodeDriver = {
    allocatable?: StorageV1.VolumeNodeResources | undefined;
    name: string;
    nodeID: string;
    topologyKeys?: string[] | undefined;
  };
  type CSINodeList = {
    readonly [objectType]?: CSINodeList;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    items: StorageV1.CSINode[];
    kind?: Known<'CSINodeList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type CSINodeSpec = {
    drivers: StorageV1.CSINodeDriver[];
  };
  type CSINodeStatus = {
    storageHealth?: StorageV1.StorageHealth[] | undefined;
  };
  type CSIStorageCapacity = {
    readonly [objectType]?: CSIStorageCapacity;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    capacity?: string | undefined;
    kind?: Known<'CSIStorageCapacity'> | undefined;
    maximumVolumeSize?: string | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    nodeTopology?: MetaV1.LabelSelector | undefined;
    storageClassName: string;
  };
  type CSIStorageCapacityList = {
    readonly [objectType]?: CSIStorageCapacityList;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    items: StorageV1.CSIStorageCapacity[];
    kind?: Known<'CSIStorageCapacityList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type StorageClass = {
    readonly [objectType]?: StorageClass;
    allowVolumeExpansion?: boolean | undefined;
    allowedTopologies?: CoreV1.TopologySelectorTerm[] | undefined;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    kind?: Known<'StorageClass'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    mountOptions?: string[] | undefined;
    parameters?: Record<string, string> | undefined;
    provisioner: string;
    reclaimPolicy?: Known<'Delete' | 'Recycle' | 'Retain'> | undefined;
    volumeBindingMode?: Known<'Immediate' | 'WaitForFirstConsumer'> | undefined;
  };
  type StorageClassList = {
    readonly [objectType]?: StorageClassList;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    items: StorageV1.StorageClass[];
    kind?: Known<'StorageClassList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type StorageHealth = {
    healthConditions?: StorageV1.StorageHealthCondition[] | undefined;
    name: string;
  };
  type StorageHealthCondition = {
    accessMode?: string | undefined;
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason: string;
    status: string;
    volumeMode?: string | undefined;
  };
  type TokenRequest = {
    audience: string;
    expirationSeconds?: number | undefined;
  };
  type VolumeAttachment = {
    readonly [objectType]?: VolumeAttachment;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    kind?: Known<'VolumeAttachment'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: StorageV1.VolumeAttachmentSpec;
    status?: StorageV1.VolumeAttachmentStatus | undefined;
  };
  type VolumeAttachmentList = {
    readonly [objectType]?: VolumeAttachmentList;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    items: StorageV1.VolumeAttachment[];
    kind?: Known<'VolumeAttachmentList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type VolumeAttachmentSource = {
    inlineVolumeSpec?: CoreV1.PersistentVolumeSpec | undefined;
    persistentVolumeName?: string | undefined;
  };
  type VolumeAttachmentSpec = {
    attacher: string;
    nodeName: string;
    source: StorageV1.VolumeAttachmentSource;
  };
  type VolumeAttachmentStatus = {
    attachError?: StorageV1.VolumeError | undefined;
    attached: boolean;
    attachmentMetadata?: Record<string, string> | undefined;
    detachError?: StorageV1.VolumeError | undefined;
  };
  type VolumeAttributesClass = {
    readonly [objectType]?: VolumeAttributesClass;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    driverName: string;
    kind?: Known<'VolumeAttributesClass'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    parameters?: Record<string, string> | undefined;
  };
  type VolumeAttributesClassList = {
    readonly [objectType]?: VolumeAttributesClassList;
    apiVersion?: Known<'storage.k8s.io/v1'> | undefined;
    items: StorageV1.VolumeAttributesClass[];
    kind?: Known<'VolumeAttributesClassList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type VolumeError = {
    errorCode?: number | undefined;
    message?: string | undefined;
    time?: string | undefined;
  };
  type VolumeNodeResources = {
    count?: number | undefined;
  };
}

export namespace StoragemigrationV1 {
  type StorageVersionMigration = {
    readonly [objectType]?: StorageVersionMigration;
    apiVersion?: Known<'storagemigration.k8s.io/v1'> | undefined;
    kind?: Known<'StorageVersionMigration'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: StoragemigrationV1.StorageVersionMigrationSpec;
    status?: StoragemigrationV1.StorageVersionMigrationStatus | undefined;
  };
  type StorageVersionMigrationList = {
    readonly [objectType]?: StorageVersionMigrationList;
    apiVersion?: Known<'storagemigration.k8s.io/v1'> | undefined;
    items: StoragemigrationV1.StorageVersionMigration[];
    kind?: Known<'StorageVersionMigrationList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type StorageVersionMigrationSpec = {
    resource: MetaV1.GroupResource;
  };
  type StorageVersionMigrationStatus = {
    conditions?: MetaV1.Condition[] | undefined;
    resourceVersion?: string | undefined;
  };
}

export namespace ApiextensionsV1 {
  type CustomResourceColumnDefinition = {
    description?: string | undefined;
    format?: string | undefined;
    jsonPath: string;
    name: string;
    priority?: number | undefined;
    type: string;
  };
  type CustomResourceConversion = {
    strategy: string;
    webhook?: ApiextensionsV1.WebhookConversion | undefined;
  };
  type CustomResourceDefinition = {
    readonly [objectType]?: CustomResourceDefinition;
    apiVersion?: Known<'apiextensions.k8s.io/v1'> | undefined;
    kind?: Known<'CustomResourceDefinition'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: ApiextensionsV1.CustomResourceDefinitionSpec;
    status?: ApiextensionsV1.CustomResourceDefinitionStatus | undefined;
  };
  type CustomResourceDefinitionCondition = {
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    observedGeneration?: number | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type CustomResourceDefinitionList = {
    readonly [objectType]?: CustomResourceDefinitionList;
    apiVersion?: Known<'apiextensions.k8s.io/v1'> | undefined;
    items: ApiextensionsV1.CustomResourceDefinition[];
    kind?: Known<'CustomResourceDefinitionList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type CustomResourceDefinitionNames = {
    categories?: string[] | undefined;
    kind: string;
    listKind?: string | undefined;
    plural: string;
    shortNames?: string[] | undefined;
    singular?: string | undefined;
  };
  type CustomResourceDefinitionSpec = {
    conversion?: ApiextensionsV1.CustomResourceConversion | undefined;
    group: string;
    names: ApiextensionsV1.CustomResourceDefinitionNames;
    preserveUnknownFields?: boolean | undefined;
    scope: string;
    versions: ApiextensionsV1.CustomResourceDefinitionVersion[];
  };
  type CustomResourceDefinitionStatus = {
    acceptedNames?: ApiextensionsV1.CustomResourceDefinitionNames | undefined;
    conditions?: ApiextensionsV1.CustomResourceDefinitionCondition[] | undefined;
    observedGeneration?: number | undefined;
    storedVersions?: string[] | undefined;
  };
  type CustomResourceDefinitionVersion = {
    additionalPrinterColumns?: ApiextensionsV1.CustomResourceColumnDefinition[] | undefined;
    deprecated?: boolean | undefined;
    deprecationWarning?: string | undefined;
    name: string;
    schema?: ApiextensionsV1.CustomResourceValidation | undefined;
    selectableFields?: ApiextensionsV1.SelectableField[] | undefined;
    served: boolean;
    storage: boolean;
    subresources?: ApiextensionsV1.CustomResourceSubresources | undefined;
  };
  type CustomResourceSubresourceScale = {
    labelSelectorPath?: string | undefined;
    specReplicasPath: string;
    statusReplicasPath: string;
  };
  type CustomResourceSubresources = {
    scale?: ApiextensionsV1.CustomResourceSubresourceScale | undefined;
    status?: JsonObject | undefined;
  };
  type CustomResourceValidation = {
    openAPIV3Schema?: ApiextensionsV1.JSONSchemaProps | undefined;
  };
  type ExternalDocumentation = {
    description?: string | undefined;
    url?: string | undefined;
  };
  type JSONSchemaProps = {
    '$ref'?: string | undefined;
    '$schema'?: string | undefined;
    additionalItems?: Json | undefined;
    additionalProperties?: Json | undefined;
    allOf?: ApiextensionsV1.JSONSchemaProps[] | undefined;
    anyOf?: ApiextensionsV1.JSONSchemaProps[] | undefined;
    default?: Json | undefined;
    definitions?: Record<string, ApiextensionsV1.JSONSchemaProps> | undefined;
    dependencies?: Record<string, Json> | undefined;
    description?: string | undefined;
    enum?: Json[] | undefined;
    example?: Json | undefined;
    exclusiveMaximum?: boolean | undefined;
    exclusiveMinimum?: boolean | undefined;
    externalDocs?: ApiextensionsV1.ExternalDocumentation | undefined;
    format?: string | undefined;
    id?: string | undefined;
    items?: Json | undefined;
    maxItems?: number | undefined;
    maxLength?: number | undefined;
    maxProperties?: number | undefined;
    maximum?: number | undefined;
    minItems?: number | undefined;
    minLength?: number | undefined;
    minProperties?: number | undefined;
    minimum?: number | undefined;
    multipleOf?: number | undefined;
    not?: ApiextensionsV1.JSONSchemaProps | undefined;
    nullable?: boolean | undefined;
    oneOf?: ApiextensionsV1.JSONSchemaProps[] | undefined;
    pattern?: string | undefined;
    patternProperties?: Record<string, ApiextensionsV1.JSONSchemaProps> | undefined;
    properties?: Record<string, ApiextensionsV1.JSONSchemaProps> | undefined;
    required?: string[] | undefined;
    title?: string | undefined;
    type?: string | undefined;
    uniqueItems?: boolean | undefined;
    'x-kubernetes-embedded-resource'?: boolean | undefined;
    'x-kubernetes-int-or-string'?: boolean | undefined;
    'x-kubernetes-list-map-keys'?: string[] | undefined;
    'x-kubernetes-list-type'?: string | undefined;
    'x-kubernetes-map-type'?: string | undefined;
    'x-kubernetes-preserve-unknown-fields'?: boolean | undefined;
    'x-kubernetes-validations'?: ApiextensionsV1.ValidationRule[] | undefined;
  };
  type SelectableField = {
    jsonPath: string;
  };
  type ServiceReference = {
    name: string;
    namespace: string;
    path?: string | undefined;
    port?: number | undefined;
  };
  type ValidationRule = {
    fieldPath?: string | undefined;
    message?: string | undefined;
    messageExpression?: string | undefined;
    optionalOldSelf?: boolean | undefined;
    reason?: Known<'FieldValueDuplicate' | 'FieldValueForbidden' | 'FieldValueInvalid' | 'FieldValueRequired'> | undefined;
    rule: string;
  };
  type WebhookClientConfig = {
    caBundle?: string | undefined;
    service?: ApiextensionsV1.ServiceReference | undefined;
    url?: string | undefined;
  };
  type WebhookConversion = {
    clientConfig?: ApiextensionsV1.WebhookClientConfig | undefined;
    conversionReviewVersions: string[];
  };
}

export namespace MetaV1 {
  type APIGroup = {
    readonly [objectType]?: APIGroup;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'APIGroup'> | undefined;
    name: string;
    preferredVersion?: MetaV1.GroupVersionForDiscovery | undefined;
    serverAddressByClientCIDRs?: MetaV1.ServerAddressByClientCIDR[] | undefined;
    versions: MetaV1.GroupVersionForDiscovery[];
  };
  type APIGroupList = {
    readonly [objectType]?: APIGroupList;
    apiVersion?: Known<'v1'> | undefined;
    groups: MetaV1.APIGroup[];
    kind?: Known<'APIGroupList'> | undefined;
  };
  type APIResource = {
    categories?: string[] | undefined;
    group?: string | undefined;
    kind: string;
    name: string;
    namespaced: boolean;
    shortNames?: string[] | undefined;
    singularName: string;
    storageVersionHash?: string | undefined;
    verbs: string[];
    version?: string | undefined;
  };
  type APIResourceList = {
    readonly [objectType]?: APIResourceList;
    apiVersion?: Known<'v1'> | undefined;
    groupVersion: string;
    kind?: Known<'APIResourceList'> | undefined;
    resources: MetaV1.APIResource[];
  };
  type APIVersions = {
    readonly [objectType]?: APIVersions;
    apiVersion?: Known<'v1'> | undefined;
    kind?: Known<'APIVersions'> | undefined;
    serverAddressByClientCIDRs: MetaV1.ServerAddressByClientCIDR[];
    versions: string[];
  };
  type Condition = {
    lastTransitionTime: string;
    message: string;
    observedGeneration?: number | undefined;
    reason: string;
    status: string;
    type: string;
  };
  type DeleteOptions = {
    apiVersion?: string | undefined;
    dryRun?: string[] | undefined;
    gracePeriodSeconds?: number | undefined;
    ignoreStoreReadErrorWithClusterBreakingPotential?: boolean | undefined;
    kind?: string | undefined;
    orphanDependents?: boolean | undefined;
    preconditions?: MetaV1.Preconditions | undefined;
    propagationPolicy?: string | undefined;
  };
  type FieldSelectorRequirement = {
    key: string;
    operator: string;
    values?: string[] | undefined;
  };
  type GroupResource = {
    group: string;
    resource: string;
  };
  type GroupVersionForDiscovery = {
    groupVersion: string;
    version: string;
  };
  type LabelSelector = {
    matchExpressions?: MetaV1.LabelSelectorRequirement[] | undefined;
    matchLabels?: Record<string, string> | undefined;
  };
  type LabelSelectorRequirement = {
    key: string;
    operator: string;
    values?: string[] | undefined;
  };
  type ListMeta = {
    continue?: string | undefined;
    remainingItemCount?: number | undefined;
    resourceVersion?: string | undefined;
    selfLink?: string | undefined;
    shardInfo?: MetaV1.ShardInfo | undefined;
  };
  type ManagedFieldsEntry = {
    apiVersion?: string | undefined;
    fieldsType?: string | undefined;
    fieldsV1?: JsonObject | undefined;
    manager?: string | undefined;
    operation?: string | undefined;
    subresource?: string | undefined;
    time?: string | undefined;
  };
  type ObjectMeta = {
    annotations?: Record<string, string> | undefined;
    creationTimestamp?: string | undefined;
    deletionGracePeriodSeconds?: number | undefined;
    deletionTimestamp?: string | undefined;
    finalizers?: string[] | undefined;
    generateName?: string | undefined;
    generation?: number | undefined;
    labels?: Record<string, string> | undefined;
    managedFields?: MetaV1.ManagedFieldsEntry[] | undefined;
    name?: string | undefined;
    namespace?: string | undefined;
    ownerReferences?: MetaV1.OwnerReference[] | undefined;
    resourceVersion?: string | undefined;
    selfLink?: string | undefined;
    uid?: string | undefined;
  };
  type OwnerReference = {
    apiVersion: string;
    blockOwnerDeletion?: boolean | undefined;
    controller?: boolean | undefined;
    kind: string;
    name: string;
    uid: string;
  };
  type Preconditions = {
    resourceVersion?: string | undefined;
    uid?: string | undefined;
  };
  type ServerAddressByClientCIDR = {
    clientCIDR: string;
    serverAddress: string;
  };
  type ShardInfo = {
    selector: string;
  };
  type Status = {
    readonly [objectType]?: Status;
    apiVersion?: Known<'v1'> | undefined;
    code?: number | undefined;
    details?: MetaV1.StatusDetails | undefined;
    kind?: Known<'Status'> | undefined;
    message?: string | undefined;
    metadata?: MetaV1.ListMeta | undefined;
    reason?: string | undefined;
    status?: string | undefined;
  };
  type StatusCause = {
    field?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
  };
  type StatusDetails = {
    causes?: MetaV1.StatusCause[] | undefined;
    group?: string | undefined;
    kind?: string | undefined;
    name?: string | undefined;
    retryAfterSeconds?: number | undefined;
    uid?: string | undefined;
  };
  type WatchEvent = {
    object: JsonObject;
    type: string;
  };
}

export namespace ApiregistrationV1 {
  type APIService = {
    readonly [objectType]?: APIService;
    apiVersion?: Known<'apiregistration.k8s.io/v1'> | undefined;
    kind?: Known<'APIService'> | undefined;
    metadata?: MetaV1.ObjectMeta | undefined;
    spec: ApiregistrationV1.APIServiceSpec;
    status?: ApiregistrationV1.APIServiceStatus | undefined;
  };
  type APIServiceCondition = {
    lastTransitionTime?: string | undefined;
    message?: string | undefined;
    reason?: string | undefined;
    status: string;
    type: string;
  };
  type APIServiceList = {
    readonly [objectType]?: APIServiceList;
    apiVersion?: Known<'apiregistration.k8s.io/v1'> | undefined;
    items: ApiregistrationV1.APIService[];
    kind?: Known<'APIServiceList'> | undefined;
    metadata?: MetaV1.ListMeta | undefined;
  };
  type APIServiceSpec = {
    caBundle?: string | undefined;
    group?: string | undefined;
    groupPriorityMinimum: number;
    insecureSkipTLSVerify?: boolean | undefined;
    service?: ApiregistrationV1.ServiceReference | undefined;
    version?: string | undefined;
    versionPriority: number;
  };
  type APIServiceStatus = {
    conditions?: ApiregistrationV1.APIServiceCondition[] | undefined;
  };
  type ServiceReference = {
    name?: string | undefined;
    namespace?: string | undefined;
    port?: number | undefined;
  };
}

export {};
