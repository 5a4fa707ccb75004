// Measures RBAC overhead: creates by a user with one of 2,000 RoleBindings, compared with the same
// creates under AlwaysAllow.
import type { Measurement } from './cases.js';
import { compareCreateCost, post, type Create } from './rules.js';
import { createBenchDir, startBenchServer, type BenchServer } from './server.js';

const group = 'rbac.authorization.k8s.io';

async function bindUsers(server: BenchServer): Promise<void> {
  for (let i = 0; i < 2_000; i++)
    await post(server, `/apis/${group}/v1/namespaces/default/rolebindings`, {
      metadata: { name: `bench-${i}` },
      roleRef: { apiGroup: group, kind: 'ClusterRole', name: 'edit' },
      subjects: [{ kind: 'User', apiGroup: group, name: `user-${i}` }],
    });
}

const createsOn =
  (server: BenchServer): Create =>
  (i) => {
    const object = { metadata: { name: `created-${i}` }, data: { key: 'value' } };
    const user = { 'Impersonate-User': 'user-7', 'Impersonate-Group': 'builders' };
    const path = '/api/v1/namespaces/default/configmaps';
    return server.loader.send('POST', path, JSON.stringify(object), undefined, user);
  };

export async function roleCost(): Promise<Measurement> {
  const dirs = [createBenchDir(), createBenchDir()] as const;
  const [rbac, alwaysAllow] = await Promise.all([
    startBenchServer(dirs[0], 'in-memory'),
    startBenchServer(dirs[1], 'in-memory', ['--authorization-mode=AlwaysAllow']),
  ]);
  try {
    await Promise.all([rbac, alwaysAllow].map(bindUsers));
    const name = 'a role among 2,000 bindings';
    return await compareCreateCost(
      alwaysAllow,
      name,
      createsOn(alwaysAllow),
      createsOn(rbac),
      rbac,
    );
  } finally {
    await Promise.all([rbac, alwaysAllow].map((server) => server.stop()));
    for (const dir of dirs) dir.remove();
  }
}
