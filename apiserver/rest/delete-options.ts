// Parses DeleteOptions from the body if there is one, otherwise from the query, as upstream does.
import { isString } from '../../runtime/options/fields.ts';
import { badRequest } from '../apimachinery/api-error.ts';
import {
  invalid,
  invalidObject,
  unsupported,
  type FieldError,
} from '../apimachinery/validation/field-error.ts';
import { isJsonObject, jsonKind, type Json, type JsonObject } from '../apimachinery/kube-object.ts';
import { dryRunErrors, readBoolean, readInteger, clampToSafeInteger } from './query-options.ts';
import { decodeRequest } from './read-body.ts';
import type { RestRequest } from './rest-request.ts';

export type Propagation = 'Foreground' | 'Background' | 'Orphan';

export interface DeleteOptions {
  readonly isDryRun: boolean;
  readonly gracePeriodSeconds: number | undefined;
  readonly propagation: Propagation | undefined;
  /** The deprecated form of Orphan and Background. It also affects the response code. */
  readonly orphanDependents: boolean | undefined;
  readonly uid: string | undefined;
  readonly resourceVersion: string | undefined;
}

const propagations = ['Foreground', 'Background', 'Orphan'];

export async function deleteOptions(request: RestRequest): Promise<DeleteOptions> {
  const isBodySent = request.body.length > 0 || request.value !== undefined;
  const raw = isBodySent ? await fromBody(request) : fromQuery(request.query);
  const errors: FieldError[] = [];
  const { propagationPolicy, orphanDependents } = raw;
  if (orphanDependents !== undefined && propagationPolicy !== undefined) {
    const why = 'orphanDependents and deletionPropagation cannot be both set';
    errors.push(invalid('propagationPolicy', propagationPolicy, why));
  }
  if (propagationPolicy !== undefined && !propagations.includes(propagationPolicy)) {
    errors.push(unsupported('propagationPolicy', propagationPolicy, [...propagations, 'nil']));
  }
  errors.push(...dryRunErrors(raw.dryRun));
  if (raw.gracePeriodSeconds !== undefined && raw.gracePeriodSeconds < 0) {
    // Upstream treats a negative grace period as one second.
    raw.gracePeriodSeconds = 1;
  }
  if (errors.length > 0) {
    throw invalidObject({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, '', errors);
  }
  return {
    isDryRun: raw.dryRun.length > 0,
    gracePeriodSeconds: raw.gracePeriodSeconds,
    // Safe because the value was validated above.
    propagation: propagationPolicy as Propagation | undefined,
    orphanDependents,
    uid: raw.uid,
    resourceVersion: raw.resourceVersion,
  };
}

/** Returns the meta.k8s.io DeleteOptions object that admission receives. */
export function toAdmissionDeleteOptions(options: DeleteOptions): JsonObject {
  const { gracePeriodSeconds, propagation, orphanDependents, uid, resourceVersion } = options;
  const preconditions = {
    ...(uid !== undefined && { uid }),
    ...(resourceVersion !== undefined && { resourceVersion }),
  };
  return {
    kind: 'DeleteOptions',
    apiVersion: 'meta.k8s.io/v1',
    ...(gracePeriodSeconds !== undefined && { gracePeriodSeconds }),
    ...(Object.keys(preconditions).length > 0 && { preconditions }),
    ...(orphanDependents !== undefined && { orphanDependents }),
    ...(propagation !== undefined && { propagationPolicy: propagation }),
    ...(options.isDryRun && { dryRun: ['All'] }),
  };
}

interface RawOptions {
  dryRun: string[];
  gracePeriodSeconds: number | undefined;
  propagationPolicy: string | undefined;
  orphanDependents: boolean | undefined;
  uid: string | undefined;
  resourceVersion: string | undefined;
}

function fromQuery(query: URLSearchParams): RawOptions {
  return {
    dryRun: query.getAll('dryRun'),
    gracePeriodSeconds: readInteger(query, 'gracePeriodSeconds'),
    propagationPolicy: query.get('propagationPolicy') ?? undefined,
    orphanDependents: readBoolean(query, 'orphanDependents'),
    uid: undefined,
    resourceVersion: undefined,
  };
}

async function fromBody(request: RestRequest): Promise<RawOptions> {
  const { value } = await decodeRequest(request, 'DeleteOptions');
  const { kind } = value;
  if (typeof kind === 'string' && kind !== '' && kind !== 'DeleteOptions') {
    throw badRequest(
      `${kind} cannot be handled as a DeleteOptions: decoded object cannot be converted to DeleteOptions`,
    );
  }
  // Use kube-apiserver's kind and apiVersion, by which audit log consumers recognize the options.
  request.auditRequestObject?.({
    ...value,
    kind: 'DeleteOptions',
    apiVersion: 'meta.k8s.io/__internal',
  });
  const grace = readField(value, 'gracePeriodSeconds', isInteger, 'int64');
  const preconditions = readField(value, 'preconditions', isJsonObject, 'object');
  return {
    dryRun: readField(value, 'dryRun', isStringArray, 'array') ?? [],
    gracePeriodSeconds: grace === undefined ? undefined : clampToSafeInteger(grace),
    propagationPolicy: readField(value, 'propagationPolicy', isString, 'string'),
    orphanDependents: readField(value, 'orphanDependents', isBoolean, 'bool'),
    uid: preconditions && readField(preconditions, 'uid', isString, 'string'),
    resourceVersion:
      preconditions && readField(preconditions, 'resourceVersion', isString, 'string'),
  };
}

function readField<T extends Json>(
  object: JsonObject,
  name: string,
  is: (value: Json) => value is T,
  goType: string,
): T | undefined {
  const value = object[name];
  if (value === undefined || value === null) return undefined;
  if (is(value)) return value;
  throw badRequest(
    `DeleteOptions in version "v1" cannot be handled as a DeleteOptions: json: cannot unmarshal ${jsonKind(value)} into Go struct field DeleteOptions.${name} of type ${goType}`,
  );
}

const isBoolean = (value: Json): value is boolean => typeof value === 'boolean';
const isInteger = (value: Json): value is number | bigint =>
  typeof value === 'bigint' ? BigInt.asIntN(64, value) === value : Number.isSafeInteger(value);
const isStringArray = (value: Json): value is string[] =>
  Array.isArray(value) && value.every(isString);
