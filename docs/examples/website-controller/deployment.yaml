# Runs the controller in a cluster, with the permissions that it needs.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: website-controller
  namespace: default
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: website-controller
rules:
  - { apiGroups: [example.com], resources: [websites], verbs: [list, watch] }
  - { apiGroups: [example.com], resources: [websites/status], verbs: [patch] }
  - { apiGroups: [''], resources: [configmaps], verbs: [list, watch, create, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: website-controller
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: website-controller }
subjects:
  - { kind: ServiceAccount, name: website-controller, namespace: default }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: website-controller
  namespace: default
spec:
  # Without leader election, only one instance may run at a time.
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels: { app: website-controller }
  template:
    metadata:
      labels: { app: website-controller }
    spec:
      serviceAccountName: website-controller
      containers:
        - { name: controller, image: 'example.com/website-controller:1' }
