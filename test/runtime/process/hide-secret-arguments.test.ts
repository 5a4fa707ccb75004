import { maskSecretArguments } from '../../../runtime/process/hide-secret-arguments.ts';

it.each([
  ['serve --join=fdjoin1.a.b --name=b', 'serve --join=*** --name=b'],
  ['serve --join fdjoin1.a.b --name b', 'serve --join *** --name b'],
  ['kubeconfig --token a=b', 'kubeconfig --token ***'],
  [
    'snapshot save - --user=root:a:b --password=c',
    'snapshot save - --user=root:*** --password=***',
  ],
  [
    'create secret generic a --from-literal key=a=b',
    'create secret generic a --from-literal key=***',
  ],
  ['open https://me:a@b@host/c@d', 'open https://me:***@host/c@d'],
  [
    'serve --etcd-servers=http://a:b@c:1,http://d:e@f:1',
    'serve --etcd-servers=http://a:***@c:1,http://d:***@f:1',
  ],
])('maskSecretArguments masks the secrets of %s', (line, masked) => {
  expect(maskSecretArguments(line.split(' ')).join(' ')).toBe(masked);
});

it.each([
  'serve --token-auth-file=tokens.csv --listen-peer-urls=https://10.1.0.1:2380',
  'member token --user root',
  'get token join password',
])('maskSecretArguments keeps %s', (line) => {
  expect(maskSecretArguments(line.split(' ')).join(' ')).toBe(line);
});
