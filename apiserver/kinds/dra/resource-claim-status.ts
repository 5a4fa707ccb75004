// Validates the status of a ResourceClaim: its allocation, its consumers (`reservedFor`) and the
// device status that drivers report.
import { isJsonObject, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.js';
import { bindingConditions, poolName } from './device-attributes.js';
import { nodeSelector } from '../core/pod/node-selector.js';
import {
  againstOld,
  all,
  type Fact,
  facts,
  given,
  inTurn,
  isRepeated,
  list,
  present,
  required,
  type Rule,
  unique,
} from '../validation/validators.js';
import { asText, child, children, isSet, sameMeaning, text } from '../validation/field-accessors.js';
import { metaConditions } from '../validation/meta-conditions.js';
import {
  bytesMax,
  csiDriverName,
  dnsLabel,
  format,
  interfaceAddress,
  itemsMax,
  oneOf,
} from '../validation/value-validators.js';

/**
 * Returns the names of all requests, and of `firstAvailable` subrequests as `request/subrequest`.
 */
export function namesIn(devices: JsonObject | undefined): ReadonlySet<string> {
  const names = new Set<string>();
  for (const request of children(devices, 'requests')) {
    const name = text(request, 'name');
    names.add(name);
    for (const one of children(request, 'firstAvailable'))
      names.add(`${name}/${text(one, 'name')}`);
  }
  return names;
}

const notAsked =
  "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";

export const oneOfNames =
  (names: ReadonlySet<string>): Fact =>
  (name, at) => {
    if (!names.has(asText(name))) at.invalid('', name, notAsked);
  };

/** Validates a list of unique references to requests. */
export const someOfNames = (names: ReadonlySet<string>): Fact => {
  const known = oneOfNames(names);
  return list((name, at) => {
    if (names.has(asText(name))) unique(name, at);
    else known(name, at);
  });
};

const isObject: Fact = (value, at) => {
  if (!isJsonObject(value)) at.invalid('', '<value omitted>', 'must be a valid JSON object');
};

export const opaque = present({ driver: csiDriverName, parameters: present(isObject) });

const uuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;
const shareId = given(
  format((id) => {
    if (uuid.test(id)) return [];
    if (uuid.test(id.toLowerCase()))
      return [
        'uid must be in RFC 4122 normalized form, `xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` with lowercase hexadecimal characters',
      ];
    const fault = id.length === 36 ? 'format' : `length: ${id.length}`;
    return [`error validating uid: invalid UUID ${fault}`];
  }),
);
const names = { driver: csiDriverName, pool: poolName, device: dnsLabel, shareID: shareId };

/** Validates an allocation result, which may only refer to requests of the claim. */
function allocationOf(asked: ReadonlySet<string>): Fact {
  const result = all({ request: oneOfNames(asked), ...names }, bindingConditions);
  const source = required(oneOf('FromClaim', 'FromClass'));
  const config = { source, requests: someOfNames(asked), opaque };
  return facts({
    devices: {
      results: inTurn(itemsMax(32), list(result)),
      config: inTurn(itemsMax(64), list(config)),
    },
    nodeSelector: given(nodeSelector),
  });
}

/** An allocation is immutable, and can be removed only when the claim has no consumers. */
const checkAllocation: Rule<KubeObject> = (claim, at) => {
  const [next, before] = [claim, at.scope].map((each) => child(each, 'status', 'allocation'));
  const known = new Set(
    children(at.scope, 'status', 'reservedFor').map((user) => text(user, 'uid')),
  );
  const using = children(claim, 'status', 'reservedFor');
  if (using.length > 0 && next === undefined)
    at.forbidden('status.reservedFor', 'may not be specified when `allocated` is not set');
  else if (isSet(claim, 'metadata', 'deletionTimestamp'))
    if (using.some((user) => !known.has(text(user, 'uid'))))
      at.forbidden(
        'status.reservedFor',
        'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set',
      );
  if (next === undefined) return;
  if (before === undefined)
    at.check('status.allocation', next, allocationOf(namesIn(child(claim, 'spec', 'devices'))));
  else if (!sameMeaning(next, before)) at.invalid('status.allocation', next, 'field is immutable');
};

const idOf = (device: JsonObject): string =>
  ['driver', 'pool', 'device', 'shareID'].map((field) => text(device, field)).join('\n');

const givenIn = (claim: JsonObject): ReadonlySet<string> =>
  new Set(children(claim, 'status', 'allocation', 'devices', 'results').map(idOf));

/**
 * Drops the status of deallocated devices, so that the client that deallocates them does not need
 * to know about `status.devices`.
 */
export function forgetTaken(claim: KubeObject, old: KubeObject): void {
  const status = child(claim, 'status');
  if (status === undefined || !isSet(status, 'devices')) return;
  const [left, known] = [givenIn(claim), new Set(children(old, 'status', 'devices').map(idOf))];
  const devices = children(status, 'devices');
  const kept = devices.filter((device) => left.has(idOf(device)) || !known.has(idOf(device)));
  if (kept.length === devices.length) return;
  if (kept.length > 0) status['devices'] = [...kept];
  else delete status['devices'];
}

const dataMax = 10 * 1024;

const deviceStatus = facts({
  ...names,
  conditions: inTurn(itemsMax(8), metaConditions),
  data: given((data, at) => {
    if (Buffer.byteLength(JSON.stringify(data)) > dataMax) at.tooLong('', dataMax);
    else isObject(data, at);
  }),
  networkData: {
    interfaceName: bytesMax(256),
    hardwareAddress: bytesMax(128),
    ips: inTurn(itemsMax(16), list([interfaceAddress, unique])),
  },
});

const notGiven = 'must be an allocated device in the claim';

/** Each entry of `status.devices` must be unique and refer to an allocated device. */
const checkDevices: Rule<KubeObject> = (claim, at) => {
  const left = givenIn(claim);
  at.each('status.devices', children(claim, 'status', 'devices'), (device, at) => {
    if (at.isFull) return;
    const [id, shown] = [idOf(device), idOf(device).split('\n').filter(Boolean).join('/')];
    deviceStatus(device, at);
    if (!left.has(id)) at.invalid('', shown, notGiven);
    if (isRepeated(id, at)) at.duplicate('', shown);
  });
};

const users = facts<KubeObject>({
  reservedFor: [
    itemsMax(256),
    list(facts({ resource: required(), name: required(), uid: required(unique) })),
  ],
});

const checkUsers: Rule<KubeObject> = (claim, at) => {
  at.check('status', claim['status'], users);
};

export const checkClaimStatus = againstOld(checkUsers, checkDevices, checkAllocation);
