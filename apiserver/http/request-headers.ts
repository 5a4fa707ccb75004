// What the head of a request says before anybody looks at what it asks for.
import { randomUUID } from 'node:crypto';
import type { HttpRequest } from './transport/types.js';

/** Every server must accept the absolute form (`GET https://host/path`, RFC 9112 §3.2.2). */
export const originForm = (url: string): string =>
  url.startsWith('http') ? url.replace(/^https?:\/\/[^/?]*/, '') || '/' : url;

/** The caller may name the audit id (kube-apiserver's WithAuditInit), if it is a plain token. */
export function auditIdOf(request: HttpRequest): string {
  const given = request.headers['audit-id'];
  return typeof given === 'string' && /^[\w.:-]{1,64}$/.test(given) ? given : randomUUID();
}

/** Of its body; undefined: it does not say. */
export function declaredBytes({ headers }: HttpRequest): number | undefined {
  const declared = headers['content-length'];
  if (declared !== undefined) return Number(declared);
  return headers['transfer-encoding'] === undefined ? 0 : undefined;
}

/** Of the URL and of what the headers say. */
export function headBytes({ url = '', headers }: HttpRequest): number {
  let bytes = url.length;
  for (const name in headers) bytes += headers[name]?.length ?? 0;
  return bytes;
}
