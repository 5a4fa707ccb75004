// Strategy for IPAddress, which records an allocated IP. The object's name is the address.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { column, nameColumn, objectAt, textAt } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import {
  against,
  facts,
  immutable,
  optional,
  present,
  required,
  struct,
} from '../validation/validators.js';
import { isSet } from '../validation/field-accessors.js';
import {
  canonicalIp,
  dnsLabel,
  ip,
  pathSegment,
  subdomain,
} from '../validation/value-validators.js';

const parent = facts({
  group: optional(subdomain),
  resource: required(pathSegment),
  name: required(pathSegment),
  namespace: optional(dnsLabel),
});

const address = facts({
  metadata: { name: ip },
  spec: struct({ parentRef: present(parent) }),
});

function parentText(address: JsonObject): string {
  if (!isSet(address, 'spec', 'parentRef')) return '<none>';
  const parent = objectAt(address, 'spec', 'parentRef');
  const group = textAt(parent, 'group');
  const resource = textAt(parent, 'resource');
  const namespace = textAt(parent, 'namespace');
  return [
    (group === '' ? resource : `${resource}.${group}`).toLowerCase(),
    ...(namespace === '' ? [] : [namespace]),
    textAt(parent, 'name'),
  ].join('/');
}

export const ipAddress: Kind = {
  shortNames: ['ip'],
  columns: [nameColumn, column('ParentRef', 'Object that uses the address.', parentText)],

  name: 'path-segment',
  validate: against(address),
  // The name must be canonical, or two objects could own the same address.
  validateCreate: against({ metadata: { name: canonicalIp } }),
  validateUpdate: immutable('spec.parentRef'),
};
