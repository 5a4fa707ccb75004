import { hostname } from 'node:os';
import { parseFlags } from '../../../cluster/flags/config.ts';

it.each([
  ['10.1.0.1', 'https://10.1.0.1:2380'],
  ['fd00::1', 'https://[fd00::1]:2380'],
])('--cluster-address=%s implies the addresses, the name and a delay', (address, url) => {
  expect(parseFlags([`--cluster-address=${address}`])).toMatchObject({
    bindAddress: address,
    advertiseAddress: address,
    shutdownDelayMs: 5000,
    store: { name: hostname(), peers: { listenUrls: [url], advertiseUrls: [url] } },
  });
});

it('a flag or a variable wins over --cluster-address, also with the usual default', () => {
  const flags = [
    '--bind-address=127.0.0.1',
    '--name=default',
    '--listen-peer-urls=https://0.0.0.0:7000',
  ];
  const env = { FRONTDESK_CLUSTER_ADDRESS: '10.1.0.1', FRONTDESK_SHUTDOWN_DELAY_DURATION: '0s' };
  expect(parseFlags(flags, env)).toMatchObject({
    bindAddress: '127.0.0.1',
    shutdownDelayMs: 0,
    store: { name: 'default', peers: { advertiseUrls: ['https://10.1.0.1:7000'] } },
  });
});

it.each([
  ['--cluster-address=0.0.0.0', 'at which the other members reach'],
  ['--cluster-address=::', 'at which the other members reach'],
  ['--cluster-address=10.1.0.1:2380', 'invalid value'],
  ['--cluster-address=10.1.0.1 --in-memory', '--cluster-address cannot be used with --in-memory'],
  ['--cluster-address=10.1.0.1 --etcd-servers=http://127.0.0.1:1', 'with --etcd-servers'],
  ['--tls-san=https://balancer', 'expected a DNS name or an IP address'],
  ['--tls-san=balancer:6443', 'without a port'],
  ['--tls-san=balancer --cert-dir=certs', '--tls-san cannot be used with --cert-dir'],
])('serve refuses %s', (line, message) => {
  expect(() => parseFlags(line.split(' '))).toThrow(message);
});
