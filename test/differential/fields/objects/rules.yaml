# What rules over other objects: valid, with as many fields as go together. Each field is then left out, emptied and given wrong values.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  hard:
    cpu: '1'
    requests.memory: 1Gi
    pods: '3'
    count/deployments.apps: '2'
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [a]
---
apiVersion: v1
kind: LimitRange
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  limits:
    - type: Container
      max:
        cpu: '2'
      min:
        cpu: 1m
      default:
        cpu: '1'
      defaultRequest:
        cpu: 500m
      maxLimitRequestRatio:
        cpu: '4'
    - type: PersistentVolumeClaim
      min:
        storage: 1Gi
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
rules:
  - apiGroups:
      - ''
    resources:
      - pods
    verbs:
      - get
    resourceNames:
      - a
  - nonResourceURLs:
      - /x/*
    verbs:
      - get
aggregationRule:
  clusterRoleSelectors:
    - matchLabels:
        app: web
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: view
subjects:
  - kind: User
    apiGroup: rbac.authorization.k8s.io
    name: u
  - kind: ServiceAccount
    name: s
    namespace: default
  - kind: Group
    name: g
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
value: 10
globalDefault: false
preemptionPolicy: Never
description: x
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: foos.example.com
  labels:
    app: web
  annotations:
    a: b
spec:
  group: example.com
  scope: Namespaced
  preserveUnknownFields: false
  names:
    plural: foos
    singular: foo
    kind: Foo
    listKind: FooList
    shortNames:
      - fo
    categories:
      - all
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions:
        - v1
      clientConfig:
        service: { name: a, namespace: b, path: /c, port: 443 }
  versions:
    - name: v1
      served: true
      storage: true
      deprecated: true
      deprecationWarning: old
      subresources:
        status: {}
        scale:
          {
            specReplicasPath: .spec.replicas,
            statusReplicasPath: .status.replicas,
            labelSelectorPath: .status.selector,
          }
      selectableFields:
        - { jsonPath: .spec.a }
      additionalPrinterColumns:
        - { name: A, type: string, jsonPath: .spec.a, format: '', description: d, priority: 1 }
      schema:
        openAPIV3Schema:
          {
            type: object,
            properties:
              {
                spec:
                  {
                    type: object,
                    required: [a],
                    properties:
                      {
                        a:
                          {
                            type: string,
                            pattern: ^a,
                            default: ab,
                            enum: [ab, ac],
                            minLength: 1,
                            maxLength: 10,
                          },
                        replicas:
                          {
                            type: integer,
                            format: int32,
                            minimum: 1,
                            exclusiveMinimum: true,
                            multipleOf: 2,
                          },
                        l:
                          {
                            type: array,
                            maxItems: 5,
                            x-kubernetes-list-type: map,
                            x-kubernetes-list-map-keys: [k],
                            items:
                              { type: object, required: [k], properties: { k: { type: string } } },
                          },
                        m:
                          {
                            type: object,
                            additionalProperties: { type: integer },
                            maxProperties: 3,
                          },
                        p: { type: object, x-kubernetes-preserve-unknown-fields: true },
                        ios:
                          {
                            x-kubernetes-int-or-string: true,
                            anyOf: [{ type: integer }, { type: string }],
                          },
                        'n': { type: string, nullable: true, format: date-time },
                        e:
                          {
                            type: object,
                            x-kubernetes-embedded-resource: true,
                            x-kubernetes-preserve-unknown-fields: true,
                          },
                      },
                    x-kubernetes-validations:
                      [
                        {
                          rule: self.a == "ab",
                          message: 'no',
                          reason: FieldValueInvalid,
                          fieldPath: .a,
                        },
                        { rule: self.a == oldSelf.a, messageExpression: '"x" + self.a' },
                      ],
                  },
                status:
                  {
                    type: object,
                    properties: { replicas: { type: integer }, selector: { type: string } },
                  },
              },
          }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
webhooks:
  - name: a.b.c
    clientConfig:
      url: https://a.b/c
    rules:
      - apiGroups: ['']
        apiVersions: [v1]
        resources: [pods/status]
        operations: [CREATE]
        scope: Namespaced
    failurePolicy: Fail
    matchPolicy: Exact
    namespaceSelector:
      matchLabels:
        app: web
    objectSelector:
      matchLabels:
        app: web
    sideEffects: None
    timeoutSeconds: 3
    admissionReviewVersions:
      - v1
    matchConditions:
      - name: x
        expression: object.metadata.name == "a"
  - name: d.b.c
    clientConfig:
      service:
        name: a
        namespace: b
        path: /c
        port: 1
      caBundle: YQ==
    sideEffects: NoneOnDryRun
    admissionReviewVersions:
      - v1beta1
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
webhooks:
  - name: a.b.c
    clientConfig:
      url: https://a.b/c
    rules:
      - apiGroups: ['*']
        apiVersions: ['*']
        resources: ['*/*']
        operations: ['*']
    reinvocationPolicy: IfNeeded
    sideEffects: None
    admissionReviewVersions:
      - v1
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    namespaceSelector:
      matchLabels:
        app: web
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments]
        operations: [CREATE]
        resourceNames: [x]
    excludeResourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments]
        operations: [UPDATE]
  matchConditions:
    - name: a
      expression: 'true'
  variables:
    - name: v
      expression: object.spec.replicas
  validations:
    - expression: variables.v > 1
      message: 'no'
      reason: Invalid
    - expression: object.spec.replicas > params.data.x.size()
      messageExpression: '"a"'
  auditAnnotations:
    - key: k
      valueExpression: '"x"'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  policyName: p
  validationActions:
    - Deny
    - Audit
  paramRef:
    name: x
    namespace: 'y'
    parameterNotFoundAction: Deny
  matchResources:
    objectSelector:
      matchLabels:
        app: web
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments]
        operations: [CREATE]
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  priorityLevelConfiguration:
    name: x
  matchingPrecedence: 100
  distinguisherMethod:
    type: ByUser
  rules:
    - subjects:
        - { kind: User, user: { name: x } }
      resourceRules:
        - { verbs: [get], apiGroups: [''], resources: [pods], namespaces: ['*'] }
      nonResourceRules:
        - { verbs: [get], nonResourceURLs: [/x] }
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  type: Limited
  limited:
    nominalConcurrencyShares: 3
    lendablePercent: 10
    borrowingLimitPercent: 10
    limitResponse:
      type: Queue
      queuing:
        queues: 10
        handSize: 2
        queueLengthLimit: 5
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1.x.y
  labels:
    app: web
  annotations:
    a: b
spec:
  group: x.y
  version: v1
  groupPriorityMinimum: 10
  versionPriority: 10
  insecureSkipTLSVerify: true
  service:
    name: a
    namespace: b
    port: 443
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
handler: x
overhead:
  podFixed:
    cpu: 1m
scheduling:
  nodeSelector:
    a: b
  tolerations:
    - key: x
      operator: Exists
