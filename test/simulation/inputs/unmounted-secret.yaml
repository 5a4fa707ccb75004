# frontdesk try --simulation-strict -f this-file. No container mounts the volume, so a real kubelet starts the Pod.
apiVersion: v1
kind: Pod
metadata: { name: p }
spec:
  containers: [{ name: c, image: app }]
  volumes: [{ name: tls, secret: { secretName: absent } }]
