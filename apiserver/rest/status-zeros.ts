import type { KubeObject } from '../object/kube-object.js';
import { typeOf } from '../types/compile-type.js';
import { fillZeros } from '../types/zero-values.js';
import type { WriteCall } from './rest-deps.js';

/** Decoding adds the zero values, but a strategy may then reset the status or add to it. */
export function restoreStatusZeros({ rest, resource }: WriteCall, object: KubeObject): void {
  if (resource.isCustom === true) return;
  const field = typeOf(resource.schema, rest.types).map?.fields.get('status');
  if (field !== undefined) fillZeros(object['status'], field.type);
}
