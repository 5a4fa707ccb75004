// Limits the size of webhook responses, because parsing JSON blocks the event loop. The limits grow
// with the request, because a response may echo user data, and one large object could otherwise
// block the conversion of a whole list.
import { jsonDepthMax } from '../apimachinery/json/json.js';

const bytesBeside = 8 * 1024 * 1024;
/** Go escapes `<` as `\u003c`, which is six bytes. */
const bytesPerByteAsked = 6;
const valuesBeside = 250_000;
/**
 * An AdmissionReview response needs few values, because its patch is one string. Handling each
 * warning and annotation costs more than parsing it.
 */
export const valuesOfVerdict = 10_000;
/** Converted objects are nested three levels deep, in `{response: {convertedObjects: [`. */
export const answerDepthMax = jsonDepthMax + 3;

/**
 * The webhook responded, but exceeded a limit. This must never fail open, or a user who can inflate
 * the response could bypass the webhook.
 */
class TooMuch extends Error {}

/** Also checks the error's chain of causes. */
export const isTooMuch = (error: unknown): boolean =>
  error instanceof Error && (error instanceof TooMuch || isTooMuch(error.cause));

/** Returns the maximum response size for a request of `requestBytes`. */
export const answerBytesMax = (bytesAsked: number): number =>
  bytesBeside + bytesPerByteAsked * bytesAsked;

export function checkBytes(bytes: number, bytesMax: number): void {
  if (bytes > bytesMax) throw new TooMuch(`the response has more than ${bytesMax} bytes`);
}

/** Throws if the response has at least `extraValues` more JSON values than the request. */
export function checkValues(answer: string, asked: string, beside = valuesBeside): void {
  if (marksIn(answer, beside) < beside) return;
  const valuesMax = beside + marksIn(asked);
  if (marksIn(answer, valuesMax) === valuesMax) throw new TooMuch(`${valuesMax} values or more`);
}

/**
 * Estimates the number of JSON values, up to `max`, by counting commas and opening brackets. Those
 * inside strings count too, in both the request and the response that echoes it.
 */
function marksIn(text: string, max = Infinity): number {
  let count = 0;
  for (const mark of [',', '[', '{'])
    for (let at = text.indexOf(mark); at >= 0; at = text.indexOf(mark, at + 1))
      if (++count === max) return max;
  return count;
}
