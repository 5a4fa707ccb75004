// Strategy for Endpoints, the addresses behind a Service, grouped into subsets that share ports.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { column, someOf, textAt, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { defaults, each, whenEmpty } from '../validation/defaults.js';
import {
  against,
  type Fact,
  facts,
  given,
  list,
  optional,
  required,
} from '../validation/validators.js';
import { children, isEmpty } from '../validation/field-accessors.js';
import {
  dnsLabel,
  ip,
  portNumber,
  qualifiedName,
  subdomain,
} from '../validation/value-validators.js';
import { notSpecial } from './service/special-addresses.js';

const address = facts(
  { ip, hostname: optional(dnsLabel), nodeName: given(subdomain) },
  { ip: notSpecial },
);

/** A port name is required if the subset has more than one port. */
const portsWith = (name: Fact): Fact =>
  list({ name, port: portNumber, appProtocol: given(qualifiedName) });
const onlyPort = portsWith(optional(dnsLabel));
const severalPorts = portsWith(required(dnsLabel));

const subset = facts(
  (subset, at) => {
    if (isEmpty(subset['addresses']) && isEmpty(subset['notReadyAddresses']))
      at.required('', 'must specify `addresses` or `notReadyAddresses`');
  },
  {
    addresses: list(address),
    notReadyAddresses: list(address),
    ports: (ports, at) => {
      (Array.isArray(ports) && ports.length > 1 ? severalPorts : onlyPort)(ports, at);
    },
  },
);

const joinHostPort = (host: string, port: string): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

const shownMax = 3;

/** There can be millions of address and port pairs, so only the displayed ones are formatted. */
function endpointAddresses(endpoints: JsonObject): string {
  const subsets = children(endpoints, 'subsets');
  const first: string[] = [];
  let count = 0;
  for (const subset of subsets) {
    const [addresses, ports] = [children(subset, 'addresses'), children(subset, 'ports')];
    count += addresses.length * Math.max(ports.length, 1);
    if (first.length >= shownMax) continue;
    const hosts = addresses.slice(0, shownMax).map((address) => textAt(address, 'ip'));
    if (ports.length === 0) first.push(...hosts);
    for (const port of ports.slice(0, shownMax))
      for (const host of hosts) first.push(joinHostPort(host, textAt(port, 'port')));
  }
  return subsets.length === 0 ? '<none>' : someOf(first, shownMax, '', count);
}

export const endpoints: Kind = {
  shortNames: ['ep'],
  kubernetesPath: 'services/endpoints',
  deprecationWarning: 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
  columns: withNameAndAge(
    column('Endpoints', 'Addresses and ports behind the service.', endpointAddresses),
  ),

  applyDefaults: defaults({
    subsets: each({ ports: each({ protocol: whenEmpty('TCP') }) }),
  }),
  validate: against({ subsets: list(subset) }),
  allowCreateOnUpdate: true,
};
