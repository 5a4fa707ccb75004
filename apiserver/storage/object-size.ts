// The size limit of a stored object.
import { StoreError } from '../../store/index.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { encodeObject } from '../schema/protobuf/encode.js';
import type { StoredResource } from './storage-types.js';
import { toApiError } from './store-errors.js';

/** etcd's default limit of a request, which is what a real cluster's objects must fit in. */
export const maxObjectBytes = 1.5 * 2 ** 20;

export const objectTooLarge = (): unknown => toApiError(new StoreError('request-too-large'));

/** A real cluster stores built-in kinds as protobuf, so for them that smaller size counts. */
export function rejectOversizedValue(
  { isCustom }: StoredResource,
  object: KubeObject,
  value: Uint8Array,
): void {
  if (value.length <= maxObjectBytes) return;
  const protobufBytes = isCustom === true ? undefined : encodeObject(object)?.message.length;
  if (protobufBytes === undefined || protobufBytes > maxObjectBytes) throw objectTooLarge();
}
