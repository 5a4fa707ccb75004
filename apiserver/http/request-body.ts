// Reads a whole request body, up to 3 MiB (apiserver's MaxRequestBodyBytes). The listener's request
// timeout disconnects a client that stops sending.
import { badRequest, entityTooLarge } from '../apimachinery/api-error.ts';
import type { RequestContext } from './request-context.ts';

export const maxRequestBodyBytes = 3 * 1024 * 1024;

/**
 * Chunks beyond this count are merged, because each has about 200 bytes of overhead and may hold a
 * single byte.
 */
const maxChunks = 1_000;

const emptyBody = new Uint8Array(0);

export function receiveBody(context: RequestContext): Uint8Array | Promise<Uint8Array> {
  const { headers } = context.request;
  const contentLength = headers['content-length'];
  if (contentLength === undefined && headers['transfer-encoding'] === undefined) return emptyBody;
  if (Number(contentLength) > maxRequestBodyBytes) throw tooLarge();
  return Number(contentLength) === 0 ? emptyBody : readChunks(context);
}

function readChunks(context: RequestContext): Promise<Uint8Array> {
  const { request, beginClientWait } = context;
  return new Promise((resolve, reject) => {
    const chunks: Uint8Array[] = [];
    let length = 0;
    let hasEnded = false;
    const abandon = (createError: () => Error): void => {
      length = Infinity; // Chunks that still arrive are discarded as being over the limit.
      chunks.length = 0;
      reject(createError());
    };
    // APF may evict the request to free its seats while the body is pending.
    const endClientWait = beginClientWait?.(abandon);
    request.on('data', (chunk: Uint8Array) => {
      length += chunk.length;
      if (length <= maxRequestBodyBytes) {
        if (chunks.push(chunk) > maxChunks) chunks.splice(0, chunks.length, Buffer.concat(chunks));
        return;
      }
      // Keep reading and discarding the body, so that the client gets to read the response.
      chunks.length = 0;
      reject(tooLarge());
    });
    request.once('end', () => {
      hasEnded = true;
      endClientWait?.();
      if (!request.complete) {
        reject(incompleteBody());
        return;
      }
      const [first] = chunks;
      resolve(first !== undefined && chunks.length === 1 ? first : Buffer.concat(chunks));
    });
    // The client disconnected mid-body. It will not read this error, and no work has started.
    request.once('error', () => {
      reject(incompleteBody());
    });
    // An HTTP/1.1 request emits no 'close' if its client leaves after the response, such as a 504.
    context.onFinish(() => {
      // Every request finishes, and creating an Error costs as much as reading a short body.
      if (hasEnded) return;
      endClientWait?.();
      abandon(incompleteBody);
    });
  });
}

const incompleteBody = (): Error => badRequest('the request body ended before it was complete');

const tooLarge = (): Error =>
  entityTooLarge(`Request entity too large: limit is ${maxRequestBodyBytes}`);

/** Returns the Content-Type in lower case without parameters, or '' if there is none. */
export function contentTypeOf(context: RequestContext): string {
  const header = context.request.headers['content-type'];
  if (header === undefined) return '';
  const semicolon = header.indexOf(';');
  const type = (semicolon < 0 ? header : header.slice(0, semicolon)).trim().toLowerCase();
  // Parameters without a type are an invalid media type, not an absent one.
  return type === '' && semicolon >= 0 ? header : type;
}
