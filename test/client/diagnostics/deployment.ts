// A valid manifest, into which tests put mistakes.
export const deployment = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels:
    version: v1
spec:
  replicas: 2
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
        - name: web
          image: nginx:1.27
          imagePullPolicy: Always
          ports:
            - containerPort: 80
          env:
            - name: MODE
              value: prod
            - name: PORT
              value: "8080"
          resources:
            limits:
              memory: 512Mi
`;
