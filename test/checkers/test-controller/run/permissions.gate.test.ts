import { PermissionUse } from '../../../../checkers/test-controller/run/permissions.ts';
import { start } from '../../../support/servers/cluster-in-process.ts';

it('PermissionUse counts a WebSocket exec as a create, and a streaming list as a list', async () => {
  const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'exec' } };
  const account = { namespace: 'default', name: 'operator' };
  const rules = [
    { apiGroups: [''], resources: ['pods/exec'], verbs: ['create', 'get', 'list'] },
    { apiGroups: [''], resources: ['pods', 'secrets'], verbs: ['list', 'watch'] },
  ];
  const roleRef = { kind: 'Role', name: 'exec' };
  const cluster = await start({
    objects: [
      { ...rbac, kind: 'Role', rules },
      { ...rbac, kind: 'RoleBinding', roleRef, subjects: [{ kind: 'ServiceAccount', ...account }] },
    ],
  });
  const use = new PermissionUse();
  await use.readGrants(cluster.client(), account);
  const target = { group: '', resource: 'pods', subresource: 'exec', namespace: 'default' };
  use.recordUse({ ...target, verb: 'get', code: 101 } as never);
  for (const resource of ['pods', 'secrets']) {
    const watch = { ...target, resource, subresource: '', verb: 'watch', path: resource };
    use.recordUse(watch as never, ['pods']);
  }
  expect(use.unused()).toEqual(['Role exec: list on pods/exec', 'Role exec: list on secrets']);
});
