// The values that the cases give to a field. The first of each list is valid in most places.
import { microTime, minimalFields, time, uid } from './base-objects.ts';
import { mapKey } from './schema.ts';

/** Unlike structuredClone, this drops undefined fields and copies a shared value for each use. */
export const clone = (value) => JSON.parse(JSON.stringify(value));

const stringsByField = [
  [
    /^ip$|IPs?$|^address(es)?$|^nameservers$/,
    [
      '10.1.0.1',
      '10.0.0.77',
      'fd00::1',
      'FD00:0::1',
      '010.1.0.1',
      '10.1.0.256',
      '127.0.0.1',
      '0.0.0.0',
      '10.1.0.0/24',
      'None',
    ],
  ],
  [
    /cidr|Ranges$|^except$|^ips$/i,
    [
      '10.1.0.0/16',
      '10.1.2.0/24',
      '10.1.0.5/16',
      '10.1.0.1',
      'fd00::/112',
      '0.0.0.0/0',
      '10.1.0.0/33',
      ' 10.1.0.0/16',
    ],
  ],
  [
    /^fieldPath$/,
    [
      'metadata.name',
      'metadata.labels',
      "metadata.labels['app']",
      'spec.nodeName',
      'status.podIPs',
      'status.phase',
    ],
  ],
  [/^jsonPath$|(Replicas|Selector)Path$/, ['.spec.size', '.status.size', 'spec.size', '.spec.a[']],
  [
    /path|directory|Dir$|URLs$|localhostProfile/i,
    ['data', '/data', '/data/', '../data', '/a/../b', '/a//b', '/a/*'],
  ],
  [/^url$/, ['https://127.0.0.1/web', 'http://127.0.0.1/web', 'https://127.0.0.1/web?a=1']],
  [/^(message|value)Expression$/, ["'web'", 'true', 'object.']],
  [/^expression$|^rule$/, ['true', "'web'", 'object.', 'unknown == 1']],
  [/^apiVersions?$/, ['v1', 'apps/v1', 'a/b/c', 'apps/']],
  [/^kind$/, ['Thing', 'User', 'Group', 'Role', 'Event', 'PersistentVolumeClaim']],
  [/^uid$/i, [uid]],
  [/^status$/, ['True', 'False', 'Unknown', 'true']],
  [
    /^type$/,
    [
      'Ready',
      'Complete',
      'Failed',
      'Approved',
      'Pod',
      'object',
      'array',
      'kubernetes.io/basic-auth',
      'kubernetes.io/dockerconfigjson',
    ],
  ],
  [/^operator$/, ['In', 'NotIn', 'Exists', 'DoesNotExist', 'in']],
  [
    /^image$/,
    ['web:2', 'web:latest', 'Web:latest', 'localhost:5000/web', `web@sha256:${'a'.repeat(64)}`],
  ],
  [/^resource$/, ['things', 'requests.memory', 'limits.hugepages-2Mi']],
  [
    /^schedule$/,
    [
      '*/5 * * * *',
      '@daily',
      '@every 1h',
      '0 0 * * 7',
      '0 0 * * MON',
      '* * * * * *',
      'TZ=UTC 0 * * * *',
    ],
  ],
  [/^timeZone$/, ['Europe/Berlin', 'europe/berlin', 'UTC', 'Local', 'PST', '+01:00']],
  [/Indexes$/, ['0', '0-1', '1,0', '0-9']],
  [/^finalizers$/, ['example.com/web', 'orphan', 'kubernetes', 'example.com']],
  [
    /host|externalName|searches/i,
    ['web', '*.example.com', 'example.com.', '10.1.0.1', 'example.com:80'],
  ],
  [/^(key|topologyKey)$/, ['web', 'beta.kubernetes.io/os', 'node-role.kubernetes.io/master']],
  [/LabelKeys$/, ['web', 'app']],
];
const strings = [
  'web',
  '',
  'Web',
  'Bad_Name!',
  'web.example.com',
  'example.com/web',
  '1web',
  'web ',
  '*',
  'a'.repeat(64),
  'a'.repeat(254),
  'a'.repeat(1100),
  7,
];
const integers = [1, 0, -1, 2, 101, 644, 3600, 30080, 65536, 2 ** 31 - 1, 2 ** 31, '1'];
const valuesByType = {
  Quantity: ['1', '0', '-1', '100m', '0.5', '1.5Gi', '1024Mi', '0.0001', '1GB', '', 3],
  IntOrString: [1, 0, -1, 65536, 'http', 'HTTP', '80', '0%', '25%', '101%', '', 'a'.repeat(16)],
  Time: [time, '2019-01-02T03:04:05+02:00', microTime, '2020-01-02', ''],
  MicroTime: [microTime, '2021-01-02T03:04:05.000006+02:00', time, ''],
};
const mapKeys = [
  'other',
  '',
  'Bad Key!',
  'UPPER_case',
  'example.com/web',
  'a/b/c',
  '..',
  'a'.repeat(64),
  'a'.repeat(254),
];
const resourceNames = [
  'memory',
  'storage',
  'ephemeral-storage',
  'hugepages-2Mi',
  'example.com/gpu',
  'CPU',
  'gpu',
  'pods',
  'requests.cpu',
  'count/pods',
];
// Keys that mean something to the server. The schema does not list them.
const wellKnownKeys = {
  annotations: {
    'container.apparmor.security.beta.kubernetes.io/web': 'runtime/default',
    'seccomp.security.alpha.kubernetes.io/pod': 'runtime/default',
    'controller.kubernetes.io/pod-deletion-cost': '5',
    'kubernetes.io/config.mirror': 'a',
    'scheduler.alpha.kubernetes.io/critical-pod': '',
    'service.kubernetes.io/topology-aware-hints': 'auto',
    'service.beta.kubernetes.io/load-balancer-source-ranges': '10.1.0.0/16',
    'kubernetes.io/ingress.class': 'web',
    'volume.beta.kubernetes.io/storage-class': 'web',
    'kubernetes.io/enforce-mountable-secrets': 'true',
  },
  labels: { 'pod-security.kubernetes.io/enforce': 'baseline', 'beta.kubernetes.io/os': 'linux' },
  nodeSelector: { 'beta.kubernetes.io/os': 'linux' },
};

