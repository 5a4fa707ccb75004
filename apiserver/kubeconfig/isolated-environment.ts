// The environment for a command that must reach one cluster and no other.
import { dirname, join } from 'node:path';

/** These select an API server in place of the kubeconfig. On Windows, names ignore case. */
const selectsCluster = /^(?:KUBECONFIG$|KUBERNETES_MASTER$|KUBERNETES_SERVICE_|HELM_KUBE)/i;

export function isolatedEnvironment(
  kubeconfigPath: string,
  inherited: Readonly<Record<string, string | undefined>> = process.env,
): Record<string, string | undefined> {
  return {
    ...Object.fromEntries(Object.entries(inherited).filter(([name]) => !selectsCluster.test(name))),
    KUBECONFIG: kubeconfigPath,
    // Each cluster has a new port, for which kubectl would leave a discovery cache in ~/.kube.
    KUBECACHEDIR: join(dirname(kubeconfigPath), 'cache'),
  };
}
