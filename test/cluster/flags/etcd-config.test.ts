import { parseFlags, UsageError } from '../../../cluster/flags/config.ts';

it('uses the embedded store unless --etcd-servers is set', () => {
  expect(parseFlags([])).toMatchObject({
    etcd: undefined,
    keyRoot: '/registry',
    compactEveryMs: 300_000,
  });
});

it('accepts the etcd flags that envtest and kubeadm pass to kube-apiserver', () => {
  const config = parseFlags([
    '--etcd-servers=https://10.0.0.1:2379,https://10.0.0.2:2379',
    '--etcd-cafile=/pki/ca.crt',
    '--etcd-certfile=/pki/client.crt',
    '--etcd-keyfile=/pki/client.key',
    '--etcd-prefix=registry/',
    '--etcd-compaction-interval=10m',
    '--etcd-healthcheck-timeout=5s',
    '--etcd-db-metric-poll-interval=30s',
    '--etcd-count-metric-poll-period=1m',
  ]);
  expect(config).toMatchObject({
    keyRoot: '/registry',
    compactEveryMs: 600_000,
    etcd: {
      endpoints: ['https://10.0.0.1:2379', 'https://10.0.0.2:2379'],
      caFile: '/pki/ca.crt',
      clientFiles: { certificate: '/pki/client.crt', key: '/pki/client.key' },
      healthTimeoutMs: 5_000,
      readyTimeoutMs: 2_000,
    },
  });
});

it('never compacts when the interval is 0', () => {
  expect(parseFlags(['--etcd-compaction-interval=0']).compactEveryMs).toBe(0);
});

it.each([
  ['--etcd-servers=127.0.0.1:2379', 'expected URLs such as http://127.0.0.1:2379'],
  ['--etcd-servers=', 'expected URLs'],
  ['--etcd-prefix=/', 'must not be empty'],
  ['--etcd-certfile=x', 'must be specified together'],
])('rejects %s', (flag, message) => {
  const parse = () => parseFlags([flag]);
  expect(parse).toThrow(UsageError);
  expect(parse).toThrow(message);
});

it('rejects --etcd-servers together with --listen-client-urls', () => {
  const flags = ['--etcd-servers=http://127.0.0.1:1', '--listen-client-urls=http://127.0.0.1:0'];
  expect(() => parseFlags(flags)).toThrow('--etcd-servers cannot be used with');
});
