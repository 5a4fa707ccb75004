apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  clusterIP: None
  selector: { app: db }
---
apiVersion: v1
kind: Service
metadata: { name: front }
spec:
  selector: { app: db }
  ports: [{ port: 8080, targetPort: http }]
---
apiVersion: v1
kind: Service
metadata: { name: empty }
spec:
  selector: { app: none }
  ports: [{ port: 80 }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { level: info }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  replicas: 2
  serviceName: db
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      initContainers: [{ name: migrate, image: example.com/migrate:1 }]
      containers:
        - name: db
          image: example.com/db:1
          command: [/usr/local/bin/db, '--listen=$(POD_IP)']
          env: [{ name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }]
          ports: [{ name: http, containerPort: 80 }]
          startupProbe: { tcpSocket: { port: 80 } }
          readinessProbe:
            {
              httpGet: { path: /health, port: http },
              periodSeconds: 1,
              timeoutSeconds: 10,
              failureThreshold: 1,
            }
          livenessProbe: { exec: { command: [check] } }
          volumeMounts:
            - { name: data, mountPath: /claim }
            - { name: settings, mountPath: /etc/db }
            - { name: scratch, mountPath: /var/lib/scratch }
      volumes:
        - { name: settings, configMap: { name: settings } }
        - { name: scratch, emptyDir: {} }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
