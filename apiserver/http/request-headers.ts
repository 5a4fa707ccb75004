// Helpers that read the request line and headers before routing.
import { randomUUID } from 'node:crypto';
import type { HttpRequest } from './transport/types.ts';

/**
 * Converts an absolute-form target (`GET https://host/path`), which servers must accept (RFC 9112
 * §3.2.2), to origin form.
 */
export const originForm = (url: string): string =>
  url.startsWith('http') ? url.replace(/^https?:\/\/[^/?]*/, '') || '/' : url;

/**
 * Uses the client's Audit-ID header if it is a simple token, like kube-apiserver's WithAuditInit.
 */
export function auditIdOf(request: HttpRequest): string {
  const provided = request.headers['audit-id'];
  return typeof provided === 'string' && /^[\w.:-]{1,64}$/.test(provided) ? provided : randomUUID();
}

/** Returns the declared body size, or undefined if it is unknown. */
export function declaredBytes({ headers }: HttpRequest): number | undefined {
  const declared = headers['content-length'];
  if (declared !== undefined) return Number(declared);
  return headers['transfer-encoding'] === undefined ? 0 : undefined;
}

/**
 * Returns the size of an unread body, or undefined if it is unknown. Node.js clients declare none by
 * default, but a short body usually arrives with its headers.
 */
export function unreadBodyBytes(request: HttpRequest): number | undefined {
  const declared = declaredBytes(request);
  if (declared !== undefined) return declared;
  const hasArrived = request.hasArrived ?? request.complete;
  return hasArrived ? request.readableLength : undefined;
}

export function requestHeaderBytes({ url = '', headers }: HttpRequest): number {
  let bytes = url.length;
  for (const name in headers) bytes += headers[name]?.length ?? 0;
  return bytes;
}
