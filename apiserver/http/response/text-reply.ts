// Plain text, as Go's http.Error and the healthz handlers send it.
import type { Reply } from '../request-context.js';

const encoder = new TextEncoder();

export const textReply = (code: number, text: string): Reply => ({
  type: 'bytes',
  code,
  contentType: 'text/plain; charset=utf-8',
  body: encoder.encode(text),
  headers: { 'X-Content-Type-Options': 'nosniff' },
});

/** Go's answer for a path nobody registered. */
export const noSuchPage = (): Reply => textReply(404, '404 page not found\n');
