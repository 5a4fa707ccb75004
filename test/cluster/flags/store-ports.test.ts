import { parseFlags } from '../../../cluster/flags/config.ts';

const parse = (line) => parseFlags(line.split(' '));
const peerFiles = '--peer-cert-file=c --peer-key-file=k';
const clientFiles = '--cert-file=c --key-file=k';

it.each([
  ['--listen-peer-urls=http://10.1.0.1:2380', 'Use only https://10.1.0.1:2380,'],
  ['--listen-peer-urls=http://10.1.0.1:2380,https://10.1.0.1:2380', 'clear text'],
  ['--listen-peer-urls=http://0.0.0.0:2380', 'clear text'],
  ['--listen-peer-urls=http://[::]:2380', 'clear text'],
  ['--listen-peer-urls=http://10.1.0.1:2381,https://10.1.0.1:2380', 'clear text'],
  [`--listen-peer-urls=https://10.1.0.1:2380 ${peerFiles}`, 'would admit any client'],
  [
    `--listen-peer-urls=https://10.1.0.1:2380 ${peerFiles} --peer-auto-tls`,
    'would admit any client',
  ],
  ['--listen-peer-urls=https://10.1.0.1:2380 --peer-trusted-ca-file=a', 'needs --peer-cert-file'],
  [
    '--listen-peer-urls=https://10.1.0.1:2380 --initial-advertise-peer-urls=http://a:2380',
    'needs one too',
  ],
  [
    `--listen-peer-urls=http://127.0.0.1:2380 ${peerFiles}`,
    '--peer-cert-file, --peer-key-file would have no effect',
  ],
  ['--peer-auto-tls', '--peer-auto-tls would have no effect'],
  ['--peer-client-cert-auth', '--peer-client-cert-auth would have no effect'],
  ['--listen-client-urls=http://10.1.0.1:2379', 'would give any client all data'],
  ['--listen-client-urls=http://0.0.0.0:2379,https://0.0.0.0:2379 --auto-tls', 'all data'],
  [`--listen-client-urls=https://10.1.0.1:2379 ${clientFiles}`, 'all data'],
  [`--listen-client-urls=https://10.1.0.1:2379 ${clientFiles} --auto-tls`, 'all data'],
  ['--listen-client-urls=http://127.0.0.1:2379 --trusted-ca-file=a', 'would have no effect'],
  ['--listen-client-urls=http://127.0.0.1:2379 --auto-tls', 'would have no effect'],
])('serve refuses %s', (line, message) => {
  expect(() => parse(line)).toThrow(message);
});

it.each([
  '--listen-peer-urls=http://127.0.0.2:2380,http://localhost:2380,http://[::1]:2380,unix://peer',
  '--listen-peer-urls=https://10.1.0.1:2380',
  '--listen-peer-urls=https://10.1.0.1:2380 --peer-auto-tls --peer-client-cert-auth',
  `--listen-peer-urls=https://10.1.0.1:2380 ${peerFiles} --peer-trusted-ca-file=a`,
  '--listen-client-urls=http://127.0.0.1:2379,https://10.1.0.1:2379 --auto-tls',
  `--listen-client-urls=https://10.1.0.1:2379 ${clientFiles} --trusted-ca-file=a`,
  '--listen-metrics-urls=https://10.1.0.1:2381 --auto-tls',
  '--listen-metrics-urls=http://10.1.0.1:2381 --peer-auto-tls=false',
])('serve accepts %s', (line) => {
  expect(() => parse(line)).not.toThrow();
});
