// Parses and compiles admission policies and their bindings. Each entry in a policy's `variables`
// is a separate expression, which is evaluated lazily.
import { types } from '../../cel/checker/types.ts';
import { resolveMutationType } from '../../cel/mutation-types.ts';
import { CompileBudget } from '../../cel/compile-budget.ts';
import {
  compileAuditAnnotation,
  compileMutation,
  compilePolicyVariables,
  type PolicyExpressions,
  type PolicyVariable,
  type CompileResult,
} from '../../cel/policy-expressions.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import {
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import { compileMatchConditions, type MatchCondition } from '../match-conditions.ts';
import { parseMatchCriteria, type MatchCriteria } from '../matching.ts';

export interface PolicyRule {
  readonly expression: string;
  readonly program: CompileResult;
  readonly message: string;
  readonly messageProgram: CompileResult | undefined;
  readonly reason: string;
}

export interface PolicyMutation {
  readonly expression: string;
  readonly program: CompileResult;
  /** True for a JSON Patch, false for an ApplyConfiguration. */
  readonly isPatch: boolean;
}

export interface Policy {
  readonly name: string;
  readonly matching: MatchCriteria;
  readonly conditions: readonly MatchCondition[];
  readonly variables: readonly PolicyVariable[];
  readonly paramKind: { readonly apiVersion: string; readonly kind: string } | undefined;
  /** True for `failurePolicy: Fail`. If false, evaluation errors are ignored. */
  readonly failsClosed: boolean;
}

export interface ValidatingPolicy extends Policy {
  readonly rules: readonly PolicyRule[];
  /** The auditAnnotations, named by their key. An evaluation error in one denies the request. */
  readonly annotations: readonly PolicyVariable[];
}

export interface MutatingPolicy extends Policy {
  readonly mutations: readonly PolicyMutation[];
  readonly isReinvoked: boolean;
}

export interface PolicyBinding {
  readonly name: string;
  readonly policyName: string;
  /** Undefined if the binding applies wherever the policy matches. */
  readonly matching: MatchCriteria | undefined;
  readonly params: JsonObject | undefined;
  readonly actions: ReadonlySet<string>;
}

function* readCommon(
  object: KubeObject,
  spec: JsonObject | undefined,
  { variables }: PolicyExpressions,
): Incremental<Policy> {
  const paramKind = getObject(spec, 'paramKind');
  return {
    name: object.metadata.name ?? '',
    matching: parseMatchCriteria(getObject(spec, 'matchConstraints') ?? {}, 'resourceRules'),
    conditions: yield* compileMatchConditions(spec ?? {}),
    variables,
    paramKind: paramKind && {
      apiVersion: getString(paramKind, 'apiVersion'),
      kind: getString(paramKind, 'kind'),
    },
    failsClosed: getString(spec, 'failurePolicy') !== 'Ignore',
  };
}

export function* readValidatingPolicy(object: KubeObject): Incremental<ValidatingPolicy> {
  const spec = getObject(object, 'spec');
  const expressions = yield* compilePolicyVariables(
    getObjects(spec, 'variables'),
    getObject(spec, 'paramKind') !== undefined,
  );
  const rules: PolicyRule[] = [];
  const budget = new CompileBudget();
  for (const rule of getObjects(spec, 'validations')) {
    const expression = getString(rule, 'expression');
    const message = getString(rule, 'messageExpression').trim();
    rules.push({
      expression,
      program: expressions.compile(expression, types.bool),
      message: getString(rule, 'message').trim(),
      messageProgram: message === '' ? undefined : expressions.compile(message, types.string),
      reason: getString(rule, 'reason') || 'Invalid',
    });
    if (budget.shouldYield(expression + message)) yield;
  }
  const annotations: PolicyVariable[] = [];
  for (const annotation of getObjects(spec, 'auditAnnotations')) {
    const expression = getString(annotation, 'valueExpression');
    const name = getString(annotation, 'key');
    const program = compileAuditAnnotation(expression, expressions);
    annotations.push({ name, expression, program });
    if (budget.shouldYield(expression)) yield;
  }
  return { ...(yield* readCommon(object, spec, expressions)), rules, annotations };
}

export function* readMutatingPolicy(object: KubeObject): Incremental<MutatingPolicy> {
  const spec = getObject(object, 'spec');
  const expressions = yield* compilePolicyVariables(
    getObjects(spec, 'variables'),
    getObject(spec, 'paramKind') !== undefined,
    { resolveTypeName: resolveMutationType },
  );
  const mutations: PolicyMutation[] = [];
  const budget = new CompileBudget();
  for (const mutation of getObjects(spec, 'mutations')) {
    const isPatch = getString(mutation, 'patchType') === 'JSONPatch';
    const source = getObject(mutation, isPatch ? 'jsonPatch' : 'applyConfiguration');
    const expression = getString(source, 'expression');
    const program = compileMutation(expression, isPatch, expressions);
    mutations.push({ expression, isPatch, program });
    if (budget.shouldYield(expression)) yield;
  }
  const isReinvoked = getString(spec, 'reinvocationPolicy') === 'IfNeeded';
  return { ...(yield* readCommon(object, spec, expressions)), mutations, isReinvoked };
}

export function* readBinding({ metadata, ...object }: KubeObject): Incremental<PolicyBinding> {
  const spec = getObject(object, 'spec');
  const matching = getObject(spec, 'matchResources');
  const hasRules = getObjects(matching, 'resourceRules').length > 0;
  const criteria = matching && parseMatchCriteria(matching, 'resourceRules');
  return {
    name: metadata.name ?? '',
    policyName: getString(spec, 'policyName'),
    // A binding without resourceRules matches all resources, subject to its selectors.
    matching: criteria && { ...criteria, rules: hasRules ? criteria.rules : matchAllRules },
    params: getObject(spec, 'paramRef'),
    actions: new Set(getStrings(spec, 'validationActions')),
  };
}

const wildcard: ReadonlySet<string> = new Set(['*']);
const matchAllRules: MatchCriteria['rules'] = [
  {
    operations: wildcard,
    groups: wildcard,
    versions: wildcard,
    resources: new Set(['*/*']),
    names: new Set(),
    scope: '*',
  },
];
