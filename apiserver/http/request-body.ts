// Reads a whole request body, up to 3 MiB (apiserver's MaxRequestBodyBytes). The listener's request
// timeout disconnects a client that stops sending.
import { badRequest, entityTooLarge } from '../apimachinery/api-error.js';
import type { Call } from './request-context.js';

export const bodyBytesMax = 3 * 1024 * 1024;

/**
 * Chunks beyond this count are merged, because each has about 200 bytes of overhead and may hold a
 * single byte.
 */
const chunksMax = 1_000;

const none = new Uint8Array(0);

export function receiveBody(call: Call): Uint8Array | Promise<Uint8Array> {
  const { headers } = call.request;
  const declared = headers['content-length'];
  if (declared === undefined && headers['transfer-encoding'] === undefined) return none;
  if (Number(declared) > bodyBytesMax) throw tooLarge();
  return Number(declared) === 0 ? none : collect(call);
}

function collect({ request, arrives }: Call): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const chunks: Uint8Array[] = [];
    let length = 0;
    let hasEnded = false;
    const isThere = arrives?.((refusal) => {
      length = Infinity;
      chunks.length = 0;
      reject(refusal());
    });
    request.on('data', (chunk: Uint8Array) => {
      length += chunk.length;
      if (length <= bodyBytesMax) {
        if (chunks.push(chunk) > chunksMax) chunks.splice(0, chunks.length, Buffer.concat(chunks));
        return;
      }
      // Keep reading and discarding the body, so that the client gets to read the response.
      chunks.length = 0;
      reject(tooLarge());
    });
    request.once('end', () => {
      hasEnded = true;
      isThere?.();
      if (!request.complete) {
        reject(cutShort());
        return;
      }
      const [first] = chunks;
      resolve(first !== undefined && chunks.length === 1 ? first : Buffer.concat(chunks));
    });
    // The client disconnected mid-body. It will not read this error, and no work has started.
    request.once('error', () => {
      reject(cutShort());
    });
    request.once('close', () => {
      // Every request emits 'close', and creating an Error costs as much as reading a short body.
      if (hasEnded) return;
      isThere?.();
      reject(cutShort());
    });
  });
}

const cutShort = (): Error => badRequest('the request body ended before it was complete');

const tooLarge = (): Error => entityTooLarge(`Request entity too large: limit is ${bodyBytesMax}`);

/** Returns the Content-Type in lower case without parameters, or '' if there is none. */
export function contentTypeOf(call: Call): string {
  const header = call.request.headers['content-type'];
  if (header === undefined) return '';
  const semicolon = header.indexOf(';');
  const type = (semicolon < 0 ? header : header.slice(0, semicolon)).trim().toLowerCase();
  // Parameters without a type are an invalid media type, not an absent one.
  return type === '' && semicolon >= 0 ? header : type;
}
