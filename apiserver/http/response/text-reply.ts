// Plain-text responses in the format of Go's http.Error and the healthz handlers.
import type { Reply } from '../request-context.js';

const encoder = new TextEncoder();

export const textReply = (code: number, text: string): Reply => ({
  type: 'bytes',
  code,
  contentType: 'text/plain; charset=utf-8',
  body: encoder.encode(text),
  headers: { 'X-Content-Type-Options': 'nosniff' },
});

/** The response of Go's ServeMux for an unregistered path. */
export const notFoundReply = (): Reply => textReply(404, '404 page not found\n');
