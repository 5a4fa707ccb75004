apiVersion: apps/v1
kind: Deployment
metadata:
  name: wiki
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: { app: wiki, version: '{{ .Chart.AppVersion }}' }
  template:
    metadata:
      labels: { app: wiki, version: '{{ .Chart.AppVersion }}' }
    spec:
      containers:
        - name: web
          image: 'example.com/wiki:{{ .Chart.AppVersion }}'
