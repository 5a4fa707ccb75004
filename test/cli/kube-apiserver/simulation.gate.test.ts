import { readConfig } from '../../../cli/kube-apiserver/flags.ts';

const etcd = '--etcd-servers=http://127.0.0.1:2379';

it.each([
  [[], {}, 0, ['compactor', 'event-cleaner', 'flowschema-status-controller']],
  [['--simulated-nodes=2'], {}, 2, ['*']],
  [[], { FRONTDESK_SIMULATED_NODES: '3', FRONTDESK_CONTROLLERS: 'namespace' }, 3, ['*']],
  [['--controllers=kubelet'], { FRONTDESK_SIMULATED_NODES: '3' }, 3, ['kubelet']],
])('kube-apiserver %j with %j simulates %d nodes', (argv, env, nodeCount, controllers) => {
  expect(readConfig([etcd, ...argv], env)).toMatchObject({
    simulation: { nodeCount },
    controllers,
  });
});

it('kube-apiserver takes a watch lag and rules from the environment, without serving routes', () => {
  const env = { FRONTDESK_WATCH_LAG: '200ms', FRONTDESK_TEST_RULES_FILE: '/rules.yaml' };
  expect(readConfig([etcd], env).testControls).toEqual({
    servesRoutes: false,
    watchLagMs: 200,
    rulesFile: '/rules.yaml',
  });
});
