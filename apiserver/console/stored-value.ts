// Decodes stored values for display.
import { yamlOf } from '../http/response/yaml-body.js';
import { protobufToJson } from '../storage/stored-protobuf.js';

const decoder = new TextDecoder();
/** Larger values are not parsed, because that would block the event loop. */
const parsedBytesMax = 256 * 1024;
const shownBytesMax = 64 * 1024;

export const isTakenApart = (value: Uint8Array): boolean => value.length <= parsedBytesMax;

/** Returns undefined if the value is too large or is neither JSON nor protobuf. */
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

/**
 * Formats an object as YAML. Other values are shown as stored and truncated, in base64 unless they
 * look like JSON.
 */
export function textOf(value: Uint8Array): string {
  if (objectOf(value) !== undefined) return Buffer.from(yamlOf(protobufToJson(value))).toString();
  const start = value.subarray(0, shownBytesMax);
  const isText = start[0] === 0x7b; // '{'
  const text = isText ? decoder.decode(start) : Buffer.from(start).toString('base64');
  if (start.length === value.length) return text;
  const [all, shown] = [value.length, start.length].map((bytes) => Math.round(bytes / 1024));
  return `# ${all} KiB: this is the first ${shown} KiB as it is stored\n${text}`;
}
