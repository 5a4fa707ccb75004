// Words connection errors as Go's HTTP client does, because users search for those messages.
import { quote } from '../apimachinery/api-error.ts';

export const maxHeaderBytes = 1024 * 1024;

/** Keyed by Node.js's messages for a connection that closed before or during the response. */
const eofMessages: Readonly<Record<string, string>> = {
  'socket hang up': 'EOF',
  aborted: 'unexpected EOF',
};

const messageByCode: Readonly<
  Record<string, (error: NodeJS.ErrnoException & { hostname?: string }, address: string) => string>
> = {
  ECONNREFUSED: (_error, address) => `dial tcp ${address}: connect: connection refused`,
  ECONNRESET: ({ message }, address) =>
    eofMessages[message] ?? `read tcp ${address}: read: connection reset by peer`,
  ENOTFOUND: ({ hostname = '' }) => `dial tcp: lookup ${hostname}: no such host`,
  EHOSTUNREACH: (_error, address) => `dial tcp ${address}: connect: no route to host`,
  ETIMEDOUT: () => 'context deadline exceeded',
  CERT_HAS_EXPIRED: () =>
    'tls: failed to verify certificate: x509: certificate has expired or is not yet valid',
  ERR_TLS_CERT_ALTNAME_INVALID: ({ message }) =>
    `tls: failed to verify certificate: x509: ${message}`,
  INVALID_PURPOSE: () =>
    'tls: failed to verify certificate: x509: certificate specifies an incompatible key usage',
  HPE_HEADER_OVERFLOW: () =>
    `net/http: server response headers exceeded ${maxHeaderBytes} bytes; aborted`,
  EPROTO: () => 'http: server gave HTTP response to HTTPS client',
};

const maxQuotedChars = 256;

const unknownAuthority =
  'tls: failed to verify certificate: x509: certificate signed by unknown authority';

export const isCertificateError = (error: unknown): error is Error =>
  Error.isError(error) &&
  'code' in error &&
  /CERT|SIGNATURE|SELF_SIGNED|INVALID_(CA|PURPOSE)/.test(String(error.code));

export function toGoErrorMessage(error: unknown, address: string): string {
  // Under Jest, Node.js's own errors come from another realm and fail `instanceof Error`.
  if (!Error.isError(error)) return String(error);
  // Safe because `code` is optional.
  const { code = '' } = error as NodeJS.ErrnoException;
  if (isCertificateError(error) && !Object.hasOwn(messageByCode, code)) return unknownAuthority;
  if (code.startsWith('HPE_') && !Object.hasOwn(messageByCode, code) && 'rawPacket' in error) {
    const [line = ''] = String(error.rawPacket).slice(0, maxQuotedChars).split(/\r?\n/);
    return `net/http: HTTP/1.x transport connection broken: malformed HTTP response ${quote(line)}`;
  }
  return Object.hasOwn(messageByCode, code)
    ? (messageByCode[code]?.(error, address) ?? error.message)
    : error.message;
}
