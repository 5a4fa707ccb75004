// Declares the CEL variables available to admission webhooks and policies: `object`, `oldObject`,
// `namespaceObject`, `request`, `authorizer` and `params`.
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import {
  compile,
  CompileError,
  type CompiledExpression,
  type CelDeclarations,
} from './environment.ts';
import { abstractType, formatCelType, types, type Type } from './checker/types.ts';
import { isSameType } from './checker/type-params.ts';
import { schemaToCelType } from './schema/schema-type.ts';

type Properties = NonNullable<SchemaNode['properties']>;

const stringSchema: SchemaNode = { type: 'string' };
const stringListSchema: SchemaNode = { type: 'array', items: stringSchema };
const stringFields = (...names: readonly string[]): Properties =>
  Object.fromEntries(names.map((name) => [name, stringSchema]));
/** Declares a named object type. Objects with the same type name can be compared. */
const objectType = (name: string, properties: Properties): SchemaNode => ({
  type: 'object',
  properties,
  'x-type-name': `kubernetes.${name}`,
});
/** The only schema that maps to the CEL type `dyn`. */
const dynSchema: SchemaNode = { 'x-kubernetes-int-or-string': true };
const kind = objectType('GroupVersionKind', stringFields('group', 'version', 'kind'));
const resource = objectType('GroupVersionResource', stringFields('group', 'version', 'resource'));

/** The AdmissionRequest of admission.k8s.io, without `object` and `oldObject`. */
const request: SchemaNode = {
  type: 'object',
  properties: {
    kind,
    resource,
    subResource: stringSchema,
    requestKind: kind,
    requestResource: resource,
    requestSubResource: stringSchema,
    name: stringSchema,
    namespace: stringSchema,
    operation: stringSchema,
    userInfo: objectType('UserInfo', {
      username: stringSchema,
      uid: stringSchema,
      groups: stringListSchema,
      extra: { type: 'object', additionalProperties: stringListSchema },
    }),
    dryRun: { type: 'boolean' },
    options: dynSchema,
  },
};

const labels: SchemaNode = { type: 'object', additionalProperties: stringSchema };
const time: SchemaNode = { type: 'string', format: 'date-time' };
const integerSchema: SchemaNode = { type: 'integer' };

const conditions: SchemaNode = {
  type: 'array',
  items: objectType('NamespaceCondition', {
    ...stringFields('type', 'status', 'reason', 'message'),
    lastTransitionTime: time,
  }),
};

const namespaceObject: SchemaNode = {
  type: 'object',
  properties: {
    metadata: objectType('NamespaceMetadata', {
      ...stringFields('name', 'generateName', 'namespace', 'uid', 'resourceVersion'),
      labels,
      annotations: labels,
      creationTimestamp: time,
      deletionTimestamp: time,
      deletionGracePeriodSeconds: integerSchema,
      generation: integerSchema,
      finalizers: stringListSchema,
    }),
    spec: objectType('NamespaceSpec', { finalizers: stringListSchema }),
    status: objectType('NamespaceStatus', { phase: stringSchema, conditions }),
  },
};

const typeOfSchema = (node: SchemaNode, name: string): Type =>
  schemaToCelType(node, false, name)?.type ?? types.dyn;

export const requestType = typeOfSchema(request, 'kubernetes.AdmissionRequest');
export const namespaceType = typeOfSchema(namespaceObject, 'kubernetes.Namespace');

const authorizerVariables = {
  authorizer: abstractType('kubernetes.authorization.Authorizer'),
  'authorizer.requestResource': abstractType('kubernetes.authorization.ResourceCheck'),
};

const admissionVariables: CelDeclarations['variables'] = {
  object: types.dyn,
  oldObject: types.dyn,
  namespaceObject: namespaceType,
  request: requestType,
  ...authorizerVariables,
};

/** Returns the variables of a policy. `params` is declared only if the policy has a `paramKind`. */
export const policyVariables = (hasParams: boolean): CelDeclarations['variables'] =>
  hasParams ? { ...admissionVariables, params: types.dyn } : admissionVariables;

/**
 * Compiles an expression and checks its result type.
 * @returns the compiled expression, or kube-apiserver's error message.
 */
export function compileAs(
  expression: string,
  declared: CelDeclarations,
  expectedType: Type,
): CompiledExpression | string {
  try {
    const compiled = compile(expression, declared);
    return isSameType(compiled.type, expectedType)
      ? compiled
      : `must evaluate to ${formatCelType(expectedType)} but got ${formatCelType(compiled.type)}`;
  } catch (error) {
    if (error instanceof CompileError) return error.validationMessage;
    throw error;
  }
}

export const compileMatchCondition = (
  expression: string,
  hasParams: boolean,
): CompiledExpression | string =>
  compileAs(expression, { variables: policyVariables(hasParams) }, types.bool);
