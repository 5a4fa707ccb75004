// Parses a request body to JSON according to its media type. read-object.ts checks the types.
import { badRequest, unsupportedMediaType, type ApiError } from '../apimachinery/api-error.ts';
import { JsonSyntaxError, parseJson, type WholeFloat } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject, jsonKind } from '../apimachinery/kube-object.ts';
import { decodeYamlText } from '../apimachinery/text-encoding.ts';
import { parseYamlDocument, YamlSyntaxError } from '../apimachinery/yaml/yaml.ts';
import { decodeProtobuf } from './protobuf/decode.ts';
import { protobufMediaType } from './protobuf/descriptors.ts';
import { duplicateFieldMessage } from './prune.ts';
import { openBrace } from '../apimachinery/json/char-codes.ts';

export interface Decoded<T extends Json = Json> {
  readonly value: T;
  /** Messages about duplicate keys, for warnings and strict decoding errors. */
  readonly duplicates: string[];
  /** Only JSON has them: the conversion from YAML turns `45.0` into `45`. */
  readonly wholeFloats?: readonly WholeFloat[];
}

export const bodyMediaTypes: readonly string[] = ['application/json', 'application/yaml'];

/** kube-apiserver's decoder has the same limit. */
const maxDuplicates = 100;

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * Decodes one object. `mediaType` is lowercase without parameters, and '' means JSON. `kind` is the
 * expected kind, for error messages.
 * @throws ApiError 415 for an unsupported media type, or 400 for an unparsable body.
 */
export function decodeBody(
  bytes: Uint8Array,
  mediaType: string,
  kind = '',
  warn?: (message: string) => void,
): Decoded<JsonObject> {
  if (mediaType === protobufMediaType && bytes.length > 0)
    return { value: decodeProtobuf(bytes, { warn }), duplicates: [] };
  if (mediaType !== '' && !bodyMediaTypes.includes(mediaType))
    throw unsupportedMediaType([...bodyMediaTypes, protobufMediaType]);
  return requireObjectBody(decodeValue(bytes, mediaType, kind), bytes, kind);
}

/** Narrows a decoded value to an object. Throws ApiError (400) for any other JSON type. */
export function requireObjectBody(
  decoded: Decoded,
  bytes: Uint8Array,
  kind: string,
): Decoded<JsonObject> {
  const { value, duplicates } = decoded;
  if (isJsonObject(value)) return { ...decoded, value };
  if (value === null) return { value: {}, duplicates };
  throw badJson(
    bytes,
    kind,
    `json: cannot unmarshal ${jsonKind(value)} into Go value of type struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }`,
  );
}

/** Decodes any JSON or YAML value, such as a patch. Throws ApiError (400). */
export function decodeValue(bytes: Uint8Array, mediaType: string, kind = ''): Decoded {
  const duplicates: string[] = [];
  try {
    if (mediaType.endsWith('yaml')) {
      const value = parseYamlDocument(decodeYamlText(bytes), {
        onDuplicate: (message) => {
          if (duplicates.length < maxDuplicates) duplicates.push(message);
        },
      });
      return { value, duplicates };
    }
    const seen = new Set<string>();
    const wholeFloats: WholeFloat[] = [];
    const value = parseJson(utf8.decode(bytes), {
      wholeFloats,
      onDuplicate: (path) => {
        if (seen.size < maxDuplicates) seen.add(path);
      },
    });
    for (const path of seen) duplicates.push(duplicateFieldMessage(path));
    return wholeFloats.length === 0 ? { value, duplicates } : { value, duplicates, wholeFloats };
  } catch (error) {
    if (error instanceof JsonSyntaxError) throw badJson(bytes, kind, error.message);
    if (error instanceof YamlSyntaxError) throw badYaml(bytes, kind, error.message);
    throw error;
  }
}

const badJson = (bytes: Uint8Array, kind: string, reason: string): ApiError =>
  unrecognizedObjectError(bytes, kind, `couldn't get version/kind; json parse error: ${reason}`);

const badYaml = (bytes: Uint8Array, kind: string, reason: string): ApiError =>
  unrecognizedObjectError(bytes, kind, `yaml: ${reason}`);

function unrecognizedObjectError(bytes: Uint8Array, kind: string, reason: string): ApiError {
  if (kind === '') return badRequest(reason);
  return badRequest(
    `the object provided is unrecognized (must be of type ${kind}): ${reason} (${summarizeBody(bytes)})`,
  );
}

const maxSummaryBytes = 30;

/**
 * Formats the start of a body as kube-apiserver does: as text if it looks like JSON, else as hex.
 */
function summarizeBody(bytes: Uint8Array): string {
  if (bytes.length === 0) return '<empty>';
  const head = bytes.subarray(0, maxSummaryBytes);
  const preview = bytes[0] === openBrace ? utf8.decode(head) : Buffer.from(head).toString('hex');
  return bytes.length > maxSummaryBytes ? `${preview} ...` : preview;
}
