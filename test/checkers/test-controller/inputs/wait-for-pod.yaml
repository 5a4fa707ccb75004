steps:
  - apply: small.yaml
  - wait: { apiVersion: v1, kind: Pod, metadata: { name: demo }, status: { phase: Running } }
