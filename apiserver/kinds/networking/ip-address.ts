// Strategy for IPAddress, which records an allocated IP. The object's name is the address.
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { column, nameColumn, objectAt, scalarAt } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import {
  createValidator,
  objectValidator,
  ifNonEmpty,
  mustBeSet,
  mustBeNonEmpty,
  evenIfUnset,
  declaredImmutable,
  createUpdateValidator,
} from '../validation/validators.ts';
import { isSet } from '../../apimachinery/field-accessors.ts';
import { canonicalIp, pathSegment, subdomain, strictIp } from '../validation/value-validators.ts';

const parent = objectValidator({
  group: ifNonEmpty(subdomain),
  resource: mustBeNonEmpty(pathSegment),
  name: mustBeNonEmpty(pathSegment),
  namespace: pathSegment,
});

const address = objectValidator({
  metadata: { name: ifNonEmpty(strictIp), generateName: ifNonEmpty(strictIp) },
  spec: evenIfUnset({ parentRef: mustBeSet(parent) }),
});

function formatParentRef(address: JsonObject): string {
  if (!isSet(address, 'spec', 'parentRef')) return '<none>';
  const parent = objectAt(address, 'spec', 'parentRef');
  const group = scalarAt(parent, 'group');
  const resource = scalarAt(parent, 'resource');
  const namespace = scalarAt(parent, 'namespace');
  return [
    (group === '' ? resource : `${resource}.${group}`).toLowerCase(),
    ...(namespace === '' ? [] : [namespace]),
    scalarAt(parent, 'name'),
  ].join('/');
}

export const ipAddress: Kind = {
  shortNames: ['ip'],
  columns: [nameColumn, column('ParentRef', 'Object that uses the address.', formatParentRef)],

  nameFormat: 'path-segment',
  validate: createValidator(address),
  // The name must be canonical, or two objects could own the same address.
  validateCreate: createValidator({ metadata: { name: canonicalIp } }),
  validateUpdate: createUpdateValidator(declaredImmutable('spec.parentRef')),
};
