apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: passwords.example.com
spec:
  group: example.com
  names: { kind: Password, plural: passwords }
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                bytes: { type: integer, minimum: 16 }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: passwords
  namespace: default
---
# The tests run the operator with exactly these permissions.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: passwords
rules:
  - { apiGroups: [example.com], resources: [passwords], verbs: [list, watch, patch] }
  - { apiGroups: [''], resources: [secrets, events], verbs: [create] }
  # kopf watches namespaces and CRDs to discover what it should handle.
  - { apiGroups: [''], resources: [namespaces], verbs: [list, watch] }
  - {
      apiGroups: [apiextensions.k8s.io],
      resources: [customresourcedefinitions],
      verbs: [list, watch],
    }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: passwords
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: passwords }
subjects:
  - { kind: ServiceAccount, name: passwords, namespace: default }
