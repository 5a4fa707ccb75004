// The field managers of the objects that a new server has, and conflicts on those objects.

/** Whether these exist, and their names, depend on the server's address and host. */
const hostSpecific = ['endpoints', 'endpointslices', 'leases'];

async function listCollections(session) {
  const { groups } = await session.setUp('GET', '/apis');
  const versions = groups.map(({ preferredVersion }) => `/apis/${preferredVersion.groupVersion}`);
  const collections = [];
  for (const version of ['/api/v1', ...versions]) {
    const { resources } = await session.setUp('GET', version);
    for (const { name, verbs } of resources)
      if (verbs.includes('watch') && !hostSpecific.includes(name))
        collections.push(`${version}/${name}`);
  }
  return collections.sort();
}

const describeManagers = ({ metadata }) =>
  (metadata.managedFields ?? [{ manager: 'no manager' }]).map(({ time: _time, ...entry }) =>
    Object.values({ ...entry, fieldsV1: JSON.stringify(entry.fieldsV1) }).join(' '),
  );

const conflicts = [
  ['/api/v1/namespaces/default', 'v1', 'Namespace'],
  ['/api/v1/namespaces/default/services/kubernetes', 'v1', 'Service'],
  [
    '/apis/rbac.authorization.k8s.io/v1/clusterroles/view',
    'rbac.authorization.k8s.io/v1',
    'ClusterRole',
  ],
];

export const initialObjectsTopic = {
  title: 'managers of the initial objects',
  // The real server has no front proxy CA here, which adds keys to one ConfigMap.
  ourFlags: { 'enable-aggregation': false },
  async *run(session) {
    // kube-apiserver creates these after it has become ready.
    for (const path of [
      '/api/v1/namespaces/default/services/kubernetes',
      '/api/v1/namespaces/kube-system/configmaps/kube-apiserver-legacy-service-account-token-tracking',
    ])
      await session.waitFor({ path }, ({ code }) => code === 200);
    for (const path of await listCollections(session)) {
      const { items } = await session.setUp('GET', path);
      if (items.length > 0) yield { input: path, lines: items.flatMap(describeManagers).sort() };
    }
    for (const [path, apiVersion, kind] of conflicts) {
      const labelled = { metadata: { labels: { team: 'a' } } };
      await session.setUp('PATCH', `${path}?fieldManager=labeller`, labelled);
      const metadata = { name: path.split('/').at(-1), labels: { team: 'b' } };
      const { code, body } = await session.send({
        method: 'PATCH',
        patchType: 'apply',
        path: `${path}?fieldManager=installer`,
        body: { apiVersion, kind, metadata },
      });
      yield { input: `apply to ${path}`, lines: [`code ${code}`, body.message] };
    }
  },
};
