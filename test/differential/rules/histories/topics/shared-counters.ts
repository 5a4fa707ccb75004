// The references from a ResourceSlice's devices to its counter sets, which are alpha before 1.36.
const flags = { 'feature-gates': 'DRAPartitionableDevices=true' };
const path = '/apis/resource.k8s.io/v1/resourceslices?dryRun=All';

const counters = (name) => ({ [name]: { value: '1' } });
const counterSets = [undefined, [{ name: 'gpu', counters: counters('memory') }]];
const consumptions = [
  undefined,
  [{ counterSet: 'gpu', counters: counters('memory') }],
  [{ counterSet: 'gpu', counters: counters('cores') }],
  [{ counterSet: 'other', counters: counters('memory') }],
];

export const sharedCountersTopic = {
  title: 'shared counters of a ResourceSlice',
  realFlags: flags,
  ourFlags: flags,
  async *run(session) {
    const pool = { name: 'pool', resourceSliceCount: 1 };
    for (const sharedCounters of counterSets)
      for (const consumesCounters of consumptions) {
        const varied = { sharedCounters, devices: [{ name: 'a', consumesCounters }] };
        const spec = { driver: 'gpu.example.com', pool, allNodes: true, ...varied };
        const request = { method: 'POST', path, body: { metadata: { name: 'slice' }, spec } };
        const { code, body } = await session.send(request);
        yield { input: JSON.stringify(varied), lines: [`code ${code}`, body.message ?? 'created'] };
      }
  },
};
