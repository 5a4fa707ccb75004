// Serializes a client configuration as a kubeconfig.
import { toJson } from '../../apiserver/apimachinery/json/json.ts';
import { stringifyYaml } from '../../apiserver/apimachinery/yaml/writer.ts';
import type { ClientConfig } from '../../client/transport/kubeconfig-loader.ts';

/** Returns a kubeconfig with one cluster, one user and one context, all called `name`. */
export function formatKubeconfig({ cluster, user, namespace }: ClientConfig, name: string): string {
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: name, namespace } }],
    clusters: [{ name, cluster }],
    users: [{ name, user }],
  };
  return stringifyYaml(toJson(config));
}
