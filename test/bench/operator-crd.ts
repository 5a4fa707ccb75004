// A CRD of the size and shape that operators have: a Pod template with its descriptions, which is
// about 400 kB, lists with merge keys, defaults, CEL rules and a status with conditions.

export const group = 'bench.example.com';

const description =
  'Describes the field at the length of a generated API reference, with its default, the values that it accepts, and what happens to a running workload when it changes.';

const described = (schema: object) => ({ description, ...schema });
const string = described({ type: 'string', maxLength: 253 });
const integer = described({ type: 'integer', format: 'int32' });
const object = (properties: object, more: object = {}) =>
  described({ type: 'object', properties, ...more });
const mapOf = (additionalProperties: object) => described({ type: 'object', additionalProperties });
const listOf = (items: object) => described({ type: 'array', maxItems: 64, items });
const listByKey = (key: string, properties: object, more: object = {}) => ({
  ...listOf(object({ [key]: string, ...properties }, { required: [key], ...more })),
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': [key],
});
const rules = (...expressions: string[]) => ({
  'x-kubernetes-validations': expressions.map((rule) => ({ rule })),
});
const numbered = (prefix: string, count: number, schema: object) =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`${prefix}${at}`, schema]));

/** Stands for the many structs of a Pod, such as probes and volume sources, that few objects set. */
const rareStruct = object({
  ...numbered('text', 8, string),
  ...numbered('number', 3, integer),
  items: listOf(object({ key: string, path: string, mode: integer })),
});

const quantity = {
  anyOf: [{ type: 'integer' }, { type: 'string' }],
  pattern: '^[0-9]+(\\.[0-9]+)?(m|k|[KMGT]i|[MGT])?$',
  'x-kubernetes-int-or-string': true,
};

const containers = listByKey('name', {
  image: string,
  args: listOf(string),
  env: listByKey('name', { value: string, valueFrom: rareStruct }),
  ports: listByKey('name', { containerPort: integer, protocol: { ...string, default: 'TCP' } }),
  resources: object({ requests: mapOf(quantity), limits: mapOf(quantity) }),
  ...numbered('option', 18, rareStruct),
});

const podTemplate = object({
  metadata: object({ labels: mapOf(string) }),
  spec: object({
    containers,
    initContainers: containers,
    ephemeralContainers: containers,
    volumes: listByKey('name', numbered('source', 30, rareStruct)),
    restartPolicy: { ...string, enum: ['Always', 'Never'], default: 'Never' },
    ...numbered('option', 15, rareStruct),
  }),
});

const role = { replicas: { ...integer, minimum: 0 }, minReplicas: integer, template: podTemplate };

const spec = object(
  {
    queue: { ...string, ...rules('self == oldSelf', "self.matches('^[a-z][-a-z0-9]*$')") },
    priority: integer,
    suspend: described({ type: 'boolean', default: false }),
    roles: {
      ...listByKey(
        'name',
        role,
        rules('!has(self.minReplicas) || self.minReplicas <= self.replicas'),
      ),
      maxItems: 8,
    },
  },
  rules(
    'self.roles.exists(role, role.replicas > 0)',
    "self.roles.all(role, role.template.spec.containers.all(it, it.image.contains(':')))",
    'size(self.roles) == size(oldSelf.roles)',
    '!has(self.priority) || self.priority >= 0',
  ),
);

const status = object(
  {
    ready: integer,
    conditions: listByKey('type', {
      status: { ...string, enum: ['True', 'False', 'Unknown'] },
      reason: { ...string, pattern: '^[A-Za-z]+$' },
      message: string,
      lastTransitionTime: described({ type: 'string', format: 'date-time' }),
    }),
  },
  rules('!has(self.ready) || self.ready >= 0'),
);

export const pluralOf = (kind: string): string => `${kind.toLowerCase()}s`;

export const operatorCrd = (kind: string) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${pluralOf(kind)}.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind, plural: pluralOf(kind) },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: { openAPIV3Schema: object({ spec, status }) },
      },
    ],
  },
});

const container = (name: string) => ({
  name,
  image: `registry.example.com/${name}:1.0`,
  args: ['--verbose', '--port=8080'],
  env: ['REGION', 'QUEUE', 'MODE'].map((variable) => ({ name: variable, value: 'default' })),
  ports: [{ name: 'http', containerPort: 8080 }],
  resources: { requests: { cpu: '500m', memory: '1Gi' }, limits: { memory: '1Gi' } },
});

export const operatorObject = (kind: string, name: string, replicas = 2) => ({
  apiVersion: `${group}/v1`,
  kind,
  metadata: { name, labels: { app: name } },
  spec: {
    queue: 'main',
    roles: ['leader', 'worker'].map((roleName) => ({
      name: roleName,
      replicas,
      template: {
        metadata: { labels: { app: name, role: roleName } },
        spec: { containers: [container('app'), container('sidecar')] },
      },
    })),
  },
});
