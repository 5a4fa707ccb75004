import { defaultStorageAndIngressClass } from '../../../../apiserver/admission/plugins/default-storage-ingress-class.ts';
import { lookupsOf, runAdmission } from './admit.ts';

describe.each([
  [
    'storageclass',
    'persistentvolumeclaims',
    'storageClassName',
    'volume.beta.kubernetes.io/storage-class',
  ],
  [
    'ingressclass',
    'ingresses.networking.k8s.io',
    'ingressClassName',
    'kubernetes.io/ingress.class',
  ],
])('the default %s', (kind, resource, field, annotation) => {
  it.each([
    ['CREATE', 'true', {}, { [field]: 'usual' }],
    ['CREATE', 'false', {}, undefined],
    ['UPDATE', 'true', {}, undefined],
    ['CREATE', 'true', { spec: { [field]: '' } }, { [field]: '' }],
    ['CREATE', 'true', { metadata: { annotations: { [annotation]: '' } } }, undefined],
  ])('on %s, if it is marked %j, gives %j the spec %j', async (operation, mark, fields, spec) => {
    const metadata = {
      name: 'usual',
      annotations: { [`${kind}.kubernetes.io/is-default-class`]: mark },
    };
    const plugins = defaultStorageAndIngressClass(
      lookupsOf({ [`${kind}es/usual`]: { metadata } }).listObjects,
    );
    const { object } = await runAdmission(plugins, `${operation} ${resource}`, {
      object: structuredClone(fields),
    });
    expect(object.spec).toEqual(spec);
  });
});
