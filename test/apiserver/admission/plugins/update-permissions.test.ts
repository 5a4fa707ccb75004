// The plugins that decide by what an update changes.
import { nodeDeclaredFeatures } from '../../../../apiserver/admission/plugins/node-declared-features.ts';
import { policyParamAuthorization } from '../../../../apiserver/admission/plugins/policy-param-authorization.ts';
import { resourceClaimStatusAuthorization } from '../../../../apiserver/admission/plugins/resource-claim-status-authorization.ts';
import { userOf } from '../../auth/attributes.ts';
import { admit, lookupsOf, permitting } from './admit.ts';

const onNodes = (...values) => ({ key: 'metadata.name', operator: 'In', values });
const onA = { matchFields: [onNodes('a')] };

it.each([
  ['a', [onA], true],
  ['b', [onA], false],
  ['', [{ matchFields: [onNodes('')] }], false],
  ['a', [onA, {}], false],
  ['a', [{ ...onA, matchExpressions: [{}] }], false],
  ['a', [{ matchFields: [onNodes('a', 'b')] }], false],
  ['a', [{ matchFields: [onNodes('a'), onNodes('b')] }], false],
  ['a', [{ matchFields: [{ ...onNodes('a'), operator: 'NotIn' }] }], false],
  ['a', [{ matchFields: [{ ...onNodes('a'), key: 'other' }] }], false],
])(
  'a driver on the node %j may write the devices of a claim for %j: %s',
  async (node, nodeSelectorTerms, isAllowed) => {
    const plugin = resourceClaimStatusAuthorization(
      permitting('associated-node:update resourceclaims.resource.k8s.io/driver shop/gpu'),
    );
    const allocation = { nodeSelector: { nodeSelectorTerms } };
    const result = await admit(plugin, 'UPDATE resourceclaims.resource.k8s.io/status', {
      user: userOf('system:serviceaccount:shop:driver', [], {
        extra: { 'authentication.kubernetes.io/node-name': [node] },
      }),
      oldObject: { status: { allocation } },
      object: { status: { allocation, devices: [{ driver: 'gpu' }] } },
    });
    expect(result).toContain(isAllowed ? 'admitted' : 'changing status.devices requires');
  },
);

it.each([
  [{ validationActions: ['Warn'] }, 'admitted'],
  [{ policyName: 'b' }, 'spec.paramRef: Forbidden'],
  [{ paramRef: { name: 'b' } }, 'spec.paramRef: Forbidden'],
])("a user who cannot read a binding's parameters changes %j: %s", async (changes, expected) => {
  const plugin = policyParamAuthorization({ ...lookupsOf({}), authorizer: permitting() });
  const spec = { policyName: 'a', paramRef: { name: 'a' } };
  const line = 'UPDATE validatingadmissionpolicybindings.admissionregistration.k8s.io';
  expect(
    await admit(plugin, line, { oldObject: { spec }, object: { spec: { ...spec, ...changes } } }),
  ).toContain(expected);
});

it.each([
  [undefined, '2', 'requires features InPlacePodVerticalScalingInitContainers'],
  [undefined, '1', 'admitted'],
  ['Always', '2', 'admitted'],
])(
  'on a Node without features, an init container with the policy %s goes from 1 CPU to %s: %s',
  async (restartPolicy, newCpu, expected) => {
    const [oldObject, object] = ['1', newCpu].map((cpu, generation) => ({
      metadata: { generation },
      spec: {
        nodeName: 'a',
        initContainers: [{}, { restartPolicy, resources: { requests: { cpu } } }],
      },
    }));
    const plugin = nodeDeclaredFeatures(lookupsOf({ 'nodes/a': {} }).getEntry);
    expect(await admit(plugin, 'UPDATE pods/resize', { oldObject, object })).toContain(expected);
  },
);
