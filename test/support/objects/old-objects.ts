// Stored values that need a conversion or a default, with the field as kube-apiserver 1.34 serves it.
import { bodyOf, encodeObject } from '../../../apiserver/schema/protobuf/encode.ts';

/** Encodes an object with the field numbers of its own version, under the name of `storedVersion`. */
function encode(object, storedVersion: string): Buffer {
  const field = (tag: number, bytes: Buffer) =>
    Buffer.concat([Buffer.of(tag, bytes.length), bytes]);
  const body = Buffer.from(bodyOf(encodeObject(object)!));
  const type = [field(0x0a, Buffer.from(storedVersion)), field(0x12, Buffer.from(object.kind))];
  return Buffer.concat([
    body.subarray(0, 4),
    field(0x0a, Buffer.concat(type)),
    body.subarray(6 + body[5]),
  ]);
}

function stored(apiVersion: string, kind: string, name: string, content: object) {
  const resource = `${kind.toLowerCase()}s`;
  const isCore = apiVersion === 'v1';
  const object = { apiVersion, kind, metadata: { name, namespace: 'shop' }, ...content };
  return {
    key: `${resource}/shop/${name}`,
    path: `/${isCore ? 'api' : 'apis'}/${apiVersion}/namespaces/shop/${resource}/${name}`,
    value: encode(object, isCore ? apiVersion : `${apiVersion}beta1`),
  };
}

const budget = (name: string, selector: object | undefined, served: object | undefined) => ({
  ...stored('policy/v1', 'PodDisruptionBudget', name, { spec: { minAvailable: 1, selector } }),
  field: 'spec',
  expected: { minAvailable: 1, selector: served },
});

const marker = (operator: string) => ({
  matchExpressions: [
    { key: 'pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match', operator },
  ],
});
const [zone, hostname] = ['topology.kubernetes.io/zone', 'kubernetes.io/hostname'];
const address = { addresses: ['10.0.0.1'], conditions: {} };

export const oldObjects = [
  {
    ...stored('v1', 'PersistentVolumeClaim', 'pending', { spec: {}, status: {} }),
    field: 'status',
    expected: { phase: 'Pending' },
  },
  budget('none', {}, marker('Exists')),
  budget('all', marker('DoesNotExist'), {}),
  budget('unset', undefined, undefined),
  budget('web', { matchLabels: { app: 'web' } }, { matchLabels: { app: 'web' } }),
  {
    ...stored('discovery.k8s.io/v1', 'EndpointSlice', 'web', {
      addressType: 'IPv4',
      endpoints: [
        { ...address, nodeName: 'n1', deprecatedTopology: { [zone]: 'a', [hostname]: 'n1' } },
        // In v1beta1, the number of `zone` belongs to `hints`.
        { ...address, deprecatedTopology: { [hostname]: 'n2' }, zone: '\n\x03\n\x01b' },
      ],
    }),
    field: 'endpoints',
    expected: [
      { ...address, nodeName: 'n1', zone: 'a' },
      {
        ...address,
        deprecatedTopology: { [hostname]: 'n2' },
        hints: { forZones: [{ name: 'b' }] },
      },
    ],
  },
];
