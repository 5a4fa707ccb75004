// Compiles the CEL selectors of DeviceClasses and ResourceClaims. frontdesk never evaluates them.
// The API reference of CELDeviceSelector describes the variable `device`.
import { getObject, getObjects, getString, isSet } from '../../apimachinery/field-accessors.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { invalid, type FieldError } from '../../apimachinery/validation/field-error.ts';
import { abstractType, formatCelType, mapOf, types, type Type } from '../../cel/checker/types.ts';
import { isSameType } from '../../cel/checker/type-params.ts';
import { CompileBudget } from '../../cel/compile-budget.ts';
import { compile, CompileError } from '../../cel/environment.ts';

export const maxSelectorBytes = 10 * 1024;

/** Attributes and capacities are grouped by the domain of their name. */
const byDomainAndName = (value: Type): Type => mapOf(types.string, mapOf(types.string, value));

const deviceFields = new Map<string, Type>([
  ['driver', types.string],
  ['allowMultipleAllocations', types.bool],
  ['attributes', byDomainAndName(types.any)],
  ['capacity', byDomainAndName(abstractType('kubernetes.Quantity'))],
]);

const device: Type = {
  kind: 'object',
  name: 'kubernetes.DRADevice',
  fieldType: (name) => deviceFields.get(name),
};

/** Returns undefined if the expression is valid. */
function findProblem(expression: string): string | undefined {
  try {
    const { type } = compile(expression, { variables: { device }, allowsBindings: true });
    // The type of an attribute is known only when the expression is evaluated.
    if (isSameType(type, types.bool) || isSameType(type, types.any)) return undefined;
    return `must evaluate to bool or the unknown type, not ${formatCelType(type)}`;
  } catch (error) {
    if (error instanceof CompileError) return error.validationMessage;
    throw error;
  }
}

/** A DeviceClass's spec, or a request for devices. */
interface SelectorOwner {
  readonly path: string;
  readonly value: JsonObject;
}

function* compileSelectors(owners: readonly SelectorOwner[]): Incremental<FieldError[]> {
  const errors: FieldError[] = [];
  const budget = new CompileBudget();
  for (const { path, value } of owners)
    for (const [index, selector] of getObjects(value, 'selectors').entries()) {
      const expression = getString(selector, 'cel', 'expression');
      // Field validation reports these.
      if (!isSet(selector, 'cel') || expression.length > maxSelectorBytes) continue;
      const problem = findProblem(expression);
      if (problem !== undefined)
        errors.push(invalid(`${path}.selectors[${index}].cel.expression`, expression, problem));
      if (budget.shouldYield(expression)) yield;
    }
  return errors;
}

export const deviceClassSelectorErrors = (deviceClass: KubeObject): Incremental<FieldError[]> =>
  compileSelectors([{ path: 'spec', value: getObject(deviceClass, 'spec') ?? {} }]);

/** @param specPath The path of the claim's spec, which `getSpec` returns. */
export const claimSelectorErrors =
  (specPath: string, getSpec: (object: KubeObject) => JsonObject | undefined) =>
  (object: KubeObject): Incremental<FieldError[]> =>
    compileSelectors(
      getObjects(getSpec(object), 'devices', 'requests').flatMap((request, index) => {
        const path = `${specPath}.devices.requests[${index}]`;
        const alternatives = getObjects(request, 'firstAvailable').map((value, position) => ({
          path: `${path}.firstAvailable[${position}]`,
          value,
        }));
        return [
          { path: `${path}.exactly`, value: getObject(request, 'exactly') ?? {} },
          ...alternatives,
        ];
      }),
    );
