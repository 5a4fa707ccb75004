// The files that the tests of the language server edit.
import { dump } from 'js-yaml';

export const deployment = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
        - name: web
          image: nginx
`;

/** Line 6 has the unknown field. */
export const misspelled = deployment.replace('replicas', 'replica');

export const crd = (sizeType) => `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  names: {kind: Widget, plural: widgets}
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, properties: {size: {type: ${sizeType}}}}
`;

export const widget =
  'apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: a}\nspec: {size: big}\n';

/** The overlay needs a build. Line 9 of its patch names the container. */
export const overlay = {
  'base/kustomization.yaml': 'resources: [web.yaml]\n',
  'base/web.yaml': deployment,
  'prod/kustomization.yaml': 'resources: [../base]\npatches:\n  - path: patch.yaml\n',
  'prod/patch.yaml': `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  template:
    spec:
      containers:
        - name: web
          imagePullPolicy: Always
`,
};

export const fluxKustomization = (path, spec = {}) =>
  dump({
    apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
    kind: 'Kustomization',
    metadata: { name: path, namespace: 'flux-system' },
    spec: { sourceRef: { kind: 'GitRepository', name: 'flux-system' }, path: `./${path}`, ...spec },
  });

/** Returns an item of `patches` that gives a Deployment its image. */
export const imagePatch = (name) => ({
  target: { kind: 'Deployment', name },
  patch: dump([{ op: 'add', path: '/spec/template/spec/containers/0/image', value: 'nginx' }]),
});
