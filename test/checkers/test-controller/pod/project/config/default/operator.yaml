apiVersion: v1
kind: ServiceAccount
metadata: { name: operator, namespace: system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: operator }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit }
subjects: [{ kind: ServiceAccount, name: operator, namespace: system }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings, namespace: system }
data: { level: info, PATH: /nowhere }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: serving, namespace: system }
spec: { secretName: serving-cert, dnsNames: [webhook.system.svc] }
---
apiVersion: v1
kind: Service
metadata: { name: webhook, namespace: system }
spec:
  selector: { app: operator }
  ports: [{ port: 443, targetPort: webhook }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: operator
  annotations: { cert-manager.io/inject-ca-from: system/serving }
webhooks:
  - name: names.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: { service: { name: webhook, namespace: system } }
    rules:
      [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [secrets, pods] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: operator, namespace: system }
spec:
  replicas: 2
  selector: { matchLabels: { app: operator } }
  template:
    metadata: { labels: { app: operator } }
    spec:
      serviceAccountName: operator
      containers:
        - { name: kube-rbac-proxy, image: proxy }
        - name: operator
          image: operator
          command: [/operator]
          args: [--leader-elect, --certs=/frontdesk-test/certs, --namespace=$(POD_NAMESPACE)]
          ports: [{ name: webhook, containerPort: 443 }]
          envFrom: [{ configMapRef: { name: settings } }]
          env:
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: NODE_OPTIONS, value: --require=/frontdesk-test/missing.js }
          volumeMounts:
            - { name: certs, mountPath: /frontdesk-test/certs }
            - { name: settings, mountPath: /etc/frontdesk-test }
            - { name: settings, mountPath: /frontdesk-level, subPath: level }
            - { name: settings, mountPath: /usr/bin }
      volumes:
        - { name: certs, secret: { secretName: serving-cert } }
        - { name: settings, configMap: { name: settings } }
