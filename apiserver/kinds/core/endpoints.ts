// Strategy for Endpoints, the addresses behind a Service, grouped into subsets that share ports.
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { column, joinTruncated, scalarAt, withNameAndAge, scalarOr } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { defaults, itemDefaults, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  type FieldValidator,
  objectValidator,
  ifSet,
  eachItem,
  ifNonEmpty,
  mustBeNonEmpty,
} from '../validation/validators.ts';
import { getObjects, isEmpty } from '../../apimachinery/field-accessors.ts';
import {
  dnsLabel,
  ip,
  portNumber,
  qualifiedName,
  subdomain,
  stringWhere,
} from '../validation/value-validators.ts';
import { nonSpecialIp } from './service/special-addresses.ts';
import { parseLegacyIp } from '../../apimachinery/ip.ts';
import { ipWarnings } from '../validation/address-warnings.ts';
import { untouched } from '../validation/ratcheting.ts';

const address = objectValidator(
  { ip, hostname: ifNonEmpty(dnsLabel), nodeName: ifSet(subdomain) },
  {
    ip: [
      stringWhere((text) => parseLegacyIp(text) !== undefined, 'must be a valid IP address'),
      nonSpecialIp,
    ],
  },
);

/** A port name is required if the subset has more than one port. */
const portsValidator = (name: FieldValidator): FieldValidator =>
  eachItem({ name, port: portNumber, appProtocol: ifSet(qualifiedName) });
const singlePort = portsValidator(ifNonEmpty(dnsLabel));
const multiplePorts = portsValidator(mustBeNonEmpty(dnsLabel));

const subset = objectValidator(
  (subset, ctx) => {
    if (isEmpty(subset['addresses']) && isEmpty(subset['notReadyAddresses']))
      ctx.required('', 'must specify `addresses` or `notReadyAddresses`');
  },
  {
    addresses: eachItem(address),
    notReadyAddresses: eachItem(address),
    ports: (ports, ctx) => {
      (Array.isArray(ports) && ports.length > 1 ? multiplePorts : singlePort)(ports, ctx);
    },
  },
);

const joinHostPort = (host: string, port: string): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

const maxDisplayed = 3;

/** There can be millions of address and port pairs, so only the displayed ones are formatted. */
function formatEndpoints(endpoints: JsonObject): string {
  const subsets = getObjects(endpoints, 'subsets');
  const displayed: string[] = [];
  let count = 0;
  for (const subset of subsets) {
    const [addresses, ports] = [getObjects(subset, 'addresses'), getObjects(subset, 'ports')];
    count += addresses.length * Math.max(ports.length, 1);
    if (displayed.length >= maxDisplayed) continue;
    const hosts = addresses.slice(0, maxDisplayed).map((address) => scalarAt(address, 'ip'));
    if (ports.length === 0) displayed.push(...hosts);
    for (const port of ports.slice(0, maxDisplayed))
      for (const host of hosts) displayed.push(joinHostPort(host, scalarOr('0', port, 'port')));
  }
  return subsets.length === 0 ? '<none>' : joinTruncated(displayed, maxDisplayed, '', count);
}

const addressWarnings = ipWarnings('subsets.addresses.ip', 'subsets.notReadyAddresses.ip');

export const endpoints: Kind = {
  shortNames: ['ep'],
  kubernetesPath: 'services/endpoints',
  deprecationWarning: 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
  columns: withNameAndAge(
    column('Endpoints', 'Addresses and ports behind the service.', formatEndpoints),
  ),

  applyDefaults: defaults({
    subsets: itemDefaults({ ports: itemDefaults({ protocol: whenEmpty('TCP') }) }),
  }),
  validate: createValidator({ subsets: eachItem(subset) }),
  warnings: (object, _old, release) => addressWarnings(object, release),
  allowCreateOnUpdate: true,
  ratchets: [untouched(/^(subsets)\b/)],
};
