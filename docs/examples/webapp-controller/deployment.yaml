# Runs the controller in a cluster, with the permissions that it needs.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: webapp-controller
  namespace: default
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: webapp-controller
rules:
  - { apiGroups: [example.com], resources: [webapps], verbs: [get, list, watch, patch] }
  - { apiGroups: [example.com], resources: [webapps/status], verbs: [update] }
  - { apiGroups: [apps], resources: [deployments], verbs: [list, watch, create, patch] }
  - { apiGroups: [''], resources: [services], verbs: [list, watch, create, patch] }
  - { apiGroups: [''], resources: [secrets], verbs: [list, watch] }
  - { apiGroups: [''], resources: [configmaps], verbs: [list, watch, create, patch, delete] }
  - { apiGroups: [''], resources: [events], verbs: [create, patch] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: webapp-controller
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: webapp-controller }
subjects:
  - { kind: ServiceAccount, name: webapp-controller, namespace: default }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: webapp-controller
  namespace: default
spec:
  replicas: 2
  selector:
    matchLabels: { app: webapp-controller }
  template:
    metadata:
      labels: { app: webapp-controller }
    spec:
      serviceAccountName: webapp-controller
      containers:
        - name: controller
          image: example.com/webapp-controller:1
          env:
            - { name: HEALTH_PORT, value: '8081' }
          livenessProbe:
            httpGet: { path: /healthz, port: 8081 }
          readinessProbe:
            httpGet: { path: /readyz, port: 8081 }
