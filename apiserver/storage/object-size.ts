// Rejects an object that is too large to store.
import { StoreError } from '../../store/index.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { isOversized } from '../schema/object-size.js';
import type { StoredResource } from './storage-types.js';
import { toApiError } from './store-errors.js';

export { maxObjectBytes } from '../schema/object-size.js';

export const objectTooLarge = (): unknown => toApiError(new StoreError('request-too-large'));

export function rejectOversizedValue(
  { isCustom }: StoredResource,
  object: KubeObject,
  value: Uint8Array,
): void {
  if (isOversized(object, value.length, isCustom)) throw objectTooLarge();
}
