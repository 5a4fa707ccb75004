// Checks the kind and apiVersion of a webhook response. Like Go's client, it defaults missing
// values to the expected ones, so a denial without a kind is still a denial.
import { quote } from '../apimachinery/api-error.js';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';
import { text } from '../kinds/validation/field-accessors.js';

export interface AnswerKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

/** The versions that the review API groups have. */
const versions = ['v1', 'v1beta1'];

/** Throws if the response has another kind or version. */
export function answerOfKind(answer: Json, expected: AnswerKind): JsonObject {
  // Go decodes null as the zero value.
  if (answer === null) return {};
  if (!isJsonObject(answer))
    throw new Error(`couldn't get version/kind; json parse error: the response is not an object`);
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
