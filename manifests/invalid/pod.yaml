# The server rejects this Pod, because its port is out of range.
apiVersion: v1
kind: Pod
metadata:
  name: broken
spec:
  containers:
    - name: main
      image: nginx:1.29
      ports:
        - containerPort: 80800
