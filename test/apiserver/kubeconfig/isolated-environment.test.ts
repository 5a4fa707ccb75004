import { isolatedEnvironment } from '../../../apiserver/kubeconfig/isolated-environment.ts';

describe('isolatedEnvironment', () => {
  it.each([
    [{}, '127.0.0.1'],
    [{ no_proxy: '', NO_PROXY: '.example.com' }, '.example.com,127.0.0.1'],
    [{ no_proxy: '*' }, '*'],
  ])('exempts the cluster from a proxy, given %j', (inherited, expected) => {
    expect(isolatedEnvironment('/tmp/kubeconfig', inherited)).toMatchObject({
      NO_PROXY: expected,
      no_proxy: expected,
    });
  });
});
