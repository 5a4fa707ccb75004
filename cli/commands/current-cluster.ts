// frontdesk config current-context and frontdesk cluster-info, which show where commands go.
import {
  getInt,
  getObjects,
  getOptionalString,
  getString,
} from '../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { checkName } from '../../client/rest-mapper.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { clientFlags, parseKubectlArguments } from '../client/flags.ts';
import { createClient, type ClientHost } from '../client/host.ts';
import { KubectlOnlyError } from '../client/kubectl-only-error.ts';
import { readList } from '../client/objects.ts';
import { chooseSubcommand } from '../client/subcommand.ts';
import { namespacedFlags } from '../client/write-flags.ts';

export const configFlags = { 'current-context': { kubeconfig: clientFlags.kubeconfig } };

export async function config(argv: readonly string[], host: ClientHost): Promise<number> {
  const [name, args] = chooseSubcommand('config', configFlags, argv);
  const { flags, positionals } = parseKubectlArguments(configFlags[name], 'config', args);
  if (positionals.length > 0) throw new UsageError('config current-context takes no arguments');
  host.stdout(`${printable(await host.kubeconfigs.readCurrentContext(flags.kubeconfig))}\n`);
  return 0;
}

export const clusterInfoFlags = {
  ...namespacedFlags,
  namespace: {
    ...clientFlags.namespace,
    help: 'Namespace of the cluster Services. Defaults to kube-system.',
  },
};

export async function clusterInfo(argv: readonly string[], host: ClientHost): Promise<number> {
  if (argv.includes('dump')) throw new KubectlOnlyError('unknown command "cluster-info dump"');
  const { flags, positionals } = parseKubectlArguments(clusterInfoFlags, 'cluster-info', argv);
  if (positionals.length > 0) throw new UsageError('cluster-info takes no arguments');
  const { namespace = 'kube-system' } = flags;
  checkName(namespace, 'namespace');
  const clientConfig = await host.kubeconfigs.read(flags.kubeconfig, flags);
  const { server } = clientConfig.cluster;
  const client = await createClient(host, clientConfig, flags);
  try {
    const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/services`;
    const labelSelector = 'kubernetes.io/cluster-service=true';
    const { items } = await readList(client, path, { labelSelector });
    host.stdout(`Kubernetes control plane is running at ${printable(server)}\n`);
    for (const service of items) {
      const { name, labels } = service.metadata;
      const link = loadBalancerLinks(service) ?? `${server}${path}/${proxyName(service)}/proxy`;
      const line = `${labels?.['kubernetes.io/name'] ?? name} is running at ${link}`;
      host.stdout(`${printable(line)}\n`);
    }
    return 0;
  } finally {
    client.close();
  }
}

function loadBalancerLinks(service: KubeObject): string | undefined {
  const [ingress] = getObjects(service, 'status', 'loadBalancer', 'ingress');
  if (ingress === undefined) return undefined;
  const address = getOptionalString(ingress, 'ip') ?? getString(ingress, 'hostname');
  return getObjects(service, 'spec', 'ports')
    .map((port) => `http://${address}:${getInt(port, 'port')}`)
    .join(' ');
}

/** Returns `[https:]NAME[:PORT_NAME]`, by which the proxy subresource finds the first port. */
function proxyName(service: KubeObject): string {
  const { name = '' } = service.metadata;
  const [port] = getObjects(service, 'spec', 'ports');
  const portName = getString(port, 'name');
  if (portName === 'https' || getInt(port, 'port') === 443) return `https:${name}:${portName}`;
  return portName === '' ? name : `${name}:${portName}`;
}
