// Validates the status of a ResourceClaim: its allocation, its consumers (`reservedFor`) and the
// device status that drivers report.
import { stringifyJson } from '../../apimachinery/json/json.ts';
import {
  isJsonObject,
  stringOrEmpty,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.ts';
import { bindingConditions, poolName, deviceTolerations, uniqueItem } from './device-attributes.ts';
import { nodeSelector } from '../core/pod/node-selector.ts';
import {
  createUpdateValidator,
  allOf,
  type FieldValidator,
  objectValidator,
  ifSet,
  stopAtFirstError,
  isRepeated,
  eachItem,
  mustBeSet,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
  fromRelease,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  isSet,
  getString,
  decodedEqual,
} from '../../apimachinery/field-accessors.ts';
import { metaConditions } from '../validation/meta-conditions.ts';
import {
  maxBytes,
  csiDriverName,
  dnsLabel,
  stringFormat,
  interfaceAddress,
  maxItems,
  oneOf,
  stringWhere,
} from '../validation/value-validators.ts';
import { declaredDriverName } from '../validation/declared-formats.ts';
import { validateLongName } from '../../apimachinery/validation/names.ts';

/**
 * Returns the names of all requests, and of `firstAvailable` subrequests as `request/subrequest`.
 */
export function deviceRequestNames(devices: JsonObject | undefined): ReadonlySet<string> {
  const requestNames = new Set<string>();
  for (const request of getObjects(devices, 'requests')) {
    const name = getString(request, 'name');
    requestNames.add(name);
    for (const subrequest of getObjects(request, 'firstAvailable'))
      requestNames.add(`${name}/${getString(subrequest, 'name')}`);
  }
  return requestNames;
}

const unknownRequestMessage =
  "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";

export const requestNameRef =
  (requestNames: ReadonlySet<string>): FieldValidator =>
  (name, ctx) => {
    const segments = stringOrEmpty(name).split('/', 3);
    if (segments.length <= 2) for (const segment of segments) dnsLabel(segment, ctx);
    if (!requestNames.has(stringOrEmpty(name)))
      ctx.invalid('', name, unknownRequestMessage, { reads: ['spec.devices.requests'] });
  };

/** Validates a list of unique references to requests. */
export const requestNameRefs = (requestNames: ReadonlySet<string>): FieldValidator => {
  const validateRef = requestNameRef(requestNames);
  return eachItem((name, ctx) => {
    if (requestNames.has(stringOrEmpty(name))) unique(name, ctx);
    else validateRef(name, ctx);
  });
};

const maxOpaqueBytes = 10 * 1024;

const opaqueObject: FieldValidator = (value, ctx) => {
  if (Buffer.byteLength(stringifyJson(value ?? null)) > maxOpaqueBytes)
    ctx.tooLong('', maxOpaqueBytes);
  else if (!isJsonObject(value)) ctx.invalid('', '<value omitted>', 'must be a valid JSON object');
};

export const opaqueDeviceConfig = mustBeSet({
  driver: declaredDriverName,
  parameters: mustBeSet(opaqueObject),
});

const uuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;
const earlierShareId = stringFormat((id) => {
  if (uuid.test(id)) return [];
  if (uuid.test(id.toLowerCase()))
    return [
      'uid must be in RFC 4122 normalized form, `xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` with lowercase hexadecimal characters',
    ];
  const detail = id.length === 36 ? 'format' : `length: ${id.length}`;
  return [`error validating uid: invalid UUID ${detail}`];
});
const shareId = fromRelease(
  37,
  stringWhere((id) => uuid.test(id), 'must be a lowercase UUID in 8-4-4-4-12 format'),
  earlierShareId,
);
const deviceIdFields = {
  driver: csiDriverName,
  pool: poolName,
  device: dnsLabel,
  shareID: ifSet(shareId),
};

/** The format `k8s-resource-pool-name`, whose errors give the position of a segment. */
const declaredPoolName = mustBeNonEmpty(maxBytes(253), (name, ctx) => {
  for (const [index, segment] of stringOrEmpty(name).split('/').entries()) {
    if (ctx.isFull) return;
    if (segment === '') ctx.invalid('', name, `segment ${index}: must not be empty`);
    else
      for (const detail of validateLongName(segment))
        ctx.invalid('', segment, `segment ${index}: ${detail}`);
  }
});
const resultIdFields = {
  ...deviceIdFields,
  driver: declaredDriverName,
  pool: fromRelease(37, declaredPoolName, poolName),
};

/** Validates an allocation result, which may only refer to requests of the claim. */
function allocationValidator(requestNames: ReadonlySet<string>): FieldValidator {
  const result = allOf(
    { request: requestNameRef(requestNames), ...resultIdFields },
    bindingConditions,
    { tolerations: fromRelease(37, deviceTolerations) },
  );
  const source = mustBeNonEmpty(oneOf('FromClaim', 'FromClass'));
  const config = { source, requests: requestNameRefs(requestNames), opaque: opaqueDeviceConfig };
  return objectValidator({
    devices: {
      results: stopAtFirstError(maxItems(32), eachItem(result)),
      config: stopAtFirstError(maxItems(64), eachItem(config)),
    },
    nodeSelector: ifSet(nodeSelector),
  });
}

/** An allocation is immutable, and can be removed only when the claim has no consumers. */
const checkAllocation: ObjectValidator<KubeObject> = (claim, ctx) => {
  const next = getObject(claim, 'status', 'allocation');
  const before = getObject(ctx.old, 'status', 'allocation');
  const oldIds = new Set(
    getObjects(ctx.old, 'status', 'reservedFor').map((consumer) => getString(consumer, 'uid')),
  );
  const consumers = getObjects(claim, 'status', 'reservedFor');
  if (consumers.length > 0 && next === undefined)
    ctx.forbidden('status.reservedFor', 'may not be specified when `allocated` is not set');
  else if (isSet(claim, 'metadata', 'deletionTimestamp'))
    if (consumers.some((consumer) => !oldIds.has(getString(consumer, 'uid'))))
      ctx.forbidden(
        'status.reservedFor',
        'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set',
      );
  if (next === undefined) return;
  if (before === undefined)
    ctx.check(
      'status.allocation',
      next,
      allocationValidator(deviceRequestNames(getObject(claim, 'spec', 'devices'))),
    );
  else if (decodedEqual(next, before)) return;
  else if (ctx.release.hasRule(37))
    ctx.invalid('status.allocation', null, 'field cannot be modified once set');
  else ctx.invalid('status.allocation', next, 'field is immutable');
};

const deviceId = (device: JsonObject): string =>
  ['driver', 'pool', 'device', 'shareID'].map((field) => getString(device, field)).join('\n');

const allocatedDeviceIds = (claim: JsonObject): ReadonlySet<string> =>
  new Set(getObjects(claim, 'status', 'allocation', 'devices', 'results').map(deviceId));

/**
 * Drops the status of deallocated devices, so that the client that deallocates them does not need
 * to know about `status.devices`.
 */
export function dropDeallocatedDeviceStatus(claim: KubeObject, old: KubeObject): void {
  const status = getObject(claim, 'status');
  if (status === undefined || !isSet(status, 'devices')) return;
  const allocated = allocatedDeviceIds(claim);
  const oldIds = new Set(getObjects(old, 'status', 'devices').map(deviceId));
  const devices = getObjects(status, 'devices');
  // A new entry for an unallocated device is kept, so that validation rejects it.
  const remaining = devices.filter(
    (device) => allocated.has(deviceId(device)) || !oldIds.has(deviceId(device)),
  );
  if (remaining.length === devices.length) return;
  if (remaining.length > 0) status['devices'] = [...remaining];
  else delete status['devices'];
}

const deviceStatus = objectValidator({
  ...deviceIdFields,
  conditions: stopAtFirstError(maxItems(8), metaConditions),
  data: ifSet(opaqueObject),
  networkData: {
    interfaceName: maxBytes(256),
    hardwareAddress: maxBytes(128),
    ips: stopAtFirstError(maxItems(16), eachItem([interfaceAddress, unique])),
  },
});

const notAllocatedMessage = 'must be an allocated device in the claim';

/** Each entry of `status.devices` must be unique and refer to an allocated device. */
const checkDevices: ObjectValidator<KubeObject> = (claim, ctx) => {
  const allocated = allocatedDeviceIds(claim);
  ctx.each('status.devices', getObjects(claim, 'status', 'devices'), (device, ctx) => {
    if (ctx.isFull) return;
    const id = deviceId(device);
    const displayId = id.split('\n').filter(Boolean).join('/');
    deviceStatus(device, ctx);
    if (!allocated.has(id)) ctx.invalid('', displayId, notAllocatedMessage);
    if (isRepeated(id, ctx)) ctx.duplicate('', displayId);
  });
};

const reservedForFields = objectValidator<KubeObject>({
  reservedFor: [
    maxItems(256),
    eachItem(
      objectValidator(
        {
          resource: mustBeNonEmpty(),
          name: mustBeNonEmpty(),
          uid: mustBeNonEmpty(),
        },
        uniqueItem('uid'),
      ),
    ),
  ],
});

const checkReservedFor: ObjectValidator<KubeObject> = (claim, ctx) => {
  ctx.check('status', claim['status'], reservedForFields);
};

export const validateResourceClaimStatus = createUpdateValidator(
  checkReservedFor,
  checkDevices,
  checkAllocation,
);
