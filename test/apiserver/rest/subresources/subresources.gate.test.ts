import { Release } from '../../../../apiserver/releases/release.ts';
import { pod } from '../../../support/objects/objects.ts';
import { openRest } from '../open-rest.ts';
import { storeAsIs } from '../store-as-is.ts';

it.each([
  ['get pods/a/other', '404 the server could not find the requested resource'],
  ['get pods/a/scale', '404 the server could not find the requested resource'],
  ['get pods/a/status', '404 pods "a" not found'],
  ['get pods/a/binding', '405 get is not supported on resources of kind "pods/binding"'],
  [
    'get namespaces/default/finalize',
    '405 get is not supported on resources of kind "namespaces/finalize"',
  ],
  [
    'deletecollection namespaces',
    '405 deletecollection is not supported on resources of kind "namespaces"',
  ],
])('%s gets %s', async (line, outcome) => {
  expect(await (await openRest()).outcome(line)).toBe(outcome);
});

it('an approval changes only the conditions, and dates them', async () => {
  const rest = await openRest();
  const managedFields = [
    {
      manager: 'a',
      operation: 'Apply',
      apiVersion: 'v1',
      fieldsType: 'FieldsV1',
      fieldsV1: { 'f:spec': {} },
    },
  ];
  const stored = {
    metadata: { managedFields },
    spec: { signerName: 'a.example/a' },
    status: { certificate: 'YQ==' },
  };
  await storeAsIs(
    rest.fixture,
    { group: 'certificates.k8s.io', resource: 'certificatesigningrequests' },
    stored,
    'a',
  );
  const approve = (conditions) =>
    rest.send('merge certificatesigningrequests/a/approval', {
      spec: { signerName: 'b' },
      status: { certificate: null, conditions },
    });
  expect(await approve([{ type: 'Approved', status: 'True' }])).toMatchObject({
    metadata: { managedFields: [{}, { subresource: 'approval' }] },
    spec: stored.spec,
    status: { ...stored.status, conditions: [{ lastUpdateTime: '2026-01-01T00:00:00Z' }] },
  });
  await expect(approve([])).rejects.toThrow('may not remove a condition');
});

it.each([
  [32, { metadata: { deletionGracePeriodSeconds: 1 } }, /^ok/],
  [32, { metadata: { uid: 'u' } }, /^422 .*metadata\.uid/],
  [
    33,
    { spec: { ephemeralContainers: [{ name: 'e', image: 'j' }] } },
    /^422 .*spec\.ephemeralContainers: .*"e" may not be changed\n.*image/s,
  ],
])('in 1.%i, a patch of ephemeral containers with %j gets %s', async (minor, patch, outcome) => {
  const rest = await openRest({ release: new Release({ minor }) });
  await rest.send('create pods', pod('a'));
  await rest.send('merge pods/a/ephemeralcontainers', {
    spec: { ephemeralContainers: [{ name: 'e', image: 'i' }] },
  });
  expect(await rest.outcome('merge pods/a/ephemeralcontainers', patch)).toMatch(outcome);
});

it('a resize follows the rules of a Pod', async () => {
  const rest = await openRest();
  const containers = (cpu) => [
    { name: 'c', image: 'i', resources: { requests: { cpu }, limits: { cpu: '2' } } },
  ];
  await rest.send('create pods', pod('a', { containers: containers('1') }));
  expect(
    await rest.outcome('strategic pods/a/resize', { spec: { containers: containers('3') } }),
  ).toMatch(/^422 .*less than or equal to cpu limit/);
});
