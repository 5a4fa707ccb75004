apiVersion: apps/v1
kind: Deployment
metadata:
  name: misspelled
spec:
  replica: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers: [{ name: web, image: nginx }]
---
apiVersion: v1
kind: Pod
metadata:
  name: case
spec:
  containers:
    - name: web
      image: nginx
      image_pull_policy: Always
---
apiVersion: v1
kind: Pod
metadata:
  name: typo
spec:
  containers:
    - name: web
      image: nginx
      comand: [sh]
---
apiVersion: v1
kind: Pod
metadata:
  name: no-space
spec:
  containers:
    - name: web
      image: nginx
      args: [a]
      securityContext: { runAsUser:1 }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: unindented
  labels:
  app: web
---
apiVersion: v1
kind: Pod
metadata:
  name: too-deep
spec:
  containers:
    - name: web
      image: nginx
      nodeName: a
---
apiVersion: v1
kind: Pod
metadata:
  name: too-shallow
spec:
  containers:
    - name: web
      image: nginx
  imagePullPolicy: Always
---
apiVersion: v1
kind: Pod
metadata:
  name: omitted-map
spec:
  containers:
    - name: web
      image: nginx
      runAsUser: 1
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: nested
spec:
  defaultBackend:
    serviceName: web
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: entry
spec:
  selector: { app: web }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers: [{ name: web, image: nginx }]
---
apiVersion: v1
kind: Pod
metadata:
  name: wrapped
spec:
  containers:
    - name: web
      image: nginx
      resources:
        values: { limits: { cpu: 1 } }
---
apiVersion: v1
kind: Pod
metadata:
  name: choices
spec:
  containers:
    - name: web
      image: nginx
      ports: [{ containerPort: 80, zzz: 1 }]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: top-level
  data: { a: b }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: nbsp
data:
  a: b
---
apiVersion: v1
kind: Secret
metadata:
  name: secret
stringdata:
  password: hunter2
---
# The field belongs in a map that is omitted, so nothing else is reported about that map.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: omitted-map
containers: [{ name: web, image: nginx }]
---
apiVersion: v1
kind: Pod
metadata:
  name: wrong-list
spec:
  containers:
    - name: setup
      image: postgres:17
      envFrom:
        - name: MODE
          value: fast
        - name: NODE
          valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
        - name: settings
    - name: other
      image: a
      env:
        - configMapRef: {name: settings}
