// The size limit of a stored object.
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { encodeObject } from './protobuf/encode.ts';

/** etcd's default limit of a request, which is what a real cluster's objects must fit in. */
export const maxObjectBytes = 1.5 * 2 ** 20;

/** A real cluster stores built-in kinds as protobuf, so for them that smaller size counts. */
export function isOversized(object: KubeObject, jsonBytes: number, isCustom = false): boolean {
  if (jsonBytes <= maxObjectBytes) return false;
  const protobufBytes = isCustom ? undefined : encodeObject(object)?.message.length;
  return protobufBytes === undefined || protobufBytes > maxObjectBytes;
}
