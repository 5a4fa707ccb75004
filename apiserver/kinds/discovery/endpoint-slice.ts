// Strategy for EndpointSlice.
import { ownValue } from '../../apimachinery/json/json.js';
import { isIpv4, isIpv6 } from '../../apimachinery/ip.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { column, someOf, textAt, textOr, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { defaults, each } from '../validation/defaults.js';
import {
  against,
  all,
  type Fact,
  facts,
  given,
  immutable,
  inTurn,
  list,
  optional,
  required,
  unique,
} from '../validation/validators.js';
import { children, isSet, text, textMapOf, texts } from '../validation/field-accessors.js';
import {
  canonicalIp,
  dnsLabel,
  format,
  ip,
  itemsMax,
  labels,
  labelValue,
  qualifiedName,
  subdomain,
} from '../validation/value-validators.js';
import { notSpecial } from '../core/service/special-addresses.js';

const ofFamily = (...family: readonly Fact[]): Fact =>
  inTurn(ip, canonicalIp, all(...family, notSpecial));
const anyIp = ofFamily();

const byType: Readonly<Record<string, Fact>> = {
  FQDN: subdomain,
  IPv4: ofFamily(format(isIpv4)),
  IPv6: ofFamily(format(isIpv6)),
};

/** The scope is the slice's `addressType`. */
const address: Fact<string> = (value, at) => {
  (ownValue(byType, at.scope) ?? anyIp)(value, at);
};

const topology: Fact = (value, at) => {
  const count = Object.keys(textMapOf(value)).length;
  if (count > 16) at.tooMany('', count, 16);
  labels(value, at);
};

const endpoint = facts<string>({
  addresses: [required('must contain at least 1 address'), itemsMax(100), list(address)],
  nodeName: given(subdomain),
  deprecatedTopology: topology,
  hostname: given(dnsLabel),
  hints: {
    forZones: inTurn(itemsMax(8), list({ name: [labelValue, unique] })),
    forNodes: inTurn(itemsMax(8), list({ name: [subdomain, unique] })),
  },
});
const endpoints = inTurn(itemsMax(1000), list(endpoint));

const port = facts({ name: [optional(dnsLabel), unique], appProtocol: given(qualifiedName) });

const slice = facts(
  (slice, at) => {
    at.with(text(slice, 'addressType')).check('endpoints', slice['endpoints'], endpoints);
  },
  { ports: inTurn(itemsMax(20_000), list(port)) },
);

const slicePort = (port: JsonObject): string =>
  textOr(isSet(port, 'name') ? textAt(port, 'name') : '*', port, 'port');

export const endpointSlice: Kind = {
  hasGeneration: true,
  countsMetadata: 'labels',
  columns: withNameAndAge(
    column('AddressType', 'Kind of addresses in the slice.', 'addressType'),
    column('Ports', 'Ports of every endpoint.', (item) =>
      someOf(children(item, 'ports').map(slicePort), 3, '<unset>'),
    ),
    column('Endpoints', 'Addresses of the endpoints.', (item) =>
      someOf(
        children(item, 'endpoints').flatMap((endpoint) => texts(endpoint, 'addresses')),
        3,
        '<unset>',
      ),
    ),
  ),

  applyDefaults: defaults({ ports: each({ name: '', protocol: 'TCP' }) }),
  validate: against(slice),
  validateUpdate: immutable('addressType'),
};
