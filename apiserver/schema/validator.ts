// Checks an object's types (decodeError, a 400) and constraints (validate, a 422). Built-in types
// use generated validators, and custom resources use their CRD's schema.
import { badRequest, type ApiError } from '../apimachinery/api-error.ts';
import type { FieldError } from '../apimachinery/validation/field-error.ts';
import type { WholeFloat } from '../apimachinery/json/json.ts';
import { parseApiVersion, stringOrEmpty, type JsonObject } from '../apimachinery/kube-object.ts';
import { defaultRelease, type Release } from '../releases/release.ts';
import { typeOf } from './compile-type.ts';
import { findDecodeError, findFieldDecodeError, findWholeFloatError } from './decode-error.ts';
import type { SchemaName, TypeRegistry } from './type-registry.ts';
import { validateBuiltIn } from './built-in-validators.ts';
import { nestError } from './structural/value-validation/context.ts';
import {
  validateCustomResource,
  embeddedDecodeError,
  embeddedResources,
} from './structural/validate-custom-resource.ts';

export class Validator {
  readonly #types: TypeRegistry;
  readonly #release: Release;

  constructor(types: TypeRegistry, release = defaultRelease) {
    this.#types = types;
    this.#release = release;
  }

  /** Returns kube-apiserver's decoding error if a value has the wrong type. */
  decodeError(
    object: JsonObject,
    schemaName: SchemaName,
    kind: string,
    wholeFloats: readonly WholeFloat[] = [],
  ): ApiError | undefined {
    let problem = this.#decodeProblem(object, schemaName);
    for (const float of wholeFloats) {
      if (this.#types.isBuiltIn(schemaName))
        problem ??= findWholeFloatError(float, typeOf(schemaName, this.#types), this.#release);
    }
    if (problem === undefined) return undefined;
    const { apiVersion } = object;
    const { version } = parseApiVersion(stringOrEmpty(apiVersion));
    return badRequest(
      `${kind} in version ${JSON.stringify(version)} cannot be handled as a ${kind}: ${problem}`,
    );
  }

  /**
   * Returns every schema violation. `object` must have passed decodeError. For a custom resource,
   * values that are unchanged from `old` are ratcheted.
   */
  validate(object: JsonObject, schemaName: SchemaName, old?: JsonObject): FieldError[] {
    if (this.#types.isBuiltIn(schemaName)) return validateBuiltIn(object, schemaName, this.#types);
    return validateCustomResource(object, this.#types.get(schemaName), '', {
      release: this.#release,
      old,
    });
  }

  /**
   * Validates an update of /status, which leaves the spec as it was. For a custom resource, paths
   * inside messages are relative to the status, as in upstream:
   * `status.num: Invalid value: 15: num in body …`.
   */
  validateStatus(object: JsonObject, schemaName: SchemaName, old?: JsonObject): FieldError[] {
    if (this.#types.isBuiltIn(schemaName))
      return validateBuiltIn(object, schemaName, this.#types, old?.['spec']);
    const { status } = object;
    const schema = this.#types.get(schemaName).properties?.['status'];
    if (status === undefined || schema === undefined) return [];
    const errors = validateCustomResource(status, schema, '', {
      release: this.#release,
      old: old?.['status'],
    });
    return errors.map((error) => nestError('status', error));
  }

  /** In a custom resource, only its own and embedded metadata have Go types to decode. */
  #decodeProblem(object: JsonObject, schemaName: SchemaName): string | undefined {
    const type = typeOf(schemaName, this.#types);
    if (this.#types.isBuiltIn(schemaName)) return findDecodeError(object, type, this.#release);
    const problem = findFieldDecodeError(object, 'metadata', type);
    if (problem !== undefined) return problem;
    for (const embedded of embeddedResources(object, this.#types.get(schemaName))) {
      const inner = embeddedDecodeError(embedded);
      if (inner !== undefined) return `${inner.field}: ${inner.message}`;
    }
    return undefined;
  }
}
