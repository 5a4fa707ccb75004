# For --authorization-config. The webhook receives a SubjectAccessReview, and returns it with
# `status.allowed` or `status.denied`.
apiVersion: apiserver.config.k8s.io/v1
kind: AuthorizationConfiguration
authorizers:
  - { type: RBAC, name: rbac }
  - type: Webhook
    name: office
    webhook:
      connectionInfo: { type: KubeConfigFile, kubeConfigFile: /etc/frontdesk/office.kubeconfig }
      subjectAccessReviewVersion: v1
      matchConditionSubjectAccessReviewVersion: v1
      matchConditions:
        - expression: request.resourceAttributes.?namespace.orValue('') == 'shared'
      timeout: 3s
      failurePolicy: NoOpinion
