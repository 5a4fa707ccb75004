// Builders for the objects that the tests of `try` install.
import { cronJob, deployment, podTemplate } from '../../support/objects/workloads.ts';

export const object =
  (apiVersion, kind) =>
  (name, fields = {}, metadata = {}) => ({
    apiVersion,
    kind,
    metadata: { name, ...metadata },
    ...fields,
  });
export const secret = object('v1', 'Secret');
export const configMap = object('v1', 'ConfigMap');
export const account = object('v1', 'ServiceAccount');
const rbac = 'rbac.authorization.k8s.io';
export const ingress = object('networking.k8s.io/v1', 'Ingress');
export const networkPolicy = object('networking.k8s.io/v1', 'NetworkPolicy');

export const template = (name, container = {}, spec = {}) =>
  podTemplate(name, { containers: [{ name: 'app', image: 'nginx', ...container }], ...spec });
export const app = (name, container = {}, spec = {}) =>
  deployment(name, { template: template(name, container, spec) });
export const nightly = (name, container = {}, spec = {}) =>
  cronJob(name, {
    schedule: '0 0 1 1 *',
    jobTemplate: {
      spec: { template: template(name, container, { restartPolicy: 'Never', ...spec }) },
    },
  });
export const binding = (name, kind, role, ...subjects) =>
  object(`${rbac}/v1`, 'RoleBinding')(name, {
    roleRef: { apiGroup: rbac, kind, name: role },
    subjects,
  });
export const accountWith = (name, verb, resource) => [
  account(name),
  object(`${rbac}/v1`, 'Role')(name, {
    rules: [{ apiGroups: [''], verbs: [verb], resources: [resource] }],
  }),
  binding(name, 'Role', name, { kind: 'ServiceAccount', name }),
];
export const crd = (group, kind, description = '') =>
  object('apiextensions.k8s.io/v1', 'CustomResourceDefinition')(
    `${kind.toLowerCase()}s.${group}`,
    {
      spec: {
        group,
        scope: 'Namespaced',
        names: { kind, plural: `${kind.toLowerCase()}s` },
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            schema: {
              openAPIV3Schema: {
                type: 'object',
                description,
                'x-kubernetes-preserve-unknown-fields': true,
              },
            },
          },
        ],
      },
    },
    { annotations: { 'api-approved.kubernetes.io': 'unapproved, for a test' } },
  );
export const custom = (group, kind, name, spec = {}) => [
  crd(group, kind),
  object(`${group}/v1`, kind)(name, { spec }),
];
export const usesSecret = (name) => ({ envFrom: [{ secretRef: { name } }] });
export const http = { ports: [{ name: 'http', containerPort: 8080 }] };
