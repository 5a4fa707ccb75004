webhooks: {}
disableControllers: [deployment-controller]
ignore:
  - { kind: Widget, field: status.attempt }
steps:
  - apply: small.yaml
  # The webhook sets this size.
  - wait:
      { apiVersion: example.com/v1, kind: Widget, metadata: { name: demo }, status: { size: 3 } }
  - patch: { apiVersion: example.com/v1, kind: Widget, metadata: { name: demo }, spec: { size: 1 } }
  - run: test -f crd.yaml && grep -q 'server. https://127.0.0.1' "$KUBECONFIG"
  - advanceTime: 10m
  - delete: small.yaml
  - waitForDeletion: { apiVersion: v1, kind: Secret, metadata: { name: demo } }
