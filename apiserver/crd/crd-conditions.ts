// Computes the Established and NonStructuralSchema conditions of a CRD. Reasons and messages match
// the controllers of apiextensions-apiserver.
import { formatAggregate } from '../apimachinery/api-error.ts';
import { invalid, type FieldError } from '../apimachinery/validation/field-error.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { structuralErrors } from '../schema/structural/structural.ts';
import { validateCaBundle } from '../kinds/validation/certificate-data.ts';
import { getObject, getObjects, getBool, getString } from '../apimachinery/field-accessors.ts';
import type { Condition } from './conditions.ts';
import { isConditionTrue, findCrdCondition } from './crd.ts';

/**
 * Returns the Established condition to set. `isAccepted` is true if all requested names were
 * accepted. Returns undefined for an established CRD, because the condition never reverts.
 */
export function establishedCondition(
  object: KubeObject,
  isAccepted: boolean,
): Condition | undefined {
  if (isConditionTrue(object, 'Established')) return undefined;
  const type = 'Established';
  if (!isAccepted)
    return { type, status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' };
  if (validateCaBundle(getConversionCaBundle(object)) !== undefined) {
    const message = 'The conversion webhook CABundle is invalid';
    return { type, status: 'False', reason: 'InvalidCABundle', message };
  }
  const message = 'the initial names have been accepted';
  return { type, status: 'True', reason: 'InitialNamesAccepted', message };
}

/** Returns the conversion webhook's CA bundle as base64-encoded PEM, or '' if there is none. */
export const getConversionCaBundle = (object: KubeObject): string =>
  getString(object, 'spec', 'conversion', 'webhook', 'clientConfig', 'caBundle');

/**
 * Returns true if `nonStructuralSchemaCondition` needs to be computed. Validation rejects
 * non-structural schemas, so they can only come from an older server, through a backup or a direct
 * write to the store.
 */
export const mayBeNonStructural = (object: KubeObject): boolean =>
  !isConditionTrue(object, 'Established') ||
  getBool(object, 'spec', 'preserveUnknownFields') ||
  findCrdCondition(object, nonStructuralSchemaType) !== undefined;

export const nonStructuralSchemaType = 'NonStructuralSchema';

/** Returns undefined if all schemas are structural. */
export function nonStructuralSchemaCondition(object: KubeObject): Condition | undefined {
  const spec = getObject(object, 'spec');
  const errors: FieldError[] = [];
  if (getBool(spec, 'preserveUnknownFields'))
    errors.push(invalid('spec.preserveUnknownFields', true, 'must be false'));
  for (const [index, version] of getObjects(spec, 'versions').entries()) {
    const schema = getObject(version, 'schema', 'openAPIV3Schema');
    const path = `spec.versions[${index}].schema.openAPIV3Schema`;
    if (schema !== undefined) errors.push(...structuralErrors(schema, path));
  }
  const lines = errors
    .slice(0, maxReportedViolations)
    .map(({ field, message }) => `${field}: ${message}`);
  if (lines.length === 0) return undefined;
  const message = formatAggregate(lines);
  return { type: nonStructuralSchemaType, status: 'True', reason: 'Violations', message };
}

/**
 * kube-apiserver lists every violation. The list is truncated here so that the CRD still fits in
 * the store.
 */
const maxReportedViolations = 100;
