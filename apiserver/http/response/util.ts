// Response helpers for gzip negotiation, backpressure, plain-text replies and Warning headers.
import type { Writable } from 'node:stream';
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { Reply } from '../request-context.ts';

/** Returns true if Accept-Encoding lists gzip without q=0 (RFC 9110 §12.5.3). */
export function acceptsGzip(acceptEncoding: string | readonly string[] | undefined): boolean {
  if (acceptEncoding === undefined) return false;
  return String(acceptEncoding)
    .split(',')
    .some((clause) => {
      const [coding = '', ...parameters] = clause.trim().toLowerCase().split(';');
      return (
        coding.trim() === 'gzip' &&
        !parameters.some((parameter) => /^\s*q=0(?:\.0*)?\s*$/.test(parameter))
      );
    });
}

const wakeEvents = ['drain', 'error', 'close'] as const;

/**
 * Resolves when the response drains or the client disconnects. It never rejects, although an HTTP/2
 * stream reports a disconnect as an error.
 */
export async function waitForDrain(response: Writable): Promise<void> {
  if (response.destroyed) return;
  await new Promise<void>((resolve) => {
    const wake = (): void => {
      for (const event of wakeEvents) response.off(event, wake);
      resolve();
    };
    for (const event of wakeEvents) response.on(event, wake);
  });
}

/** Written bytes exist twice until the client has read them, because TLS encrypts a copy. */
export const unreadBytesOf = (response: Writable): number => 2 * response.writableLength;

// Plain-text responses in the format of Go's http.Error and the healthz handlers.

export const textReply = (code: number, text: string): Reply => ({
  type: 'bytes',
  code,
  contentType: 'text/plain; charset=utf-8',
  body: encodeUtf8(text),
  headers: { 'X-Content-Type-Options': 'nosniff' },
});

/** The response of Go's ServeMux for an unregistered path. */
export const notFoundReply = (): Reply => textReply(404, '404 page not found\n');

const maxWarningChars = 2048;
const maxTotalBytes = 4096;

/**
 * Formats a Warning header (RFC 7234 §5.5) as `299 - "text"`. The text is sanitized to a single
 * line, and the total is limited to 4 KiB, as in apiserver's warning recorder. Returns undefined if
 * the warning is a duplicate or would exceed the size limit.
 */
export function warningHeader(text: string, sent: readonly string[]): string | undefined {
  const line = text
    .slice(0, maxWarningChars)
    // Control characters could terminate the header line.
    .replace(/[\u0000-\u001f\u007f]/g, ' ')
    .replace(/["\\]/g, '\\$&');
  // Header values are bytes, so pass each UTF-8 byte as one Latin-1 character.
  const header = `299 - "${Buffer.from(line, 'utf8').toString('latin1')}"`;
  const used = sent.reduce((sum, other) => sum + other.length, 0);
  return sent.includes(header) || used + header.length > maxTotalBytes ? undefined : header;
}
