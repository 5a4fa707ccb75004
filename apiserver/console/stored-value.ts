// A stored value as people read it.
import { yamlOf } from '../http/response/yaml-body.js';
import { protobufToJson } from '../storage/stored-protobuf.js';

const decoder = new TextDecoder();
/** More is not taken apart: it would hold up everybody. */
const parsedBytesMax = 256 * 1024;
const shownBytesMax = 64 * 1024;

export const isTakenApart = (value: Uint8Array): boolean => value.length <= parsedBytesMax;

/** Undefined: it is neither JSON nor protobuf, or too long. */
export function objectOf(value: Uint8Array): unknown {
  if (!isTakenApart(value)) return undefined;
  try {
    return JSON.parse(decoder.decode(protobufToJson(value)));
  } catch {
    return undefined;
  }
}

export const kindOf = (object: unknown): unknown =>
  typeof object === 'object' && object !== null && 'kind' in object ? object.kind : undefined;

/** Objects as people write them; of a long one the beginning as it is stored; what is no text in base64. */
export function textOf(value: Uint8Array): string {
  if (objectOf(value) !== undefined) return Buffer.from(yamlOf(protobufToJson(value))).toString();
  const start = value.subarray(0, shownBytesMax);
  const isText = start[0] === 0x7b; // {
  const text = isText ? decoder.decode(start) : Buffer.from(start).toString('base64');
  if (start.length === value.length) return text;
  const [all, shown] = [value.length, start.length].map((bytes) => Math.round(bytes / 1024));
  return `# ${all} KiB: this is the first ${shown} KiB as it is stored\n${text}`;
}
