# Volumes and their drivers: valid, with as many fields as go together. Each field is then left out, emptied and given wrong values.
apiVersion: v1
kind: PersistentVolume
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  capacity:
    storage: 1Gi
  accessModes:
    - ReadWriteOnce
  persistentVolumeReclaimPolicy: Retain
  storageClassName: s
  volumeMode: Filesystem
  mountOptions:
    - a
  csi:
    driver: a.b
    volumeHandle: h
    fsType: ext4
    volumeAttributes:
      a: b
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - { matchExpressions: [{ key: z, operator: In, values: [a] }] }
  claimRef:
    namespace: default
    name: x
---
apiVersion: v1
kind: PersistentVolume
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  capacity:
    storage: 1Gi
  accessModes:
    - ReadWriteOnce
  nfs:
    server: s
    path: /p
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  accessModes:
    - ReadWriteMany
  resources:
    requests:
      storage: 1Gi
    limits:
      storage: 2Gi
  selector:
    matchLabels:
      app: web
  storageClassName: s
  volumeMode: Block
  volumeName: v
  dataSource:
    apiGroup: snapshot.storage.k8s.io
    kind: VolumeSnapshot
    name: x
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
provisioner: a.b/c
parameters:
  a: b
reclaimPolicy: Delete
volumeBindingMode: Immediate
allowVolumeExpansion: true
mountOptions:
  - x
allowedTopologies:
  - matchLabelExpressions:
      - key: z
        values: [a]
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  attachRequired: true
  podInfoOnMount: true
  volumeLifecycleModes:
    - Persistent
  fsGroupPolicy: File
  tokenRequests:
    - audience: a
      expirationSeconds: 3600
---
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  drivers:
    - name: a.b
      nodeID: x
      topologyKeys:
        - a
      allocatable:
        count: 3
