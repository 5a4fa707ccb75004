import { enforcesMountableSecrets } from '../../../../apiserver/admission/plugins/mountable-secrets.ts';
import { serviceAccount } from '../../../../apiserver/admission/plugins/service-account.ts';
import { admit, lookupsOf, withoutMutation } from './admit.ts';

const annotated = (value) => ({
  metadata: { name: 'a', annotations: { 'kubernetes.io/enforce-mountable-secrets': value } },
});
const { getEntry } = lookupsOf({
  'serviceaccounts/shop/a': {
    ...annotated('true'),
    secrets: [{ name: 'own' }],
    imagePullSecrets: [{ name: 'own' }],
  },
});
const containersOf = (name) => [
  { name: 'c', env: [{ name: 'E', valueFrom: { secretKeyRef: { name } } }] },
];
const [create, debug] = ['CREATE pods', 'UPDATE pods/ephemeralcontainers'];

it("the annotation is read like Go's strconv.ParseBool", () => {
  const truthy = ['1', 't', 'T', 'true', 'TRUE', 'True'];
  expect(
    [...truthy, 'untrue', '10', 'false', undefined].filter((value) =>
      enforcesMountableSecrets(annotated(value)),
    ),
  ).toEqual(truthy);
});

it.each([
  [
    'volume with secret.secretName="other"',
    create,
    (secretName) => ({ volumes: [{}, { secret: { secretName } }] }),
  ],
  ['imagePullSecrets[0].name="other"', create, (name) => ({ imagePullSecrets: [{ name }] })],
  ['container c with envVar E', create, (name) => ({ containers: containersOf(name) })],
  ['init container c with envVar E', create, (name) => ({ initContainers: containersOf(name) })],
  [
    'ephemeral container c with envVar E',
    debug,
    (name) => ({ ephemeralContainers: containersOf(name) }),
  ],
])('%s is rejected only by %s', async (message, checkedLine, specOf) => {
  const run = (line, name) =>
    admit(withoutMutation(serviceAccount(getEntry, {})), line, {
      object: { spec: { serviceAccountName: 'a', ...specOf(name) } },
    });
  expect(await run(checkedLine, 'own')).toBe('admitted');
  for (const line of [create, debug, 'UPDATE pods'])
    expect(await run(line, 'other')).toContain(line === checkedLine ? message : 'admitted');
});
