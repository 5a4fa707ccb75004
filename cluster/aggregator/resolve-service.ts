// Finds the addresses of an APIService's Service. It follows the rules for webhooks, and explains a
// failure with kube-apiserver's reasons.
import { hostAndPort } from '../../runtime/net/host-and-port.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import {
  getBool,
  getInt,
  getObjects,
  getString,
} from '../../apiserver/apimachinery/field-accessors.ts';
import {
  readyEndpoints,
  type ServiceLookup,
} from '../../apiserver/webhook-client/service-resolver.ts';
import type { WebhookTlsConfig } from '../../apiserver/webhook-client/webhook-agent.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The reason and the message of an APIService's Available condition. */
export interface CheckResult {
  readonly reason: string;
  readonly message: string;
}

export interface ResolvedService {
  readonly addresses: readonly Address[];
  /** The value of the Host header. */
  readonly authority: string;
  readonly tls: WebhookTlsConfig;
}

export const missingServiceReason = 'ServiceNotFound';
export const simulatedReason = 'SimulatedEndpoints';

/** The reasons for a Service that exists and has the port, but no ready endpoint. */
export const missingEndpointsReasons = ['EndpointsNotFound', 'MissingEndpoints'];

/** Returns the addresses of the Service, or the reason why it has none that can be called. */
export async function resolveService(
  spec: JsonObject,
  lookup: ServiceLookup,
): Promise<ResolvedService | CheckResult> {
  const namespace = getString(spec, 'service', 'namespace');
  const name = getString(spec, 'service', 'name');
  const port = getInt(spec, 'service', 'port');
  const dnsName = `${name}.${namespace}.svc`;
  const authority = `${dnsName}:${port}`;
  const caBundle = Buffer.from(getString(spec, 'caBundle'), 'base64').toString() || undefined;
  const skipsVerification = getBool(spec, 'insecureSkipTLSVerify');
  const override = lookup.overrides[`${namespace}/${name}`];
  if (override !== undefined) {
    const address = hostAndPort(override);
    const names = [dnsName, address.host];
    // An override is verified only if the APIService has a CA bundle.
    const tls = { names, caBundle, skipsVerification: skipsVerification || caBundle === undefined };
    return { addresses: [address], authority, tls };
  }
  const candidates = await findAddresses(namespace, name, port, lookup);
  if ('reason' in candidates) return candidates;
  const addresses = [];
  for (const address of candidates)
    if ((await lookup.simulated?.includes(address.host)) !== true) addresses.push(address);
  if (addresses.length > 0)
    return { addresses, authority, tls: { names: [dnsName], caBundle, skipsVerification } };
  const message = `the endpoints of service/${name} in "${namespace}" are simulated`;
  return { reason: simulatedReason, message };
}

async function findAddresses(
  namespace: string,
  name: string,
  port: number,
  lookup: ServiceLookup,
): Promise<readonly Address[] | CheckResult> {
  const subject = `service/${name} in "${namespace}"`;
  const service = await lookup.service(`${namespace}/${name}`);
  if (service === undefined)
    return { reason: missingServiceReason, message: `${subject} is not present` };
  if (getString(service, 'spec', 'type') === 'ExternalName')
    return [{ host: getString(service, 'spec', 'externalName'), port }];
  const declaredPort = getObjects(service, 'spec', 'ports').find(
    (servicePort) => servicePort['port'] === port,
  );
  if (declaredPort === undefined)
    return { reason: 'ServicePortError', message: `${subject} is not listening on port ${port}` };
  const slices = await lookup.endpointSlices(namespace, name);
  if (slices.length === 0)
    return { reason: 'EndpointsNotFound', message: `cannot find endpointslices for ${subject}` };
  const portName = getString(declaredPort, 'name');
  const addresses = [...readyEndpoints(slices, portName)].map(({ address }) => address);
  if (addresses.length > 0) return addresses;
  const message = `endpointslices for ${subject} have no addresses with port name "${portName}"`;
  return { reason: 'MissingEndpoints', message };
}
