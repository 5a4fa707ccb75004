// Parses and validates the query parameters of upstream's ListOptions, CreateOptions, UpdateOptions
// and PatchOptions. An unparsable value is a 400 and an invalid one a 422.
import { badRequest, type ApiError } from '../apimachinery/api-error.ts';
import type { JsonObject } from '../apimachinery/kube-object.ts';
import {
  forbiddenField,
  invalid,
  invalidObject,
  required,
  tooLong,
  unsupported,
  type FieldError,
} from '../apimachinery/validation/field-error.ts';

export type FieldValidation = 'Ignore' | 'Warn' | 'Strict';

export interface WriteParameters {
  readonly isDryRun: boolean;
  /** '' when not given. */
  readonly fieldManager: string;
  readonly fieldValidation: FieldValidation;
  /** PATCH only. */
  readonly force: boolean;
}

export interface ListParameters {
  readonly labelSelector: string;
  readonly fieldSelector: string;
  /** '' = unset. */
  readonly resourceVersion: string;
  readonly resourceVersionMatch: '' | 'Exact' | 'NotOlderThan';
  readonly limit: number;
  readonly continueToken: string;
  readonly timeoutSeconds: number | undefined;
  readonly allowWatchBookmarks: boolean;
  readonly sendInitialEvents: boolean | undefined;
}

const maxFieldManagerBytes = 128;
const fieldValidations = ['Ignore', 'Strict', 'Warn'];

const group = 'meta.k8s.io';

export function writeParameters(
  query: URLSearchParams,
  kind: 'CreateOptions' | 'UpdateOptions' | 'PatchOptions',
  isApply = false,
): WriteParameters {
  if (query.size === 0 && !isApply) return noParameters;
  const fieldManager = query.get('fieldManager') ?? '';
  const fieldValidation = query.get('fieldValidation') ?? '';
  const force = readBoolean(query, 'force');
  const errors: FieldError[] = [];
  if (kind === 'PatchOptions') {
    if (!isApply && force !== undefined) {
      errors.push(forbiddenField('force', 'may not be specified for non-apply patch'));
    }
    if (isApply && fieldManager === '') {
      errors.push(required('fieldManager', 'is required for apply patch'));
    }
  }
  errors.push(...fieldManagerErrors(fieldManager));
  errors.push(...dryRunErrors(query.getAll('dryRun')));
  if (fieldValidation !== '' && !fieldValidations.includes(fieldValidation)) {
    errors.push(unsupported('fieldValidation', fieldValidation, ['', ...fieldValidations]));
  }
  if (errors.length > 0) throw invalidObject({ group, kind }, '', errors);
  return {
    isDryRun: query.has('dryRun'),
    fieldManager,
    // Safe because the value was validated above.
    fieldValidation: fieldValidation === '' ? 'Warn' : (fieldValidation as FieldValidation),
    force: force ?? false,
  };
}

/** Returns the meta.k8s.io options object that admission receives. */
export function toAdmissionOptions(kind: string, query: URLSearchParams): JsonObject {
  const ifPresent = (name: string): JsonObject =>
    query.get(name) ? { [name]: query.get(name) } : {};
  const dryRun = query.getAll('dryRun');
  return {
    kind,
    apiVersion: 'meta.k8s.io/v1',
    ...(dryRun.length > 0 && { dryRun }),
    ...ifPresent('fieldManager'),
    ...ifPresent('fieldValidation'),
  };
}

const noParameters: WriteParameters = {
  isDryRun: false,
  fieldManager: '',
  fieldValidation: 'Warn',
  force: false,
};

export function dryRunErrors(values: readonly string[]): FieldError[] {
  return values.every((value) => value === 'All')
    ? []
    : [unsupported('dryRun', [...values], ['All'])];
}

function fieldManagerErrors(manager: string): FieldError[] {
  const errors: FieldError[] = [];
  if (Buffer.byteLength(manager) > maxFieldManagerBytes) {
    errors.push(tooLong('fieldManager', maxFieldManagerBytes));
  }
  let position = 0;
  for (const character of manager) {
    if (!isPrintable(character)) {
      const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
      errors.push(
        invalid('fieldManager', manager, `invalid character U+${code} (at position ${position})`),
      );
    }
    position += Buffer.byteLength(character);
  }
  return errors;
}

/** Go's unicode.IsPrint: letters, marks, numbers, punctuation, symbols and the ASCII space. */
const isPrintable = (character: string): boolean =>
  character === ' ' || /^[\p{L}\p{M}\p{N}\p{P}\p{S}]$/u.test(character);

