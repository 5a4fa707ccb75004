// What a definition's status says of it beside its names: whether it is served, whether its schemas are structural,
// whether its group was approved. Reasons and words are those of apiextensions' controllers.
import { invalid, type FieldError } from '../apimachinery/validation/field-error.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { structuralErrors } from '../schema/structural/structural.js';
import { bundleProblem } from '../kinds/validation/certificate-data.js';
import { child, children, flag, text } from '../kinds/validation/field-accessors.js';
import type { Condition } from './conditions.js';
import { conditionOf, isConditionTrue } from './crd.js';

/** `isAccepted`: it has the names it asks for. Once established, always established. */
export function establishedCondition(
  object: KubeObject,
  isAccepted: boolean,
): Condition | undefined {
  if (isConditionTrue(object, 'Established')) return undefined;
  const type = 'Established';
  if (!isAccepted)
    return { type, status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' };
  if (bundleProblem(conversionBundle(object)) !== undefined) {
    const message = 'The conversion webhook CABundle is invalid';
    return { type, status: 'False', reason: 'InvalidCABundle', message };
  }
  const message = 'the initial names have been accepted';
  return { type, status: 'True', reason: 'InitialNamesAccepted', message };
}

/** Base64 of PEM; '' when there is none. */
export const conversionBundle = (object: KubeObject): string =>
  text(object, 'spec', 'conversion', 'webhook', 'clientConfig', 'caBundle');

/**
 * Whether `structureCondition` may have something to say. What is refused when it is written can only come from older
 * servers, by a backup or straight into the store.
 */
export const mayLackStructure = (object: KubeObject): boolean =>
  !isConditionTrue(object, 'Established') ||
  flag(object, 'spec', 'preserveUnknownFields') ||
  conditionOf(object, nonStructural) !== undefined;

export const nonStructural = 'NonStructuralSchema';

/** Undefined: its schemas are structural. */
export function structureCondition(object: KubeObject): Condition | undefined {
  const spec = child(object, 'spec');
  const errors: FieldError[] = [];
  if (flag(spec, 'preserveUnknownFields'))
    errors.push(invalid('spec.preserveUnknownFields', true, 'must be false'));
  for (const [index, version] of children(spec, 'versions').entries()) {
    const schema = child(version, 'schema', 'openAPIV3Schema');
    const path = `spec.versions[${index}].schema.openAPIV3Schema`;
    if (schema !== undefined) errors.push(...structuralErrors(schema, path));
  }
  const lines = errors.slice(0, errorsMax).map(({ field, message }) => `${field}: ${message}`);
  const [first] = lines;
  if (first === undefined) return undefined;
  return {
    type: nonStructural,
    status: 'True',
    reason: 'Violations',
    message: lines.length === 1 ? first : `[${lines.join(', ')}]`,
  };
}

/** Upstream tells them all; a condition is part of an object that has to fit into the store. */
const errorsMax = 100;
