// Reads from the API server what a kubelet would read before it starts a container: the Pod, its
// Secrets and ConfigMaps, ServiceAccount tokens and the variables for Services. With --as-pod, the
// user's command runs in place of that container, and needs the same inputs.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { getString, getStringMap } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import { controllerOf, type Objects, type Pod } from '../../../apiserver/kinds/objects.ts';
import { OptionError } from '../model/errors.ts';
import type { DataReader } from './container.ts';
import type { PodPlan } from './plan.ts';
import type { Address } from './relay.ts';

/** About 68 years. */
const tokenLifetimeSeconds = 2 ** 31 - 1;

/** Returns a Pod of the controller's Deployment. @throws OptionError if it has none. */
export async function findPod(
  client: LocalClient,
  { namespace, deployment }: PodPlan,
): Promise<Pod> {
  const list = async <T>(apiVersion: string, kind: string): Promise<readonly T[]> =>
    (await client.list<T>({ apiVersion, kind, namespace })).items;
  const replicaSets = await list<Objects['ReplicaSet']>('apps/v1', 'ReplicaSet');
  const replicaSet = replicaSets.find((it) => controllerOf(it)?.name === deployment);
  const pod = (await list<Pod>('v1', 'Pod')).find(
    (it) => replicaSet !== undefined && controllerOf(it)?.uid === replicaSet.metadata.uid,
  );
  if (pod !== undefined) return pod;
  const reason =
    replicaSet?.status.conditions?.[0]?.message ?? 'it is paused, or a controller is disabled';
  throw new OptionError('asPod', `Deployment ${namespace}/${deployment} has no Pod: ${reason}`);
}

/** The reader resolves to the data of a ConfigMap or Secret, or to undefined if it does not exist. */
export const createDataReader =
  (client: LocalClient, namespace: string): DataReader =>
  async (kind, name) => {
    try {
      const object = await client.get({ apiVersion: 'v1', kind, namespace, name });
      const decode = (field: string, encoding: BufferEncoding): [string, Buffer][] =>
        Object.entries(getStringMap(object, field)).map(([key, text]) => [
          key,
          Buffer.from(text, encoding),
        ]);
      return new Map([
        ...decode('data', kind === 'Secret' ? 'base64' : 'utf8'),
        ...decode('binaryData', 'base64'),
      ]);
    } catch (error) {
      if (error instanceof ApiError && error.code === 404) return undefined;
      throw error;
    }
  };

/**
 * Returns a function that issues one token for each audience. The tokens last for decades, because
 * a test may advance the clock, and are not bound to the Pod, which a test may delete.
 */
export function createTokenIssuer(
  client: LocalClient,
  { namespace, serviceAccount: name }: Pick<PodPlan, 'namespace' | 'serviceAccount'>,
): (audience: string | undefined) => Promise<string> {
  const tokens = new Map<string | undefined, string>();
  const tokenEndpoint = client.subresource(
    { apiVersion: 'v1', kind: 'ServiceAccount', namespace, name },
    'token',
  );
  return async (audience) => {
    const known = tokens.get(audience);
    if (known !== undefined) return known;
    const spec = { audiences: audience ? [audience] : [], expirationSeconds: tokenLifetimeSeconds };
    const request = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      metadata: {},
      spec,
    };
    const token = getString(await tokenEndpoint.create(request), 'status', 'token');
    tokens.set(audience, token);
    return token;
  };
}

/**
 * Returns the `KUBERNETES_*` variables. `withLinks` adds those for the namespace's Services, as a
 * Pod's `enableServiceLinks` does.
 * https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables
 */
export async function readServiceVariables(
  client: LocalClient,
  namespace: string,
  { api, withLinks }: { readonly api: Address; readonly withLinks: boolean },
): Promise<Map<string, string>> {
  const type = { apiVersion: 'v1', kind: 'Service', namespace };
  const services = withLinks ? (await client.list<Objects['Service']>(type)).items : [];
  return new Map([
    ...services.flatMap(({ metadata, spec: { clusterIP = 'None', ports = [] } }) =>
      clusterIP === 'None' || metadata.name === 'kubernetes'
        ? []
        : variablesOfService(metadata.name, clusterIP, ports),
    ),
    ...variablesOfService('kubernetes', api.host, [{ name: 'https', port: api.port }]),
  ]);
}

type ServicePort = NonNullable<Objects['Service']['spec']['ports']>[number];

const toVariableName = (name: string): string => name.toUpperCase().replaceAll('-', '_');

/**
 * Returns variables such as `REDIS_SERVICE_HOST` and `REDIS_PORT_6379_TCP` for the Service `redis`.
 */
function variablesOfService(
  name: string,
  host: string,
  ports: readonly ServicePort[],
): [string, string][] {
  const variables: Record<string, string> = { SERVICE_HOST: host };
  for (const { name: portName, port, protocol = 'TCP' } of ports) {
    const url = `${protocol.toLowerCase()}://${host}:${port}`;
    // These two describe the first port.
    variables['SERVICE_PORT'] ??= String(port);
    variables['PORT'] ??= url;
    if (portName) variables[`SERVICE_PORT_${toVariableName(portName)}`] = String(port);
    const link = `PORT_${port}_${protocol}`;
    variables[link] = url;
    variables[`${link}_PROTO`] = protocol.toLowerCase();
    variables[`${link}_PORT`] = String(port);
    variables[`${link}_ADDR`] = host;
  }
  return Object.entries(variables).map(([key, value]) => [`${toVariableName(name)}_${key}`, value]);
}
