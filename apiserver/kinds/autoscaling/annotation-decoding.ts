// Sanitizes HPA fields that were parsed from autoscaling/v1 annotations.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { typeOf } from '../../schema/compile-type.js';
import { findDecodeError } from '../../schema/decode-error.js';
import { kubernetesTypes } from '../../schema/type-registry.js';
import { prune } from '../../schema/prune.js';

/**
 * Drops fields that do not match the v2 schema. One such field would prevent a controller from
 * decoding any list of HPAs.
 */
export function dropUndecodableFields(part: 'Spec' | 'Status', fields: JsonObject): JsonObject {
  const type = typeOf(`io.k8s.api.autoscaling.v2.HorizontalPodAutoscaler${part}`, kubernetesTypes);
  const decodable = Object.entries(fields).filter(
    ([name, value]) => findDecodeError({ [name]: value }, type) === undefined,
  );
  const result = Object.fromEntries(decodable);
  prune(result, type, { isBuiltIn: true });
  // The result is merged into a whole spec or status, so it must not gain zero values.
  return Object.fromEntries(
    Object.entries(result).filter(([name]) =>
      decodable.some(([decodableName]) => decodableName === name),
    ),
  );
}
