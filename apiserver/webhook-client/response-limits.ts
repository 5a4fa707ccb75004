// Limits the size of webhook responses, because parsing JSON blocks the event loop. The limits grow
// with the request, because a response may echo user data, and one large object could otherwise
// block the conversion of a whole list.
import { maxJsonDepth } from '../apimachinery/json/json.ts';

const baseResponseBytes = 8 * 1024 * 1024;
/** Go escapes `<` as `\u003c`, which is six bytes. */
const bytesPerRequestByte = 6;
const defaultExtraValues = 250_000;
/**
 * An AdmissionReview response needs few values, because its patch is one string. Handling each
 * warning and annotation costs more than parsing it.
 */
export const admissionExtraValues = 10_000;
/** Converted objects are nested three levels deep, in `{response: {convertedObjects: [`. */
export const maxResponseDepth = maxJsonDepth + 3;

/**
 * The webhook responded, but exceeded a limit. This must never fail open, or a user who can inflate
 * the response could bypass the webhook.
 */
class ResponseTooLargeError extends Error {}

/** Also checks the error's chain of causes. */
export const isResponseTooLarge = (error: unknown): boolean =>
  error instanceof Error &&
  (error instanceof ResponseTooLargeError || isResponseTooLarge(error.cause));

export const maxResponseBytes = (requestBytes: number): number =>
  baseResponseBytes + bytesPerRequestByte * requestBytes;

export function checkResponseBytes(bytes: number, maxBytes: number): void {
  if (bytes > maxBytes)
    throw new ResponseTooLargeError(`the response has more than ${maxBytes} bytes`);
}

/** Throws if the response has at least `extraValues` more JSON values than the request. */
export function checkResponseValues(
  response: string,
  request: string,
  extraValues = defaultExtraValues,
): void {
  // Most responses are within the allowance alone, which saves counting the request.
  if (countValues(response, extraValues) < extraValues) return;
  const maxValues = extraValues + countValues(request);
  if (countValues(response, maxValues) === maxValues)
    throw new ResponseTooLargeError(`${maxValues} values or more`);
}

/**
 * Estimates the number of JSON values, up to `max`, by counting commas and opening brackets. Those
 * inside strings count too, in both the request and the response that echoes it.
 */
function countValues(json: string, max = Infinity): number {
  let count = 0;
  for (const delimiter of [',', '[', '{'])
    for (
      let index = json.indexOf(delimiter);
      index >= 0;
      index = json.indexOf(delimiter, index + 1)
    )
      if (++count === max) return max;
  return count;
}
