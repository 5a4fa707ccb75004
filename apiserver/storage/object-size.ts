// Rejects an object that is too large to store.
import { StoreError } from '../../store/index.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { isOversized } from '../schema/object-size.ts';
import type { StoredResource } from './storage-types.ts';
import { toApiError } from './store-errors.ts';

export { maxObjectBytes } from '../schema/object-size.ts';

export const objectTooLarge = (): unknown => toApiError(new StoreError('request-too-large'));

export function rejectOversizedValue(
  { isCustom }: StoredResource,
  object: KubeObject,
  value: Uint8Array,
): void {
  if (isOversized(object, value.length, isCustom)) throw objectTooLarge();
}
