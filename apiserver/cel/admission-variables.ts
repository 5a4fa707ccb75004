// Declares the CEL variables available to admission webhooks and policies: `object`, `oldObject`,
// `namespaceObject`, `request`, `authorizer` and `params`.
import type { SchemaNode } from '../apimachinery/schema-node.js';
import { compile, CompileError, type Compiled, type Declared } from './environment.js';
import { abstract, shownType, types, type Type } from './checker/types.js';
import { isSame } from './checker/type-params.js';
import { schemaType } from './schema/schema-type.js';

const text: SchemaNode = { type: 'string' };
const texts: SchemaNode = { type: 'array', items: text };
const record = (...names: readonly string[]): SchemaNode => ({
  type: 'object',
  properties: Object.fromEntries(names.map((name) => [name, text])),
});
/** Names an object type. Objects with the same type name can be compared. */
const named = (name: string, node: SchemaNode): SchemaNode => ({
  ...node,
  'x-type-name': `kubernetes.${name}`,
});
/** The only schema that maps to the CEL type `dyn`. */
const anything: SchemaNode = { 'x-kubernetes-int-or-string': true };
const kind = named('GroupVersionKind', record('group', 'version', 'kind'));
const resource = named('GroupVersionResource', record('group', 'version', 'resource'));

/** The AdmissionRequest of admission.k8s.io, without `object` and `oldObject`. */
const request: SchemaNode = {
  type: 'object',
  properties: {
    kind,
    resource,
    subResource: text,
    requestKind: kind,
    requestResource: resource,
    requestSubResource: text,
    name: text,
    namespace: text,
    operation: text,
    userInfo: named('UserInfo', {
      type: 'object',
      properties: {
        username: text,
        uid: text,
        groups: texts,
        extra: { type: 'object', additionalProperties: texts },
      },
    }),
    dryRun: { type: 'boolean' },
    options: anything,
  },
};

const labels: SchemaNode = { type: 'object', additionalProperties: text };
const time: SchemaNode = { type: 'string', format: 'date-time' };
const whole: SchemaNode = { type: 'integer' };

const conditions: SchemaNode = {
  type: 'array',
  items: named('NamespaceCondition', {
    type: 'object',
    properties: {
      ...record('type', 'status', 'reason', 'message').properties,
      lastTransitionTime: time,
    },
  }),
};

const namespaceObject: SchemaNode = {
  type: 'object',
  properties: {
    metadata: named('NamespaceMetadata', {
      type: 'object',
      properties: {
        ...record('name', 'generateName', 'namespace', 'uid', 'resourceVersion').properties,
        labels,
        annotations: labels,
        creationTimestamp: time,
        deletionTimestamp: time,
        deletionGracePeriodSeconds: whole,
        generation: whole,
        finalizers: texts,
      },
    }),
    spec: named('NamespaceSpec', { type: 'object', properties: { finalizers: texts } }),
    status: named('NamespaceStatus', { type: 'object', properties: { phase: text, conditions } }),
  },
};

const typeOfSchema = (node: SchemaNode, name: string): Type =>
  schemaType(node, false, name)?.type ?? types.dyn;

export const requestType = typeOfSchema(request, 'kubernetes.AdmissionRequest');
export const namespaceType = typeOfSchema(namespaceObject, 'kubernetes.Namespace');

const access = {
  authorizer: abstract('kubernetes.authorization.Authorizer'),
  'authorizer.requestResource': abstract('kubernetes.authorization.ResourceCheck'),
};

const admissionVariables: Declared['variables'] = {
  object: types.dyn,
  oldObject: types.dyn,
  namespaceObject: namespaceType,
  request: requestType,
  ...access,
};

/** Returns the variables of a policy. `params` is declared only if the policy has a `paramKind`. */
export const policyVariables = (hasParams: boolean): Declared['variables'] =>
  hasParams ? { ...admissionVariables, params: types.dyn } : admissionVariables;

/**
 * Compiles an expression and checks its result type.
 * @returns the compiled expression, or kube-apiserver's error message.
 */
export function compileAs(text: string, declared: Declared, wanted: Type): Compiled | string {
  try {
    const compiled = compile(text, declared);
    return isSame(compiled.type, wanted)
      ? compiled
      : `must evaluate to ${shownType(wanted)} but got ${shownType(compiled.type)}`;
  } catch (error) {
    if (error instanceof CompileError) return error.told;
    throw error;
  }
}

/** Compiles a `matchConditions` expression of a webhook or policy. */
export const compileCondition = (text: string, hasParams: boolean): Compiled | string =>
  compileAs(text, { variables: policyVariables(hasParams) }, types.bool);
