// API errors and their Status bodies. The constructors use the reasons, codes and messages of
// apimachinery's api/errors.
import type { JsonObject } from './kube-object.ts';

export interface StatusCause {
  readonly reason?: string;
  readonly message: string;
  readonly field?: string;
}

export interface StatusDetails {
  readonly name?: string;
  readonly group?: string;
  readonly kind?: string;
  readonly uid?: string;
  readonly causes?: readonly StatusCause[];
  readonly retryAfterSeconds?: number;
}

export interface Status {
  readonly kind: 'Status';
  readonly apiVersion: 'v1';
  readonly metadata: JsonObject;
  readonly status: 'Success' | 'Failure';
  readonly message?: string;
  readonly reason?: string;
  readonly details?: StatusDetails;
  readonly code?: number;
}

/** The group and resource that an error refers to, such as `pods` or `deployments.apps`. */
export interface QualifiedResource {
  readonly group: string;
  readonly plural: string;
}

/** A failed API request, with the HTTP status `code`, `reason` and `details` of its Status. */
export class ApiError extends Error {
  readonly code: number;
  readonly reason: string;
  readonly details: StatusDetails | undefined;
  /** Status.metadata, e.g. the fresh continue token of a 410. */
  readonly metadata: JsonObject;

  constructor(
    code: number,
    reason: string,
    message: string,
    options: { details?: StatusDetails; metadata?: JsonObject; cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'ApiError';
    this.code = code;
    this.reason = reason;
    this.details = options.details;
    this.metadata = options.metadata ?? {};
  }

  /** Returns the response body. The message and causes are truncated to `maxErrorCharacters`. */
  toStatus(): Status {
    return {
      kind: 'Status',
      apiVersion: 'v1',
      metadata: this.metadata,
      status: 'Failure',
      message: truncate(this.message),
      ...(this.reason === '' ? {} : { reason: this.reason }),
      ...(this.details === undefined ? {} : { details: boundedDetails(this.details) }),
      code: this.code,
    };
  }
}

// `frontdesk/client` is bundled apart from `frontdesk`, so a program can have two copies of the class.
// This makes `instanceof ApiError` true for the errors of both.
const brand = Symbol.for('frontdesk.ApiError');
Object.defineProperty(ApiError.prototype, brand, { value: true });
Object.defineProperty(ApiError, Symbol.hasInstance, {
  value(this: unknown, value: unknown): boolean {
    const isSubclass = this !== ApiError;
    if (isSubclass) return Function.prototype[Symbol.hasInstance].call(this, value);
    return typeof value === 'object' && value !== null && brand in value;
  },
});

export function errorFromStatus(status: Status): ApiError {
  const { code = 500, reason = '', message = '', details, metadata } = status;
  return new ApiError(code, reason, message, { ...(details && { details }), metadata });
}

/** The limit for an error's message and, separately, for all of its causes together. */
export const maxErrorCharacters = 128 * 1024;

const truncate = (text: string): string =>
  text.length <= maxErrorCharacters ? text : `${text.slice(0, maxErrorCharacters)}...`;

function boundedDetails(details: StatusDetails): StatusDetails {
  const { causes, name } = details;
  const withName = name === undefined ? details : { ...details, name: truncate(name) };
  if (causes === undefined) return withName;
  let remaining = maxErrorCharacters;
  const kept: StatusCause[] = [];
  for (const cause of causes) {
    if (remaining < 0) break;
    const { message, field } = cause;
    remaining -= message.length + (field?.length ?? 0);
    const truncated = { ...cause, message: truncate(message) };
    kept.push(field === undefined ? truncated : { ...truncated, field: truncate(field) });
  }
  return { ...withName, causes: kept };
}

export const qualifiedName = (resource: QualifiedResource): string =>
  resource.group === '' ? resource.plural : `${resource.plural}.${resource.group}`;

export const isNamespaces = ({ group, plural }: QualifiedResource): boolean =>
  group === '' && plural === 'namespaces';

/** Joins messages as apimachinery's Aggregate does: `a` for one, and `[a, b]` for several. */
export const formatAggregate = (messages: readonly string[]): string =>
  messages.length <= 1 ? messages.join() : `[${messages.join(', ')}]`;

const detailsOf = (resource: QualifiedResource, name: string): StatusDetails => ({
  ...(name === '' ? {} : { name }),
  ...(resource.group === '' ? {} : { group: resource.group }),
  kind: resource.plural,
});

export function notFound(resource: QualifiedResource, name: string): ApiError {
  return new ApiError(404, 'NotFound', `${qualifiedName(resource)} ${quote(name)} not found`, {
    details: detailsOf(resource, name),
  });
}

/** The 404 that kube-apiserver returns for an unknown path under a served group version. */
export const noSuchResource = (): ApiError =>
  new ApiError(404, 'NotFound', 'the server could not find the requested resource', {
    details: {},
  });

/** `existing` is the metadata of the object that has the name. */
export function alreadyExists(
  resource: QualifiedResource,
  name: string,
  existing?: { readonly deletionTimestamp?: string },
): ApiError {
  const prefix = existing?.deletionTimestamp === undefined ? '' : 'object is being deleted: ';
  return new ApiError(
    409,
    'AlreadyExists',
    `${prefix}${qualifiedName(resource)} ${quote(name)} already exists`,
    { details: detailsOf(resource, name) },
  );
}

export function conflict(resource: QualifiedResource, name: string, explanation: string): ApiError {
  return new ApiError(
    409,
    'Conflict',
    `Operation cannot be fulfilled on ${qualifiedName(resource)} ${quote(name)}: ${explanation}`,
    { details: detailsOf(resource, name) },
  );
}

/** A write's resourceVersion, or another condition on the stored state, is out of date. */
export class StaleObjectError extends ApiError {
  constructor(resource: QualifiedResource, name: string) {
    const explanation =
      'the object has been modified; please apply your changes to the latest version and try again';
    const { code, reason, message } = conflict(resource, name, explanation);
    super(code, reason, message, { details: detailsOf(resource, name) });
  }
}

/** A webhook chooses the code and the reason, so they do not describe the state of the object. */
export class WebhookDenialError extends ApiError {}

export function badRequest(message: string): ApiError {
  return new ApiError(400, 'BadRequest', message);
}

export function unauthorized(): ApiError {
  return new ApiError(401, 'Unauthorized', 'Unauthorized');
}

/** `explanation` follows the resource's name, as "is being terminated" or `User "x" cannot ...`. */
export function forbidden(
  resource: QualifiedResource,
  name: string,
  explanation: string,
  causes?: readonly StatusCause[],
): ApiError {
  const subject =
    name === '' ? qualifiedName(resource) : `${qualifiedName(resource)} ${quote(name)}`;
  return new ApiError(403, 'Forbidden', `${subject} is forbidden: ${explanation}`, {
    details: { ...detailsOf(resource, name), ...(causes === undefined ? {} : { causes }) },
  });
}

export const methodNotAllowed = (message: string): ApiError =>
  new ApiError(405, 'MethodNotAllowed', message, { details: {} });

export function methodNotSupported(resource: QualifiedResource, verb: string): ApiError {
  return new ApiError(
    405,
    'MethodNotAllowed',
    `${verb} is not supported on resources of kind ${quote(qualifiedName(resource))}`,
    { details: detailsOf(resource, '') },
  );
}

export function gone(message: string): ApiError {
  return new ApiError(410, 'Expired', message);
}

export function entityTooLarge(message: string): ApiError {
  return new ApiError(413, 'RequestEntityTooLarge', message);
}

export function unsupportedMediaType(supported: readonly string[]): ApiError {
  return new ApiError(
    415,
    'UnsupportedMediaType',
    `the body of the request was in an unknown format - accepted media types include: ${supported.join(', ')}`,
  );
}

export function notAcceptable(supported: readonly string[]): ApiError {
  return new ApiError(
    406,
    'NotAcceptable',
    `only the following media types are accepted: ${supported.join(', ')}`,
  );
}

export function tooManyRequests(message: string, retryAfterSeconds: number): ApiError {
  return new ApiError(429, 'TooManyRequests', message, { details: { retryAfterSeconds } });
}

export function timeout(message: string, retryAfterSeconds = 0): ApiError {
  return new ApiError(504, 'Timeout', message, { details: { retryAfterSeconds } });
}

export function serviceUnavailable(message: string): ApiError {
  return new ApiError(503, 'ServiceUnavailable', message);
}

export function internalError(message: string, cause?: unknown): ApiError {
  return new ApiError(500, 'InternalError', `Internal error occurred: ${message}`, {
    details: { causes: [{ message }] },
    ...(cause === undefined ? {} : { cause }),
  });
}

/** A quoted string as Go's %q prints it, for names and values inside messages. */
export function quote(text: string): string {
  const quoted = JSON.stringify(text);
  if (!/[\0-\x1f\x7f]/.test(text)) return quoted;
  return quoted
    .replaceAll('\x7f', '\\x7f')
    .replaceAll(/\\(\\|u00([01][0-9a-f]))/g, (whole, _code, hex: string | undefined) =>
      hex === undefined ? whole : (goShortEscapes[hex] ?? `\\x${hex}`),
    );
}

const goShortEscapes: Readonly<Record<string, string>> = { '07': '\\a', '0b': '\\v' };
