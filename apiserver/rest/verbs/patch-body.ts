// Finds the type of a PATCH request and decodes its body.
import { patchMediaTypes } from '../../apimachinery/patch-media-types.js';
import { andThen, type MaybePromise } from '../../../runtime/maybe-promise.js';
import { decodeUtf8 } from '../../../runtime/utf8.js';
import { ApiError, badRequest, unsupportedMediaType } from '../../apimachinery/api-error.js';
import { JsonSyntaxError, parseJson } from '../../apimachinery/json/json.js';
import type { Json } from '../../apimachinery/kube-object.js';
import { decodeValue } from '../../schema/decode.js';
import type { RestRequest } from '../rest-request.js';
import { rejectOversizedBody } from '../size-limits.js';
import { parseLargeYaml } from '../yaml-worker-client.js';

export type PatchType = 'json' | 'merge' | 'strategic' | 'apply';

const builtInPatchTypes: readonly PatchType[] = ['json', 'merge', 'strategic', 'apply'];
const customPatchTypes: readonly PatchType[] = ['json', 'merge', 'apply'];

export function patchType({ contentType }: RestRequest, isBuiltIn: boolean): PatchType {
  const types = isBuiltIn ? builtInPatchTypes : customPatchTypes;
  const type = types.find((candidate) => patchMediaTypes[candidate] === contentType);
  if (type === undefined) throw unsupportedMediaType(types.map((name) => patchMediaTypes[name]));
  return type;
}

export interface PatchBody {
  readonly type: PatchType;
  readonly value: Json;
  /** A message for each field that the body repeats. */
  readonly duplicates: readonly string[];
}

export const readPatch = (request: RestRequest, type: PatchType): MaybePromise<PatchBody> =>
  andThen(decodePatch(request, type), (read) => {
    request.auditRequestObject?.(read.value);
    return read;
  });

function decodePatch(request: RestRequest, type: PatchType): MaybePromise<PatchBody> {
  if (request.value !== undefined) return { type, value: request.value, duplicates: [] };
  if (type === 'apply') return readConfiguration(request);
  rejectOversizedBody(request.body, request.contentType);
  const seen = new Set<string>();
  try {
    const value = parseJson(decodeUtf8(request.body), {
      onDuplicate: (path) => seen.add(path),
    });
    const duplicates = Array.from(seen, (path) => `duplicate field ${JSON.stringify(path)}`);
    return { type, value, duplicates };
  } catch (error) {
    if (error instanceof JsonSyntaxError)
      throw badRequest(
        type === 'strategic' ? error.message : `error decoding patch: ${error.message}`,
      );
    throw error;
  }
}

async function readConfiguration(request: RestRequest): Promise<PatchBody> {
  rejectOversizedBody(request.body, 'application/yaml');
  try {
    const read = parseLargeYaml(request) ?? decodeValue(request.body, 'application/yaml');
    const { value, duplicates } = await read;
    return { type: 'apply', value: value ?? {}, duplicates };
  } catch (error) {
    // Pass other errors through, such as a timeout while queued for the YAML worker.
    if (!(error instanceof ApiError) || error.code !== 400) throw error;
    throw badRequest(`error decoding YAML: error converting YAML to JSON: ${error.message}`);
  }
}