// These stand for changes that depend on the field's present value.
export const removeField = '<remove>';
export const duplicateItem = '<duplicate the first item>';

function scalarValues(schema, field) {
  if (valuesByType[schema.typeName]) return valuesByType[schema.typeName];
  if (schema.enum) return [...schema.enum, schema.enum.at(-1).toLowerCase(), '', 'Other'];
  if (schema.type === 'boolean') return [true, false, 'true'];
  if (schema.type === 'integer' || schema.type === 'number') return integers;
  if (schema.format === 'byte') return ['d2Vi', '', 'not base64', 'd2U', 'd2Vi\n'];
  if (schema.type !== 'string') return [{ type: 'string' }, {}, 'web', true, []];
  const special = stringsByField.find(([pattern]) => pattern.test(field))?.[1] ?? [];
  const quoted = [...(schema.description ?? '').matchAll(/["'`]([A-Z]\w+)["'`]/g)];
  return [...special, ...strings, ...quoted.map((match) => match[1])];
}

/** Returns the smallest value that is likely to be valid. */
export function minimalValue(schema, field) {
  if (schema.items) return [minimalValue(schema.items, field)];
  if (schema.additionalProperties)
    return { [mapKey(schema)]: minimalValue(schema.additionalProperties, field) };
  if (!schema.properties) return clone(scalarValues(schema, field)[0]);
  const required = (schema.required ?? []).map((name) => [
    name,
    minimalValue(schema.properties[name], name),
  ]);
  return clone({ ...Object.fromEntries(required), ...minimalFields[schema.typeName] });
}

export function valuesFor(schema, field) {
  const good = minimalValue(schema, field);
  if (schema.items) return [good, [], duplicateItem];
  if (schema.properties) return [good, {}];
  if (!schema.additionalProperties) return scalarValues(schema, field);
  const [[key, value]] = Object.entries(good);
  const entries = mapKeys.map((name) => [name, value]);
  if (key === 'cpu') for (const name of resourceNames) entries.push([name, '2Mi'], [name, '100m']);
  for (const entry of Object.entries(wellKnownKeys[field] ?? {}))
    entries.push(entry, [entry[0], 'other']);
  return [good, {}, ...entries.map((entry) => Object.fromEntries([entry]))];
}