export function listParameters(query: URLSearchParams, isWatch: boolean): ListParameters {
  const parameters: ListParameters = {
    labelSelector: query.get('labelSelector') ?? '',
    fieldSelector: query.get('fieldSelector') ?? '',
    resourceVersion: query.get('resourceVersion') ?? '',
    // Safe because the value is validated below.
    resourceVersionMatch: (query.get('resourceVersionMatch') ?? '') as '',
    limit: readInteger(query, 'limit') ?? 0,
    continueToken: query.get('continue') ?? '',
    timeoutSeconds: readInteger(query, 'timeoutSeconds'),
    allowWatchBookmarks: readBoolean(query, 'allowWatchBookmarks') ?? false,
    sendInitialEvents: readBoolean(query, 'sendInitialEvents'),
  };
  const errors = [...(isWatch ? watchErrors(parameters) : listErrors(parameters))];
  if (errors.length > 0) throw invalidObject({ group, kind: 'ListOptions' }, '', errors);
  return parameters;
}

/** The error with which a server refuses a streaming list. Clients then fall back to a list. */
export const watchListDisabled = (): ApiError =>
  invalidObject({ group, kind: 'ListOptions' }, '', [
    forbiddenField(
      'sendInitialEvents',
      'sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled',
    ),
  ]);

const forbiddenMatch = (detail: string): FieldError =>
  forbiddenField('resourceVersionMatch', detail);
const forbiddenWithContinue = 'resourceVersionMatch is forbidden when continue is provided';

function* listErrors(list: ListParameters): Generator<FieldError> {
  const match: string = list.resourceVersionMatch;
  if (match !== '') {
    if (list.resourceVersion === '')
      yield forbiddenMatch('resourceVersionMatch is forbidden unless resourceVersion is provided');
    if (list.continueToken !== '') yield forbiddenMatch(forbiddenWithContinue);
    if (match !== 'Exact' && match !== 'NotOlderThan')
      yield unsupported('resourceVersionMatch', match, ['Exact', 'NotOlderThan', '']);
    if (match === 'Exact' && list.resourceVersion === '0')
      yield forbiddenMatch('resourceVersionMatch "exact" is forbidden for resourceVersion "0"');
  }
  if (list.sendInitialEvents !== undefined)
    yield forbiddenField('sendInitialEvents', 'sendInitialEvents is forbidden for list');
}

function* watchErrors(watch: ListParameters): Generator<FieldError> {
  const match: string = watch.resourceVersionMatch;
  if (watch.sendInitialEvents !== undefined && match !== 'NotOlderThan')
    yield forbiddenMatch('sendInitialEvents requires setting resourceVersionMatch to NotOlderThan');
  if (match === '') return;
  if (watch.sendInitialEvents === undefined)
    yield forbiddenMatch(
      'resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided',
    );
  if (match !== 'NotOlderThan') yield unsupported('resourceVersionMatch', match, ['NotOlderThan']);
  if (watch.continueToken !== '') yield forbiddenMatch(forbiddenWithContinue);
}

/** The number in a resourceVersion parameter; 0 when it is unset. */
export function parseResourceVersion(text: string): number {
  if (text === '') return 0;
  if (!/^\d+$/.test(text)) {
    const value = JSON.stringify(text);
    throw badRequest(
      `resourceVersion: Invalid value: ${value}: strconv.ParseUint: parsing ${value}: invalid syntax`,
    );
  }
  // Clamping is harmless, because any revision beyond 2^53 is too far in the future.
  return Math.min(Number(text), Number.MAX_SAFE_INTEGER);
}

/** apimachinery's rule for query parameters: everything but "false" and "0" is true, an empty value too. */
export function readBoolean(query: URLSearchParams, name: string): boolean | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  return text !== '0' && text.toLowerCase() !== 'false';
}

/** Parses an int64 and clamps it to the safe integer range. */
export function readInteger(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  const parseError = (why: string): ApiError =>
    badRequest(`strconv.ParseInt: parsing ${JSON.stringify(text)}: ${why}`);
  if (!/^[+-]?\d+$/.test(text)) throw parseError('invalid syntax');
  const number = BigInt(text);
  if (BigInt.asIntN(64, number) !== number) throw parseError('value out of range');
  return clampToSafeInteger(number);
}

export const clampToSafeInteger = (value: number | bigint): number =>
  Math.max(-Number.MAX_SAFE_INTEGER, Math.min(Number(value), Number.MAX_SAFE_INTEGER));
