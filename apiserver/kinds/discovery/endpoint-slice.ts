// Strategy for EndpointSlice.
import { ownValue, equalJson } from '../../apimachinery/json/json.ts';
import { parseLegacyIp } from '../../apimachinery/ip.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { column, joinTruncated, scalarAt, scalarOr, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { defaults, itemDefaults } from '../validation/defaults.ts';
import {
  createValidator,
  type FieldValidator,
  objectValidator,
  ifSet,
  stopAtFirstError,
  eachItem,
  ifNonEmpty,
  mustBeNonEmpty,
  unique,
  reportWithoutIndex,
  declaredImmutable,
  createUpdateValidator,
} from '../validation/validators.ts';
import {
  getObjects,
  isSet,
  getString,
  asStringMap,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import {
  canonicalIp,
  dnsLabel,
  stringFormat,
  ip,
  maxItems,
  labels,
  labelValue,
  qualifiedName,
  subdomain,
  stringWhere,
  strictIp,
} from '../validation/value-validators.ts';
import { nonSpecialIp } from '../core/service/special-addresses.ts';
import { validateDns1123Subdomain } from '../../apimachinery/validation/names.ts';
import { ipWarnings } from '../validation/address-warnings.ts';
import { untouched } from '../validation/ratcheting.ts';
import { declaredRequired } from '../validation/declared-formats.ts';

// Converts EndpointSlices that old clusters stored as discovery.k8s.io/v1beta1, which has no `zone`
// field.

/** Moves the zone out of each endpoint's `topology`, in place. */
function endpointSliceFromV1beta1(slice: KubeObject): KubeObject {
  if (slice.apiVersion !== 'discovery.k8s.io/v1beta1') return slice;
  for (const endpoint of getObjects(slice, 'endpoints')) {
    const topology: Record<string, string> = { ...asStringMap(endpoint['topology']) };
    const { 'topology.kubernetes.io/zone': zone, ...others } = topology;
    delete endpoint['topology'];
    if (others['kubernetes.io/hostname'] === endpoint['nodeName'])
      delete others['kubernetes.io/hostname'];
    if (Object.keys(others).length > 0) endpoint['deprecatedTopology'] = others;
    if (zone !== undefined) endpoint['zone'] = zone;
  }
  return slice;
}

const ipOfFamily = (family: 4 | 6, format: FieldValidator): FieldValidator =>
  stopAtFirstError(format, [
    reportWithoutIndex(
      stringWhere(
        (text) => parseLegacyIp(text)?.family === family,
        `must be an IPv${family} address`,
      ),
    ),
    nonSpecialIp,
  ]);

const addressValidators: Readonly<Record<string, FieldValidator>> = {
  FQDN: mustBeNonEmpty(
    stopAtFirstError(
      stringFormat((name) => validateDns1123Subdomain(name.replace(/\.$/, ''))),
      stringWhere(
        (name) => /\../.test(name),
        'should be a domain with at least two segments separated by dots',
      ),
    ),
  ),
  IPv4: ipOfFamily(4, ip),
  IPv6: ipOfFamily(6, stopAtFirstError(strictIp, canonicalIp)),
};

/** The scope is the slice's address type. */
const address: FieldValidator<string> = (value, ctx) => {
  ownValue(addressValidators, ctx.scope)?.(value, ctx);
};

const topology: FieldValidator = (value, ctx) => {
  const count = Object.keys(asStringMap(value)).length;
  if (count > 16) ctx.tooMany('', count, 16);
  labels(value, ctx);
};

const endpoint = objectValidator<string>({
  addresses: [
    declaredRequired('must contain at least 1 address'),
    maxItems(100),
    eachItem(address),
  ],
  nodeName: ifSet(subdomain),
  deprecatedTopology: topology,
  hostname: ifSet(dnsLabel),
  hints: {
    forZones: stopAtFirstError(maxItems(8), eachItem({ name: [labelValue, unique] })),
    forNodes: stopAtFirstError(maxItems(8), eachItem({ name: [subdomain, unique] })),
  },
});
const endpoints = stopAtFirstError(maxItems(1000), eachItem(endpoint));

const port = objectValidator({
  name: [ifNonEmpty(dnsLabel), unique],
  appProtocol: ifSet(qualifiedName),
});

const slice = objectValidator(
  (slice, ctx) => {
    ctx
      .withScope(getString(slice, 'addressType'))
      .check('endpoints', slice['endpoints'], endpoints);
  },
  { ports: stopAtFirstError(maxItems(20_000), eachItem(port)) },
);

const formatPort = (port: JsonObject): string =>
  scalarOr(isSet(port, 'name') ? scalarAt(port, 'name') : '*', port, 'port');

/** Version v1 cannot write `deprecatedTopology`, but keeps it while the endpoints are unchanged. */
function dropTopology(slice: KubeObject, old?: KubeObject): void {
  if (equalJson(slice['endpoints'], old?.['endpoints'])) return;
  for (const endpoint of getObjects(slice, 'endpoints')) delete endpoint['deprecatedTopology'];
}

const addressWarnings = ipWarnings('endpoints.addresses');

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

  applyDefaults: defaults({ ports: itemDefaults({ name: '', protocol: 'TCP' }) }),
  prepareForCreate: (slice) => {
    dropTopology(slice);
  },
  prepareForUpdate: dropTopology,
  validate: createValidator(slice),
  warnings: (slice, _old, release) =>
    slice['addressType'] === 'FQDN'
      ? ['spec.addressType: FQDN endpoints are deprecated']
      : addressWarnings(slice, release),
  validateUpdate: createUpdateValidator(declaredImmutable('addressType')),
  ratchets: [untouched(/^(endpoints)\b/)],
};
