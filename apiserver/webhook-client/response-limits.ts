// How much a webhook may answer. Everybody waits while JSON is read, so there is a limit. It grows with the question: an answer may repeat
// what somebody has written, and if that were too much one object could keep a whole list from being converted.
import { jsonDepthMax } from '../apimachinery/json/json.js';

const bytesBeside = 8 * 1024 * 1024;
/** Go writes a `<` as `\u003c`. */
const bytesPerByteAsked = 6;
const valuesBeside = 250_000;
/** A verdict on one write has few: what it changes comes as one text. Each of its warnings and notes takes longer than reading it. */
export const valuesOfVerdict = 10_000;
/** `{response: {convertedObjects: [` stands before a whole object. */
export const answerDepthMax = jsonDepthMax + 3;

/** The webhook has answered. Whoever can make it answer so much must not get past it that way. */
class TooMuch extends Error {}

/** Also where it is the cause of another error. */
export const isTooMuch = (error: unknown): boolean =>
  error instanceof Error && (error instanceof TooMuch || isTooMuch(error.cause));

/** `bytesAsked`: of the question. */
export const answerBytesMax = (bytesAsked: number): number =>
  bytesBeside + bytesPerByteAsked * bytesAsked;

export function checkBytes(bytes: number, bytesMax: number): void {
  if (bytes > bytesMax) throw new TooMuch(`the answer has more than ${bytesMax} bytes`);
}

/** `asked`: the question's JSON. `beside`: so many more. */
export function checkValues(answer: string, asked: string, beside = valuesBeside): void {
  if (marksIn(answer, beside) < beside) return;
  const valuesMax = beside + marksIn(asked);
  if (marksIn(answer, valuesMax) === valuesMax) throw new TooMuch(`${valuesMax} values or more`);
}

/**
 * Each value but the first follows a comma or an opening bracket. Those in texts are counted, too: an answer repeats them with the rest.
 * At most `max`.
 */
function marksIn(text: string, max = Infinity): number {
  let count = 0;
  for (const mark of [',', '[', '{'])
    for (let at = text.indexOf(mark); at >= 0; at = text.indexOf(mark, at + 1))
      if (++count === max) return max;
  return count;
}
