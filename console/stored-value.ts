// Decodes stored values for display.
import { decodeUtf8 } from '../runtime/utf8.js';
import { jsonToYaml } from '../apiserver/http/response/yaml-body.js';
import { protobufToJson } from '../apiserver/storage/stored-protobuf.js';

/** Larger values are not parsed, because that would block the event loop. */
const maxParsedBytes = 256 * 1024;
const maxDisplayedBytes = 64 * 1024;

export const isSmallEnoughToParse = (value: Uint8Array): boolean => value.length <= maxParsedBytes;

/** Returns undefined if the value is too large or is neither JSON nor protobuf. */
export function parseStoredObject(value: Uint8Array): unknown {
  if (!isSmallEnoughToParse(value)) return undefined;
  try {
    return JSON.parse(decodeUtf8(protobufToJson(value)));
  } catch {
    return undefined;
  }
}

export const getKind = (object: unknown): unknown =>
  typeof object === 'object' && object !== null && 'kind' in object ? object.kind : undefined;

/**
 * Formats an object as YAML. Other values are shown as stored and truncated, in base64 unless they
 * look like JSON.
 */
export function formatStoredValue(value: Uint8Array): string {
  if (parseStoredObject(value) !== undefined)
    return Buffer.from(jsonToYaml(protobufToJson(value))).toString();
  const start = value.subarray(0, maxDisplayedBytes);
  const isText = start[0] === 0x7b; // '{'
  const text = isText ? decodeUtf8(start) : Buffer.from(start).toString('base64');
  if (start.length === value.length) return text;
  const [totalKib, displayedKib] = [value.length, start.length].map((bytes) =>
    Math.round(bytes / 1024),
  );
  return `# ${totalKib} KiB: this is the first ${displayedKib} KiB as it is stored\n${text}`;
}
