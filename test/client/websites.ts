// A custom resource for the tests of the client.

export const websites = { apiVersion: 'example.com/v1', kind: 'Website' };

const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };

export const websiteCrd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'websites.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Website', plural: 'websites' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
  },
};
