import { Release } from '../../../apiserver/releases/release.ts';
import { OfflineValidator } from '../../../apiserver/rest/offline-validator.ts';
import { certificateRequest } from '../../support/certificates/certificate-request.ts';
import { configMap, pod, crd } from '../../support/objects/objects.ts';
import { mapOf } from '../patch/sizes.ts';
import { withProperties, widget } from './open-rest.ts';

let validator;
beforeAll(() => {
  validator = new OfflineValidator(new Release({ minor: 36 }));
  validator.addCrd(crd('widgets', 'Widget'));
  const properties = {
    a: { type: 'integer', default: 2, 'x-kubernetes-validations': [{ rule: 'self < 2' }] },
    b: { type: 'string', maxLength: 1 },
  };
  validator.addCrd(
    widgetCrd({ ...withProperties(properties), deprecated: true, deprecationWarning: 'old' }),
  );
});

function widgetCrd(version) {
  const object = crd('widgets', 'Widget');
  Object.assign(object.spec.versions[0], version);
  return object;
}
const core = (kind, content, metadata) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'a', ...metadata },
  ...content,
});
const service = (spec, metadata) =>
  core('Service', { spec: { ports: [{ port: 80 }], ...spec } }, metadata);
const twoFamilies = { ipFamilyPolicy: 'SingleStack', ipFamilies: ['IPv4', 'IPv6'] };
const deprecated = { nodeSelector: { 'beta.kubernetes.io/os': 'linux' } };
const owner = { apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'u' };
const withRule = (rule) =>
  widgetCrd(withProperties({ a: { type: 'integer', 'x-kubernetes-validations': [{ rule }] } }));
const validate = (object) =>
  validator.validateCreate(validator.find(object.apiVersion, object.kind), structuredClone(object));

it.each([
  ['a generated name', configMap(undefined, {}, { generateName: 'a-' }), [], []],
  ['an invalid namespace', configMap('a', {}, { namespace: 'A' }), [/^metadata.namespace/], []],
  ['a Node with a namespace', core('Node', {}, { namespace: 'a' }), [], []],
  ['an Event without a namespace', core('Event', { involvedObject: { namespace: 'b' } }), [], []],
  ['a Binding, which is not stored', core('Binding', {}, { name: '!' }), [], []],
  [
    'a repeated owner',
    configMap('a', {}, { ownerReferences: [owner, owner] }),
    [],
    [/duplicate entries;/],
  ],
  ['a valid Pod', pod('a', deprecated), [], [/deprecated/]],
  ['an invalid Pod', pod('A', deprecated), [/^metadata.name/], []],
  [
    'an overhead without a RuntimeClass',
    pod('a', { overhead: { cpu: '1' } }),
    [/^spec.overhead/],
    [],
  ],
  ['a dual-stack Service', service({ ...twoFamilies, ipFamilyPolicy: 'RequireDualStack' }), [], []],
  ['a Service that no cluster can allocate', service(twoFamilies), [/^spec.ipFamilyPolicy/], []],
  ['the same with an earlier error', service(twoFamilies, { name: 'A' }), [/^metadata.name/], []],
  ['an ExternalName Service', service({ type: 'ExternalName', externalName: 'a.example' }), [], []],
  ['a valid custom resource', widget({ a: 1 }), [], [/^old$/]],
  [
    'a default that breaks a rule, beside another error',
    widget({ b: 'long' }),
    [/^b/, /^a/],
    [/^old$/],
  ],
  ['a CRD with an invalid rule', withRule('x'), [/rule$/], []],
  [
    'the same without a name',
    { ...withRule('x'), metadata: { labels: { a: '!' } } },
    [/^metadata.name/, /^metadata.labels/],
    [],
  ],
  [
    'a CRD whose bound does not fit',
    widgetCrd(withProperties({ a: { type: 'integer', format: 'int32', maximum: 2 ** 40 } })),
    [],
    [/maximum/],
  ],
])('OfflineValidator judges %s', (_, object, fields, warnings) => {
  const verdict = validate(object);
  expect(verdict.errors.map(({ field }) => field)).toEqual(
    fields.map((it) => expect.stringMatching(it)),
  );
  expect(verdict.warnings).toEqual(warnings.map((it) => expect.stringMatching(it)));
});

it('OfflineValidator skips the rules of the kind after 1,000 errors', () => {
  expect(
    validate(configMap('a', { '!': '' }, { labels: mapOf(1000, '!') })).errors.at(-1).field,
  ).toBe('metadata.labels');
});

it('OfflineValidator has the kinds of its release, which no CRD replaces', () => {
  const leases = crd('leases', 'Lease');
  leases.spec.group = 'coordination.k8s.io';
  validator.addCrd(leases);
  expect(validator.resources.filter((it) => it.isCustom).map((it) => it.kind)).toEqual(['Widget']);
  expect(validator.find('certificates.k8s.io/v1', 'ClusterTrustBundle')).toBeUndefined();
});

it('OfflineValidator runs each plugin for its own kind, and at its stage', () => {
  const { request } = certificateRequest('a', 'system:masters');
  const spec = {
    request,
    signerName: 'kubernetes.io/kube-apiserver-client',
    usages: ['client auth'],
  };
  const fieldsOf = (name) =>
    validate({
      apiVersion: 'certificates.k8s.io/v1',
      kind: 'CertificateSigningRequest',
      metadata: { name },
      spec,
    }).errors.map(({ field }) => field);
  expect([fieldsOf('a'), fieldsOf('a/b')]).toEqual([['spec.request'], ['metadata.name']]);
  const object = configMap('a');
  validator.validateCreate(validator.find('v1', 'ConfigMap'), object);
  expect([object.spec, object.metadata.uid]).toEqual([
    undefined,
    expect.stringMatching(/^[\d-]{36}$/),
  ]);
});
