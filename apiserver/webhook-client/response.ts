// Parses webhook responses. Error messages match Kubernetes' Go client, because users search for
// them.
import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { quote } from '../apimachinery/api-error.ts';
import { parseJson } from '../apimachinery/json/json.ts';
import { isJsonObject, jsonKind, stringOrEmpty, type Json } from '../apimachinery/kube-object.ts';
import { maxResponseDepth, checkResponseValues } from './response-limits.ts';

export interface WebhookResponse {
  readonly statusCode: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
}

const maxErrorBodyBytes = 2048;

const messageByStatusCode: Readonly<Record<number, string>> = {
  400: 'the server rejected our request for an unknown reason',
  401: 'the server has asked for the client to provide credentials',
  404: 'the server could not find the requested resource',
  405: 'the server does not allow this method on the requested resource',
  409: 'the server reported a conflict',
  422: 'the server rejected our request due to an error in our request',
  429: 'the server has received too many requests and has asked us to try again later',
  503: 'the server is currently unable to handle the request',
  504: 'the server was unable to return a response in the time allotted, but may still be processing the request',
};

/**
 * Returns the response's JSON, or throws. `request` is the request JSON, and `extraValues` is how
 * many more values the response may have.
 */
export function parseWebhookResponse(
  { statusCode, headers }: WebhookResponse,
  body: Buffer,
  request: string,
  extraValues?: number,
): Json {
  const type = headers['content-type'] ?? '';
  if (statusCode < 200 || statusCode > 299) {
    const statusMessage = type.startsWith('application/json') ? messageOf(body) : '';
    if (statusMessage !== '') throw new Error(statusMessage);
    const isText = type === '' || type.startsWith('text/');
    const detail = isText ? body.toString('utf8', 0, maxErrorBodyBytes).trim() : 'unknown';
    throw new Error(describeStatusCode(statusCode, detail));
  }
  if (body.length === 0)
    throw new Error(`0-length response with status code: ${statusCode} and content type: ${type}`);
  // Some .NET servers start their JSON with a byte order mark.
  return parseBody(body.toString().replace(/^\uFEFF/, ''), request, extraValues);
}

/** Returns the message of a Status body, or '' for any other body. */
function messageOf(body: Buffer): string {
  if (body.length > maxErrorBodyBytes) return '';
  try {
    const status: unknown = JSON.parse(body.toString());
    if (typeof status !== 'object' || status === null) return '';
    // Safe because it was checked to be an object.
    const { kind, message } = status as Record<string, unknown>;
    return kind === 'Status' ? stringOrEmpty(message) : '';
  } catch {
    return '';
  }
}

/**
 * Go's client parses a body that does not start with `{` or `[` as YAML, so an HTML page becomes a
 * string.
 */
function parseBody(json: string, request: string, extraValues?: number): Json {
  const prefix = "couldn't get version/kind; json parse error: ";
  let value: Json;
  try {
    value = /^\s*[[{]/.test(json)
      ? parseWebhookJson(json, request, extraValues)
      : parseScalar(json);
  } catch (error) {
    throw new Error(prefix + errorMessage(error), { cause: error });
  }
  if (value === null || isJsonObject(value)) return value;
  throw new Error(
    `${prefix}json: cannot unmarshal ${jsonKind(value)} into Go value of type ${goType}`,
  );
}

const goType =
  'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }';

const parseScalar = (json: string): Json =>
  /^\s*(?:null|true|false|-?\d+(?:\.\d+)?)\s*$/.test(json) ? parseJson(json) : json;

/**
 * Parses JSON from a webhook, within limits derived from `request`. Throws if it is invalid, too
 * deep or too large.
 */
export function parseWebhookJson(json: string, request: string, extraValues?: number): Json {
  checkResponseValues(json, request, extraValues);
  return parseJson(json, { maxDepth: maxResponseDepth });
}

function describeStatusCode(code: number, detail: string): string {
  if (code === 403) return detail;
  const known = messageByStatusCode[code];
  if (known !== undefined) return known;
  return code >= 500
    ? `an error on the server (${quote(detail)}) has prevented the request from succeeding`
    : `the server responded with the status code ${code} but did not return more information`;
}
