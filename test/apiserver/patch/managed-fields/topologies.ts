// A type with a field for each way in which a value can be owned.
import { customType } from '../kubernetes-types.ts';

const integer = { type: 'integer' };
const list = { type: 'array', items: integer };
const map = { type: 'object', additionalProperties: integer };
const flat = {
  number: { type: 'number' },
  port: { 'x-kubernetes-int-or-string': true },
  list,
  map,
  set: { ...list, 'x-kubernetes-list-type': 'set' },
  atomic: { ...map, 'x-kubernetes-map-type': 'atomic' },
  free: { 'x-kubernetes-preserve-unknown-fields': true },
};
const struct = { type: 'object', properties: { ...flat, a: integer, b: integer } };
const keyed = {
  type: 'array',
  items: struct,
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['a', 'b'],
};

export const topologies = customType({
  type: 'object',
  properties: { ...flat, struct, keyed, structs: { type: 'object', additionalProperties: struct } },
});
