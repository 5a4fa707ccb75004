apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: { name: widgets }
webhooks:
  - name: widgets.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: { service: { namespace: system, name: webhook }, caBundle: Cg== }
    rules:
      - { apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [widgets] }
