apiVersion: v1
kind: ServiceAccount
metadata: { name: widgets }
---
# The controller never lists Secrets. With the bug password-twice, it needs to update them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: widgets }
rules:
  - { apiGroups: [example.com], resources: [widgets], verbs: [list, watch] }
  - { apiGroups: [example.com], resources: [widgets/status], verbs: [patch] }
  - { apiGroups: [''], resources: [configmaps, secrets], verbs: [list, create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: widgets }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: widgets }
subjects: [{ kind: ServiceAccount, name: widgets }]
