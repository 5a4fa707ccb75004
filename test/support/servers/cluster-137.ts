// A Kubernetes 1.37 cluster that the tests of one file share.
import { startCluster, type Cluster } from '../../../cluster/index.ts';

/** Registers the hooks that start and stop the cluster, and returns a function that gets it. */
export function cluster137(options = {}): () => Cluster {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster({ kubernetesVersion: '1.37', ...options });
  });
  afterAll(() => cluster.stop());
  return () => cluster;
}

/** Resolves to `field: message` for each cause of the request's error, or to [] if it succeeds. */
export const causesOf = (request: Promise<unknown>): Promise<string[]> =>
  request.then(
    () => [],
    (error) => error.details?.causes?.map((it) => `${it.field}: ${it.message}`) ?? [error.message],
  );

/** Gives a user one rule in all namespaces. Its verbs default to all. */
export async function grant(cluster: Cluster, user: string, rule: object): Promise<void> {
  const apiVersion = 'rbac.authorization.k8s.io/v1';
  const client = cluster.client();
  const role = await client.create({
    apiVersion,
    kind: 'ClusterRole',
    metadata: { generateName: `${user}-` },
    rules: [{ verbs: ['*'], ...rule }],
  });
  const { name } = role.metadata;
  await client.create({
    apiVersion,
    kind: 'ClusterRoleBinding',
    metadata: { name },
    roleRef: { kind: 'ClusterRole', name },
    subjects: [{ kind: 'User', name: user }],
  });
}
