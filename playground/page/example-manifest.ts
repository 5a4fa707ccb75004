/** The editor's text when no link supplies another. */
export const exampleManifest = `apiVersion: v1
kind: Pod # It is Pending until the scheduler runs.
metadata:
  name: web
  labels: { app: web }
spec:
  containers:
    - name: nginx
      image: nginx:1.29
      ports:
        - containerPort: 80 # Try 99999.
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports:
    - port: 80
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: site
data:
  greeting: hello
`;
