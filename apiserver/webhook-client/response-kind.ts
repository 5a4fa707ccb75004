// What an answer of a webhook is. Go's client takes one that does not say so, or not wholly, for what was asked for: a no without a kind is
// a no, too.
import { quote } from '../apimachinery/api-error.js';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';
import { text } from '../kinds/validation/field-accessors.js';

export interface AnswerKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

/** Those that such groups have. */
const versions = ['v1', 'v1beta1'];

/** Throws an Error for what is something else, or of another version. */
export function answerOfKind(answer: Json, expected: AnswerKind): JsonObject {
  // Go reads a null into nothing.
  if (answer === null) return {};
  if (!isJsonObject(answer))
    throw new Error(`couldn't get version/kind; json parse error: the answer is no object`);
  const { group, version, kind } = expected;
  const givenVersion = text(answer, 'apiVersion') || `${group}/${version}`;
  const givenKind = text(answer, 'kind') || kind;
  if (givenVersion === `${group}/${version}` && givenKind === kind) return answer;
  const other = versions.find((name) => givenVersion === `${group}/${name}`);
  throw new Error(
    other === undefined || givenKind !== kind
      ? `no kind ${quote(givenKind)} is registered for version ${quote(givenVersion)}`
      : `converting (${other}.${kind}) to (${version}.${kind}): unknown conversion`,
  );
}
