import { nodeDeclaredFeatures } from '../../../../apiserver/admission/plugins/node-declared-features.ts';
import { admit, lookupsOf } from './admit.ts';

const feature = 'InPlacePodLevelResourcesVerticalScaling';
const { getEntry } = lookupsOf({
  'nodes/old': {},
  'nodes/new': { status: { declaredFeatures: [feature] } },
});

it.each([
  ['old', '2', 2, `pod update requires features ${feature} which are not available on node "old"`],
  ['gone', '2', 2, 'node "gone" not found'],
  ['new', '2', 2, 'admitted'],
  ['', '2', 2, 'admitted'],
  ['gone', '1', 2, 'admitted'],
  ['old', '2', 1, 'admitted'],
])(
  'on the node %j, a Pod goes from 1 CPU to %s in generation %i: %s',
  async (nodeName, newCpu, newGeneration, expected) => {
    const podOf = (cpu, generation) => ({
      metadata: { generation },
      spec: { nodeName, resources: { limits: { cpu } } },
    });
    const [plugin, object] = [nodeDeclaredFeatures(getEntry), podOf(newCpu, newGeneration)];
    expect(await admit(plugin, 'UPDATE pods', { object, oldObject: podOf('1', 1) })).toBe(expected);
    expect(await admit(plugin, 'CREATE pods', { object })).toBe('admitted');
  },
);
