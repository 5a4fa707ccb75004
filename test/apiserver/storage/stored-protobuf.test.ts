import { bodyOf, encodeObject } from '../../../apiserver/schema/protobuf/encode.ts';
import { Codec } from '../../../apiserver/storage/codec.ts';
import {
  decodeStoredProtobuf,
  isProtobuf,
  protobufToJson,
} from '../../../apiserver/storage/stored-protobuf.ts';
import { parse } from './widget-storage.ts';

/** Encodes an object in its stable version, in an envelope that names `storedVersion`. */
function stored(object, storedVersion = object.apiVersion) {
  return Buffer.from(bodyOf({ ...encodeObject(object), apiVersion: storedVersion }));
}

it.each([
  ['admissionregistration.k8s.io', 'v1beta1', 'ValidatingAdmissionPolicy'],
  ['admissionregistration.k8s.io', 'v1beta1', 'ValidatingAdmissionPolicyBinding'],
  ['autoscaling', 'v2beta2', 'HorizontalPodAutoscaler'],
  ['batch', 'v1beta1', 'CronJob'],
  ['certificates.k8s.io', 'v1beta1', 'ClusterTrustBundle'],
  ['discovery.k8s.io', 'v1beta1', 'EndpointSlice'],
  ['flowcontrol.apiserver.k8s.io', 'v1beta3', 'FlowSchema'],
  ['networking.k8s.io', 'v1beta1', 'IngressClass'],
  ['resource.k8s.io', 'v1beta2', 'DeviceClass'],
])('a value of %s/%s %s is read with the message of the stable version', (group, version, kind) => {
  const object = { apiVersion: `${group}/${version.slice(0, 2)}`, kind, metadata: { name: 'a' } };
  const apiVersion = `${group}/${version}`;
  expect(parse(protobufToJson(stored(object, apiVersion)))).toEqual({ ...object, apiVersion });
});

it('a value is shown as it is if its beta version has other field numbers, or it is not protobuf', () => {
  const ingress = stored(
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress' },
    'networking.k8s.io/v1beta1',
  );
  for (const value of [ingress, Buffer.from('{}')]) expect(protobufToJson(value)).toBe(value);
  expect(isProtobuf(Buffer.from('k8s:enc:'))).toBe(false);
});

it.each([
  [
    'apps/v1',
    'StatefulSet',
    { spec: { volumeClaimTemplates: [{}] } },
    { spec: { volumeClaimTemplates: [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim' }] } },
  ],
  ['apps/v1', 'StatefulSet', {}, {}],
  ['v1', 'PersistentVolumeClaim', { status: {} }, { status: { phase: 'Pending' } }],
  ['v1', 'PersistentVolumeClaim', { status: { phase: 'Bound' } }, {}],
  ['v1', 'Pod', { status: {} }, {}],
  ['discovery.k8s.io/v1', 'EndpointSlice', { endpoints: [{ zone: 'a' }] }, {}],
])('a %s %s with %j gains %j, as in kube-apiserver', (apiVersion, kind, fields, added) => {
  const object = { apiVersion, kind, ...fields };
  expect(decodeStoredProtobuf(stored(object))).toEqual({ ...object, ...added });
});

it('the fields 5 and 7 of a v1beta1 endpoint are its topology and its hints', () => {
  const [forZone, forNode] = ['\n\u0003\n\u0001a', '\u0012\u0003\n\u0001b'];
  const endpoints = [{ deprecatedTopology: { a: 'b' } }, { zone: forZone + forNode }, { zone: '' }];
  const value = stored(
    { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', endpoints },
    'discovery.k8s.io/v1beta1',
  );
  expect(decodeStoredProtobuf(value).endpoints).toEqual([
    { topology: { a: 'b' } },
    { hints: { forZones: [{ name: 'a' }] } },
    { hints: {} },
  ]);
});

it.each([
  ['batch/v1', true, undefined],
  ['batch/v1beta1', false, true],
])(
  'the codec upgrades a value of %s only if that is not the storage version',
  (version, isStoredForm, isUpgraded) => {
    const type = { apiVersion: 'batch/v1', kind: 'CronJob' };
    const upgrade = (object) => ({ ...object, isUpgraded: true });
    const codec = new Codec({
      ...type,
      storedApiVersion: 'batch/v1',
      storedKind: 'CronJob',
      upgrade,
    });
    const value = stored({ ...type, metadata: { name: 'a' } }, version);
    const expected = { ...type, metadata: { name: 'a', resourceVersion: '7' }, isUpgraded };
    expect([
      codec.isStoredForm(value),
      codec.decode(value, 7),
      parse(codec.toServedBytes(value, 7)),
    ]).toEqual([isStoredForm, expected, expected]);
  },
);
