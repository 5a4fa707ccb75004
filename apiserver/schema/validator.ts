// Validator: does an object fit its type (decodeError, a 400) and its constraints (validate, field errors for a 422)?
// Built-in types are checked by ajv (built-in-validators.ts), a custom resource by the schema its definition brings
// (apiserver/schema/structural/validate-custom-resource.ts).
import { badRequest, type ApiError } from '../apimachinery/api-error.js';
import type { FieldError } from '../apimachinery/validation/field-error.js';
import type { WholeFloat } from '../apimachinery/json/json.js';
import { parseApiVersion, type JsonObject } from '../apimachinery/kube-object.js';
import { typeOf } from './compile-type.js';
import { decodeProblem, memberProblem, wholeFloatProblem } from './decode-error.js';
import type { SchemaName, TypeRegistry } from './type-registry.js';
import { BuiltInChecks } from './built-in-validators.js';
import { fieldOf } from './structural/value-validation/context.js';
import { checkCustom, embeddedProblem, embeddedResources } from './structural/validate-custom-resource.js';

export class Validator {
  readonly #types: TypeRegistry;
  readonly #builtIn: BuiltInChecks;

  constructor(types: TypeRegistry) {
    this.#types = types;
    this.#builtIn = new BuiltInChecks(types);
  }

  /** What the real decoder says when a value has the wrong type: `Pod in version "v1" cannot be handled as a Pod: json: …`. */
  decodeError(
    object: JsonObject,
    schemaName: SchemaName,
    kind: string,
    wholeFloats: readonly WholeFloat[] = [],
  ): ApiError | undefined {
    let problem = this.#decodeProblem(object, schemaName);
    for (const float of wholeFloats) {
      if (this.#types.isBuiltIn(schemaName))
        problem ??= wholeFloatProblem(float, typeOf(schemaName, this.#types));
    }
    if (problem === undefined) return undefined;
    const { apiVersion } = object;
    const { version } = parseApiVersion(typeof apiVersion === 'string' ? apiVersion : '');
    return badRequest(
      `${kind} in version ${JSON.stringify(version)} cannot be handled as a ${kind}: ${problem}`,
    );
  }

  /**
   * Every violated constraint of the schema. `object` fits its type (decodeError said nothing). Of a custom resource, what is as it
   * was in `old` passes.
   */
  validate(object: JsonObject, schemaName: SchemaName, old?: JsonObject): FieldError[] {
    if (this.#types.isBuiltIn(schemaName)) return this.#builtIn.check(object, schemaName);
    return checkCustom(object, this.#types.get(schemaName), '', old);
  }

  /**
   * What /status of a custom resource answers for: the status alone, whatever has become of the rest since its schema
   * changed. The words of an error begin below it, as upstream's: `status.num: Invalid value: 15: num in body …`.
   */
  validateStatus({ status }: JsonObject, schemaName: SchemaName, old?: JsonObject): FieldError[] {
    const schema = this.#types.get(schemaName).properties?.['status'];
    if (status === undefined || schema === undefined) return [];
    const errors = checkCustom(status, schema, '', old?.['status']);
    return errors.map((error) => ({ ...error, field: fieldOf('status', error) }));
  }

  /** Of a custom resource only metadata, its own and that of resources in it, has Go types; the rest is for `validate`. */
  #decodeProblem(object: JsonObject, schemaName: SchemaName): string | undefined {
    const type = typeOf(schemaName, this.#types);
    if (this.#types.isBuiltIn(schemaName)) return decodeProblem(object, type);
    const problem = memberProblem(object, 'metadata', type);
    if (problem !== undefined) return problem;
    for (const embedded of embeddedResources(object, this.#types.get(schemaName))) {
      const inner = embeddedProblem(embedded);
      if (inner !== undefined) return `${inner.field}: ${inner.message}`;
    }
    return undefined;
  }
}
