// Finds the type of a PATCH request and decodes its body.
import { patchMediaTypes } from '../../apimachinery/patch-media-types.ts';
import { andThen, type MaybePromise } from '../../../runtime/concurrency/maybe-promise.ts';
import { decodeUtf8 } from '../../../runtime/text/utf8.ts';
import { ApiError, badRequest, unsupportedMediaType } from '../../apimachinery/api-error.ts';
import { JsonSyntaxError, parseJson } from '../../apimachinery/json/json.ts';
import { type Json, isJsonObject } from '../../apimachinery/kube-object.ts';
import { decodeValue } from '../../schema/decode.ts';
import type { RestRequest } from '../rest-request.ts';
import { rejectOversizedBody } from '../size-limits.ts';
import { parseLargeYaml } from '../yaml-worker-client.ts';
import { getString } from '../../apimachinery/field-accessors.ts';
import type { WholeFloat } from '../../apimachinery/json/parser.ts';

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
  /** The numbers such as `3.0`, by their path in the patched object. */
  readonly wholeFloats?: readonly WholeFloat[];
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
  const floats: WholeFloat[] = [];
  try {
    const value = parseJson(decodeUtf8(request.body), {
      wholeFloats: floats,
      onDuplicate: (path) => seen.add(path),
    });
    const duplicates = Array.from(seen, (path) => `duplicate field ${JSON.stringify(path)}`);
    // A strategic merge patch converts such a number to an integer.
    if (floats.length === 0 || type === 'strategic') return { type, value, duplicates };
    const wholeFloats =
      type === 'json' ? floats.flatMap((float) => locateInTarget(value, float)) : floats;
    return { type, value, duplicates, wholeFloats };
  } catch (error) {
    if (error instanceof JsonSyntaxError)
      throw badRequest(
        type === 'strategic' ? error.message : `error decoding patch: ${error.message}`,
      );
    throw error;
  }
}

/** Translates a number's path in a JSON patch to its path in the patched object. */
function locateInTarget(patch: Json, float: WholeFloat): WholeFloat[] {
  const [index, member, ...rest] = float.path;
  const operation = Array.isArray(patch) ? patch[Number(index)] : undefined;
  if (!isJsonObject(operation) || member !== 'value' || operation['op'] === 'test') return [];
  // Only the type at the path matters, so any list index will do.
  const steps = getString(operation, 'path')
    .split('/')
    .slice(1)
    .map((step) => (/^(\d+|-)$/.test(step) ? 0 : step));
  return [{ ...float, path: [...steps, ...rest] }];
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
