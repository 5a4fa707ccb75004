// Selects the headers that cross the proxy. The caller's credentials and the identity headers that
// it set never do.
import type { IncomingHttpHeaders } from 'node:http';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import type { FrontProxyOptions } from '../../auth/authentication/request-header.ts';
import { offeredProtocols } from '../../auth/authentication/websocket-token.ts';
import type { RequestContext } from '../request-context.ts';
import type { BackendHeaders } from './backend-request.ts';

/** These describe one connection (RFC 9110 §7.6.1). HTTP/2 forbids most of them. */
const hopByHopHeaders =
  /^(?::|proxy-|(?:connection|keep-alive|te|trailer|transfer-encoding|upgrade|http2-settings)$)/;
const credentialHeaders = /^(?:authorization$|impersonate-|x-remote-)/;
/** The proxy sets these headers itself or, for Expect, has already responded to it. */
const replacedHeaders = /^(?:host|expect|content-length|audit-id|cookie|sec-websocket-protocol)$/;
/** A browser sends the console's session cookie to every port of the host. */
const consoleCookie = /^frontdesk-console-\d+=/;

function isEndToEnd(name: string, { connection = '' }: IncomingHttpHeaders): boolean {
  const connectionOptions = connection.toLowerCase().split(',');
  return !hopByHopHeaders.test(name) && !connectionOptions.some((option) => option.trim() === name);
}

/** `frontProxy` names further headers that a backend may trust. */
export function requestHeaders(
  context: RequestContext,
  { userHeaders, uidHeaders, groupHeaders, extraPrefixes }: FrontProxyOptions,
): BackendHeaders {
  const { headers, headersDistinct, socket } = context.request;
  const configured = [...userHeaders, ...uidHeaders, ...groupHeaders];
  const isForwarded = (name: string): boolean =>
    isEndToEnd(name, headers) &&
    !credentialHeaders.test(name) &&
    !replacedHeaders.test(name) &&
    !configured.includes(name) &&
    !extraPrefixes.some((prefix) => name.startsWith(prefix));
  const result: BackendHeaders = Object.fromEntries(
    Object.entries(headersDistinct).flatMap(([name, values = []]) =>
      isForwarded(name) ? [[name, values]] : [],
    ),
  );
  result['audit-id'] = context.auditId;
  const hops = [result['x-forwarded-for'] ?? [], socket.remoteAddress ?? []];
  result['x-forwarded-for'] = hops.flat().join(', ');
  const cookies = (headers.cookie ?? '')
    .split(/; */)
    .filter((cookie) => !consoleCookie.test(cookie));
  if (cookies.join('') !== '') result['cookie'] = cookies.join('; ');
  // A WebSocket subprotocol can hold a bearer token.
  const protocols = offeredProtocols(headers['sec-websocket-protocol']).others;
  if (protocols.length > 0) result['sec-websocket-protocol'] = protocols.join(', ');
  // Node.js would send the body of a GET or a DELETE without framing.
  const { bodyBytes } = context;
  if (bodyBytes === undefined) result['transfer-encoding'] = 'chunked';
  else if (bodyBytes > 0) result['content-length'] = String(bodyBytes);
  if (context.response.upgrade !== undefined)
    Object.assign(result, { connection: 'Upgrade', upgrade: headers.upgrade });
  return result;
}

/**
 * The names are capitalized, so that they replace this server's default headers. Node.js adds Date
 * itself, and rejects a second one over HTTP/2.
 */
export const responseHeaders = (headers: IncomingHttpHeaders): BackendHeaders =>
  Object.fromEntries(
    Object.entries(headers).flatMap(([name, value = '']) =>
      isEndToEnd(name, headers) && name !== 'date'
        ? [[name.replace(/(?<=^|-)[a-z]/g, (letter) => letter.toUpperCase()), value]]
        : [],
    ),
  );

/** Names the user to a backend that trusts the front-proxy client certificate. */
export function identityHeaders({ name, uid, groups, extra }: UserInfo): BackendHeaders {
  const headers: BackendHeaders = {
    'x-remote-user': toHeaderValue(name),
    'x-remote-group': groups.map(toHeaderValue),
  };
  if (uid !== '') headers['x-remote-uid'] = toHeaderValue(uid);
  for (const [key, values] of Object.entries(extra))
    headers[`x-remote-extra-${toHeaderName(key)}`] = values.map(toHeaderValue);
  return headers;
}

/** Node.js writes each character as one byte. */
const toHeaderValue = (text: string): string => Buffer.from(text).toString('latin1');

/** Capital letters are escaped too, because header names do not keep their case. */
const toHeaderName = (key: string): string =>
  toHeaderValue(key).replace(
    /[^a-z0-9._-]/g,
    (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
