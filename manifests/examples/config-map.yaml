# Settings for the Pod of pod.yaml: stored at /registry/configmaps/default/my-config.
apiVersion: v1
kind: ConfigMap
metadata:
  name: my-config
data:
  color: blue
