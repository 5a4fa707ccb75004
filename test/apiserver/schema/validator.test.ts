// Tests that all constraint violations of a built-in type are reported with their field paths.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { invalidObject, required } from '../../../apiserver/apimachinery/validation/field-error.ts';
import { types, validator } from './reading.ts';

function problems(object: JsonObject, schemaName: string): string[] {
  const name = `io.k8s.api.${schemaName}`;
  return validator.validate(object, name).map(({ field, message }) => `${field}: ${message}`);
}

describe('Validator.validate', () => {
  it('lists all missing and unsupported values, and tells a pointer from a value', () => {
    const slice = { addressType: '', endpoints: [{}], ports: [{ protocol: '' }] };
    expect(problems(slice, 'discovery.v1.EndpointSlice')).toEqual([
      'addressType: Required value',
      'endpoints[0].addresses: Required value',
      'ports[0].protocol: Unsupported value: "": supported values: "SCTP", "TCP", "UDP"',
    ]);
  });

  it.each([
    ['apps.v1.ReplicaSet', ['spec.selector: Required value']],
    ['rbac.v1.RoleBinding', ['roleRef.name: Required value']],
    ['core.v1.Namespace', []],
    ['core.v1.Event', []],
    ['resource.v1.ResourceClaim', []],
    ['storage.v1.CSINode', []],
    ['authorization.v1.SelfSubjectAccessReview', []],
    ['core.v1.ConfigMap', []],
    ['core.v1.Service', []],
    ['core.v1.Node', []],
    ['core.v1.PersistentVolumeClaim', []],
    ['coordination.v1.Lease', []],
    ['policy.v1.PodDisruptionBudget', []],
  ])('reports the required fields of an empty %s as Go does for zero values', (name, expected) => {
    expect(problems({}, name).sort()).toEqual(expected);
  });

  it('treats an empty string or list as missing', () => {
    expect(problems({ rules: [{ verbs: [] }] }, 'rbac.v1.Role')).toEqual([
      'rules[0].verbs: Required value',
    ]);
    expect(problems({ roleRef: { name: '' } }, 'rbac.v1.RoleBinding')).toEqual([
      'roleRef.name: Required value',
    ]);
  });

  it('does not validate status or empty optional enums', () => {
    const object = {
      spec: { containers: [{ name: 'a', imagePullPolicy: '' }] },
      status: { phase: 'Foo', conditions: [{}] },
    };
    expect(problems(object, 'core.v1.Pod')).toEqual([]);
  });

  it('checks for duplicates only in the lists that kube-apiserver checks', () => {
    const webhook = {
      name: 'a',
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      clientConfig: { url: 'u' },
    };
    expect(
      problems(
        { webhooks: [webhook, webhook] },
        'admissionregistration.v1.MutatingWebhookConfiguration',
      ),
    ).toEqual(['webhooks[1].name: Duplicate value: "a"']);
    const env = [{ name: 'A' }, { name: 'A' }];
    expect(problems({ spec: { containers: [{ name: 'a', env }] } }, 'core.v1.Pod')).toEqual([]);
  });

  it('reports an invalid item before reporting it as a duplicate', () => {
    const spec = { policyName: 'p', validationActions: ['x', 'x'] };
    const unsupported = 'Unsupported value: "x": supported values: "Audit", "Deny", "Warn"';
    expect(problems({ spec }, 'admissionregistration.v1.ValidatingAdmissionPolicyBinding')).toEqual(
      [
        `spec.validationActions[0]: ${unsupported}`,
        `spec.validationActions[1]: ${unsupported}`,
        'spec.validationActions[1]: Duplicate value: "x"',
      ],
    );
  });

  it('handles recursive types', () => {
    const schema = { properties: { a: { properties: { b: { type: 'string' } } } } };
    const crd = {
      spec: {
        group: 'g',
        scope: 'Namespaced',
        names: { plural: 'p', kind: 'K' },
        versions: [{ name: 'v1', schema: { openAPIV3Schema: schema } }],
      },
    };
    const name =
      'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinition';
    expect(validator.validate(crd, name)).toEqual([]);
  });

  it('prefers the more detailed of two errors for the same field', () => {
    const { message } = invalidObject({ group: '', kind: 'Pod' }, 'a', [
      required('spec.x'),
      required('spec.y'),
      required('spec.x', 'can not be empty'),
      required('spec.y'),
    ]);
    expect(message).toBe(
      'Pod "a" is invalid: [spec.x: Required value: can not be empty, spec.y: Required value]',
    );
  });

  it('compiles a check for every served type', () => {
    for (const name of types.names()) expect(() => validator.validate({}, name)).not.toThrow();
  });
});
