import type { KubeObject } from '../apimachinery/kube-object.js';
import { typeOf } from '../schema/compile-type.js';
import { fillZeros } from '../schema/zero-values.js';
import type { WriteContext } from './write-context.js';

/** Decoding adds the zero values, but a strategy may then reset the status or add to it. */
export function restoreStatusZeros({ deps, resource }: WriteContext, object: KubeObject): void {
  if (resource.isCustom === true) return;
  const field = typeOf(resource.schema, deps.types).map?.fields.get('status');
  if (field !== undefined) fillZeros(object['status'], field.type);
}
