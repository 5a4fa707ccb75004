// The environment for a command that must reach one cluster and no other.
import { dirname, join } from 'node:path';

/** These select an API server in place of the kubeconfig. On Windows, names ignore case. */
const selectsCluster = /^(?:KUBECONFIG$|KUBERNETES_MASTER$|KUBERNETES_SERVICE_|HELM_KUBE)/i;

export function isolatedEnvironment(
  kubeconfigPath: string,
  inherited: Readonly<Record<string, string | undefined>> = process.env,
): Record<string, string | undefined> {
  // Unlike Go's clients, those of Python send a request for a loopback address to HTTPS_PROXY.
  const exempt = [inherited['no_proxy'], inherited['NO_PROXY']].find(Boolean);
  const noProxy = exempt === '*' ? exempt : [exempt, '127.0.0.1'].filter(Boolean).join();
  return {
    ...Object.fromEntries(Object.entries(inherited).filter(([name]) => !selectsCluster.test(name))),
    KUBECONFIG: kubeconfigPath,
    NO_PROXY: noProxy,
    no_proxy: noProxy,
    // Each cluster has a new port, for which kubectl would leave a discovery cache in ~/.kube.
    KUBECACHEDIR: join(dirname(kubeconfigPath), 'cache'),
  };
}
