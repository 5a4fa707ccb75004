import { flags, parseFlags } from '../../../cluster/flags/config.ts';
import { describePublicFlags } from '../../../cluster/flags/public-flags.ts';
import { parseArguments } from '../../../runtime/options/flag-parser.ts';

const describeFlags = (...argv) => describePublicFlags(parseArguments(flags, argv).flags);
const namesOfHidden = (described) =>
  Object.keys(described).filter((name) => described[name] === 'CLASSIFIED');

it('describePublicFlags writes each type of value', () => {
  const described = describeFlags(
    '--authorization-mode=Node,RBAC',
    '--initial-cluster=a=https://10.0.0.1:2380,b=https://10.0.0.2:2380',
    '--token-auth-file=/etc/tokens.csv',
  );
  expect(Object.keys(described)).toEqual(Object.keys(flags).sort());
  expect(described).toMatchObject({
    'allow-privileged': 'true',
    'authorization-mode': '[Node,RBAC]',
    'initial-cluster': 'a=https://10.0.0.1:2380,b=https://10.0.0.2:2380',
    join: '',
    'request-timeout': '60s',
    'secure-port': '6443',
    'service-node-port-range': '30000-32767',
    'token-auth-file': '/etc/tokens.csv',
  });
});

it('describePublicFlags hides the text of each flag that is not listed as public', () => {
  // A new flag that takes text appears here, until it is added to the public ones.
  const accepts = (flag, text) => {
    try {
      return flag.parse(text) !== undefined;
    } catch {
      return false;
    }
  };
  const argv = Object.entries(flags)
    .filter(([, flag]) => accepts(flag, 'text'))
    .map(([name]) => `--${name}=text`);
  expect(namesOfHidden(describeFlags(...argv))).toEqual(['initial-cluster-token', 'join']);
});

it('describePublicFlags hides a join token from the environment', () => {
  const { flagValues } = parseFlags(['--cluster-address=10.0.0.1'], { FRONTDESK_JOIN: 's3cret' });
  expect(describePublicFlags(flagValues).join).toBe('CLASSIFIED');
});

it.each([
  ['etcd-servers', 'https://a.test:2379,https://root:s3cret@b.test:2379'],
  ['oidc-issuer-url', 'https://s3cret@a.test'],
  ['oidc-issuer-url', 'root:s3cret@a.test'],
  ['service-account-jwks-uri', 'https://a.test/keys?signature=s3cret'],
  ['service-account-issuer', 'https://a.test/#s3cret'],
  ['webhook-service-url', 'a/b=https://root:s3cret@a.test:443'],
  ['api-audiences', 'https://root:s3cret,s3cret@a.test'],
  ['listen-client-urls', 'unix://root:s3cret@socket'],
  ['kubeconfig', 'https://root:s3cret@a.test'],
])('describePublicFlags hides --%s=%s', (name, value) => {
  const described = describeFlags(`--${name}=${value}`);
  expect(described[name]).toBe('CLASSIFIED');
  expect(JSON.stringify(described)).not.toContain('s3cret');
});
