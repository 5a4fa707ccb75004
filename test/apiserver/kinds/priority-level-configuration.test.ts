import { startCluster } from '../../../cluster/index.ts';

let cluster;
beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster.stop());

const create = (queues, handSize) =>
  cluster.client().create({
    apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
    kind: 'PriorityLevelConfiguration',
    metadata: { generateName: 'level-' },
    spec: {
      type: 'Limited',
      limited: { limitResponse: { type: 'Queue', queuing: { queues, handSize } } },
    },
  });

// These are the results of kube-apiserver 1.34.
it.each([
  [16, 15],
  [1024, 6],
])('accepts %d queues with a hand of %d, which take 60 bits', async (queues, handSize) => {
  const { spec } = await create(queues, handSize);
  expect(spec.limited.limitResponse.queuing).toMatchObject({ queues, handSize });
});

it.each([
  [16, 16],
  [1025, 6],
])('rejects %d queues with a hand of %d', async (queues, handSize) => {
  await expect(create(queues, handSize)).rejects.toThrow(
    `required entropy bits of deckSize ${queues} and handSize ${handSize} should not be greater than 60`,
  );
});
