// Checks the kind and apiVersion of a webhook response. Like Go's client, it defaults missing
// values to the expected ones, so a denial without a kind is still a denial.
import { quote } from '../apimachinery/api-error.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type GroupVersionKind,
} from '../apimachinery/kube-object.ts';
import { getString } from '../apimachinery/field-accessors.ts';

/** The versions that the review API groups have. */
const versions = ['v1', 'v1beta1'];

/** Throws if the response has another kind or version. */
export function checkResponseKind(response: Json, expected: GroupVersionKind): JsonObject {
  // Go decodes null as the zero value.
  if (response === null) return {};
  if (!isJsonObject(response))
    throw new Error(`couldn't get version/kind; json parse error: the response is not an object`);
  const { group, version, kind } = expected;
  const actualVersion = getString(response, 'apiVersion') || `${group}/${version}`;
  const actualKind = getString(response, 'kind') || kind;
  if (actualVersion === `${group}/${version}` && actualKind === kind) return response;
  const otherVersion = versions.find((name) => actualVersion === `${group}/${name}`);
  throw new Error(
    otherVersion === undefined || actualKind !== kind
      ? `no kind ${quote(actualKind)} is registered for version ${quote(actualVersion)}`
      : `converting (${otherVersion}.${kind}) to (${version}.${kind}): unknown conversion`,
  );
}
