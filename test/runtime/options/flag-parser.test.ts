import { parseArguments } from '../../../runtime/options/flag-parser.ts';
import { flags } from '../../../cluster/flags/server-flags.ts';
import { supportedFlags as etcdFlags } from '../../../cli/etcd/flags.ts';
import { kubeApiserverFlags } from '../../../cli/kube-apiserver/flags.ts';
import { flagsBySubcommand } from '../../../cli/commands/snapshot-flags.ts';

const parse = (table, name: string, ...values: string[]) =>
  parseArguments(
    table,
    values.map((value) => `--${name}=${value}`),
  ).flags[name];

// These have a list or map type in `kube-apiserver --help` and an effect in frontdesk.
const accumulating = [
  ['api-audiences', 'a', 'b'],
  ['authorization-mode', 'Node', 'RBAC'],
  ['controllers', '*', '-compactor'],
  ['disable-admission-plugins', 'ServiceAccount', 'LimitRanger'],
  ['enable-admission-plugins', 'NodeRestriction', 'AlwaysPullImages'],
  ['etcd-servers', 'http://127.0.0.1:1', 'http://127.0.0.1:2'],
  ['feature-gates', 'StorageVersionMigrator=true', 'ConstrainedImpersonation=false'],
  ['oidc-required-claim', 'a=1', 'b=2'],
  ['oidc-signing-algs', 'RS256', 'ES256'],
  ['requestheader-allowed-names', 'a', 'b'],
  ['requestheader-extra-headers-prefix', 'a-', 'b-'],
  ['requestheader-group-headers', 'a', 'b'],
  ['requestheader-uid-headers', 'a', 'b'],
  ['requestheader-username-headers', 'a', 'b'],
  ['runtime-config', 'api/ga=true', 'api/beta=false'],
  ['service-account-issuer', 'https://a', 'https://b'],
  ['service-account-key-file', 'a', 'b'],
];

describe.each([
  ['serve and apiserver', flags],
  ['kube-apiserver', kubeApiserverFlags],
])('%s', (_command, table) => {
  it.each(accumulating)('keeps every value of a repeated --%s', (name, first, second) => {
    expect(parse(table, name, first, second)).toEqual([
      ...parse(table, name, first),
      ...parse(table, name, second),
    ]);
  });

  it('takes the last value of a flag that is a single string upstream', () => {
    const name = 'service-cluster-ip-range';
    expect(parse(table, name, '10.0.0.0/24', '10.1.0.0/24')).toEqual(['10.1.0.0/24']);
  });
});

it('kube-apiserver rejects an unimplemented list flag even if its last value is empty', () => {
  expect(() => parse(kubeApiserverFlags, 'tls-sni-cert-key', 'a,b', '')).toThrow('not implemented');
});

it('snapshot save keeps every --endpoints, as etcdctl does', () => {
  expect(parse(flagsBySubcommand.save, 'endpoints', 'a:1', 'b:1')).toEqual(['a:1', 'b:1']);
});

it('etcd takes the last value of a repeated list flag, as etcd does', () => {
  const [name, last] = ['listen-client-urls', 'http://127.0.0.1:2'];
  expect(parse(etcdFlags, name, 'http://127.0.0.1:1', last)).toEqual(parse(etcdFlags, name, last));
});
