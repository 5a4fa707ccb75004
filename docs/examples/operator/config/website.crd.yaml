apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: websites.example.com
spec:
  group: example.com
  scope: Namespaced
  names: { kind: Website, plural: websites, singular: website }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Domain, type: string, jsonPath: .spec.domain }
        - { name: Ready, type: integer, jsonPath: .status.readyReplicas }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [domain, image]
              properties:
                domain:
                  type: string
                  format: hostname
                  # The finalizer releases only the current domain, so an earlier one would leak.
                  x-kubernetes-validations:
                    - { rule: self == oldSelf, message: the domain cannot change }
                image: { type: string, minLength: 1 }
                replicas: { type: integer, minimum: 0, default: 1 }
            status:
              type: object
              properties:
                readyReplicas: { type: integer }
                observedGeneration: { type: integer }
