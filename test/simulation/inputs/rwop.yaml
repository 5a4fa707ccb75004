apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOncePod], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: d }
spec:
  replicas: 2
  selector: { matchLabels: { app: d } }
  template:
    metadata: { labels: { app: d } }
    spec:
      containers: [{ name: c, image: app, volumeMounts: [{ name: v, mountPath: /v }] }]
      volumes: [{ name: v, persistentVolumeClaim: { claimName: data } }]
