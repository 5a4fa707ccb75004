// Strategy for EndpointSlice.
import { ownValue } from '../../apimachinery/json/json.js';
import { validateIpv4, validateIpv6 } from '../../apimachinery/ip.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { column, joinTruncated, scalarAt, scalarOr, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { defaults, each } from '../validation/defaults.js';
import {
  createValidator,
  all,
  type FieldValidator,
  objectValidator,
  ifSet,
  immutable,
  firstError,
  list,
  ifNonEmpty,
  mustBeNonEmpty,
  unique,
} from '../validation/validators.js';
import { endpointSliceFromV1beta1 } from './v1beta1-conversion.js';
import {
  getObjects,
  isSet,
  getString,
  asStringMap,
  getStrings,
} from '../validation/field-accessors.js';
import {
  canonicalIp,
  dnsLabel,
  format,
  ip,
  maxItems,
  labels,
  labelValue,
  qualifiedName,
  subdomain,
} from '../validation/value-validators.js';
import { nonSpecialIp } from '../core/service/special-addresses.js';

const ipValidator = (...familyChecks: readonly FieldValidator[]): FieldValidator =>
  firstError(ip, canonicalIp, all(...familyChecks, nonSpecialIp));
const anyIp = ipValidator();

const addressValidators: Readonly<Record<string, FieldValidator>> = {
  FQDN: subdomain,
  IPv4: ipValidator(format(validateIpv4)),
  IPv6: ipValidator(format(validateIpv6)),
};

/** The scope is the slice's `addressType`. */
const address: FieldValidator<string> = (value, ctx) => {
  (ownValue(addressValidators, ctx.scope) ?? anyIp)(value, ctx);
};

const topology: FieldValidator = (value, ctx) => {
  const count = Object.keys(asStringMap(value)).length;
  if (count > 16) ctx.tooMany('', count, 16);
  labels(value, ctx);
};

const endpoint = objectValidator<string>({
  addresses: [mustBeNonEmpty('must contain at least 1 address'), maxItems(100), list(address)],
  nodeName: ifSet(subdomain),
  deprecatedTopology: topology,
  hostname: ifSet(dnsLabel),
  hints: {
    forZones: firstError(maxItems(8), list({ name: [labelValue, unique] })),
    forNodes: firstError(maxItems(8), list({ name: [subdomain, unique] })),
  },
});
const endpoints = firstError(maxItems(1000), list(endpoint));

const port = objectValidator({
  name: [ifNonEmpty(dnsLabel), unique],
  appProtocol: ifSet(qualifiedName),
});

const slice = objectValidator(
  (slice, ctx) => {
    ctx.with(getString(slice, 'addressType')).check('endpoints', slice['endpoints'], endpoints);
  },
  { ports: firstError(maxItems(20_000), list(port)) },
);

const formatPort = (port: JsonObject): string =>
  scalarOr(isSet(port, 'name') ? scalarAt(port, 'name') : '*', port, 'port');

export const endpointSlice: Kind = {
  upgrade: endpointSliceFromV1beta1,
  hasGeneration: true,
  generationIncludes: 'labels',
  columns: withNameAndAge(
    column('AddressType', 'Kind of addresses in the slice.', 'addressType'),
    column('Ports', 'Ports of every endpoint.', (item) =>
      joinTruncated(getObjects(item, 'ports').map(formatPort), 3, '<unset>'),
    ),
    column('Endpoints', 'Addresses of the endpoints.', (item) =>
      joinTruncated(
        getObjects(item, 'endpoints').flatMap((endpoint) => getStrings(endpoint, 'addresses')),
        3,
        '<unset>',
      ),
    ),
  ),

  applyDefaults: defaults({ ports: each({ name: '', protocol: 'TCP' }) }),
  validate: createValidator(slice),
  validateUpdate: immutable('addressType'),
};
