# Configuration, nodes, namespaces: valid, with as many fields as go together. Each field is then left out, emptied and given wrong values.
apiVersion: v1
kind: ConfigMap
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
data:
  a: b
binaryData:
  c: YQ==
immutable: true
---
apiVersion: v1
kind: Secret
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
type: kubernetes.io/tls
data:
  tls.crt: YQ==
  tls.key: YQ==
---
apiVersion: v1
kind: Secret
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
type: kubernetes.io/dockerconfigjson
data:
  .dockerconfigjson: e30=
stringData:
  a: b
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  holderIdentity: x
  leaseDurationSeconds: 10
  leaseTransitions: 1
  renewTime: '2026-01-01T00:00:00.000000Z'
  acquireTime: '2026-01-01T00:00:00.000000Z'
---
apiVersion: v1
kind: Node
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  podCIDR: 10.1.0.0/24
  podCIDRs:
    - 10.1.0.0/24
  providerID: x
  unschedulable: false
  taints:
    - key: a
      value: b
      effect: NoSchedule
---
apiVersion: v1
kind: Namespace
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  finalizers:
    - kubernetes
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
secrets:
  - name: x
imagePullSecrets:
  - name: 'y'
automountServiceAccountToken: false
---
apiVersion: events.k8s.io/v1
kind: Event
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
eventTime: '2026-01-01T00:00:00.000000Z'
type: Normal
reason: R
action: A
reportingController: a.b/c
reportingInstance: i
note: 'n'
regarding:
  kind: Pod
  namespace: default
  name: x
