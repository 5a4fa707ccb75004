apiVersion: extensions/v1beta1
kind: Deployment
metadata:
  name: old-group
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers: [{ name: web, image: nginx }]
---
apiVersion: v1
kind: Deployment
metadata:
  name: no-group
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers: [{ name: web, image: nginx }]
---
apiVersion: apps/v1
kind: Deploymnet
metadata:
  name: typo
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers: [{ name: web, image: nginx }]
---
apiVersion: v1
kind: svc
metadata:
  name: short-name
spec: { ports: [{ port: 80 }] }
---
apiVersion: v1
kind: deployment
metadata:
  name: both
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers: [{ name: web, image: nginx }]
---
apiVersion: policy/v1beta1
kind: PodSecurityPolicy
metadata:
  name: removed
---
apiVersion: example.com
kind: Widget
metadata:
  name: no-version
---
apiVersion: example/v1
kind: Widget
metadata:
  name: no-dot
---
apiVersion: v1
kind: Widget
metadata:
  name: unserved
---
apiversion: v1
kind: ConfigMap
metadata:
  name: key
---
apiVersion: v1
metadata:
  name: no-kind
---
metadata: { name: neither }
spec: {}
---
apiVersion: apps.k8s.io/v1
kind: Deployment
metadata:
  name: invented-group
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers: [{ name: web, image: nginx }]
---
apiVersion: networking.io/v1
kind: Ingress
metadata:
  name: invented-group
spec:
  defaultBackend: { service: { name: web, port: { number: 80 } } }
---
# These are kinds of other projects.
apiVersion: serving.knative.dev/v1
kind: Service
metadata:
  name: knative
spec: {}
---
apiVersion: config.openshift.io/v1
kind: Ingress
metadata:
  name: openshift
spec: {}
---
apiVersion: networking.gke.io/v1
kind: NetworkPolicy
metadata:
  name: cluster
spec: {}
---
# istioctl reads this.
apiVersion: install.istio.io/v1alpha1
kind: IstioOperator
spec: { profile: minimal }
---
# Kubernetes has removed the whole groups of these kinds.
apiVersion: settings.k8s.io/v1alpha1
kind: PodPreset
metadata:
  name: time-zone
spec: {}
---
apiVersion: auditregistration.k8s.io/v1alpha1
kind: AuditSink
metadata:
  name: sink
spec: {}
---
# This is another project's kind.
apiVersion: redhatcop.redhat.io/v1alpha1
kind: PodPreset
metadata:
  name: time-zone
spec: {}
