// Parses and compiles admission policies and their bindings. Each entry in a policy's `variables`
// is a separate expression, which is evaluated lazily.
import { types } from '../../cel/checker/types.js';
import { mutationTypes } from '../../cel/mutation-types.js';
import { Pace } from '../../cel/compile-budget.js';
import {
  annotationProgram,
  mutationProgram,
  policyExpressions,
  type PolicyExpressions,
  type PolicyVariable,
  type Program,
} from '../../cel/policy-expressions.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import type { Steps } from '../../apimachinery/incremental.js';
import { child, children, text, texts } from '../../kinds/validation/field-accessors.js';
import { readConditions, type Condition } from '../match-conditions.js';
import { readMatching, type Matching } from '../matching.js';

export interface PolicyRule {
  readonly expression: string;
  readonly program: Program;
  readonly message: string;
  readonly messageProgram: Program | undefined;
  readonly reason: string;
}

export interface PolicyMutation {
  readonly expression: string;
  readonly program: Program;
  /** True for a JSON Patch, false for an ApplyConfiguration. */
  readonly isPatch: boolean;
}

export interface Policy {
  readonly name: string;
  readonly matching: Matching;
  readonly conditions: readonly Condition[];
  readonly variables: readonly PolicyVariable[];
  readonly paramKind: { readonly apiVersion: string; readonly kind: string } | undefined;
  /** True for `failurePolicy: Fail`. If false, evaluation errors are ignored. */
  readonly mustHold: boolean;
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
  readonly matching: Matching | undefined;
  readonly params: JsonObject | undefined;
  readonly actions: ReadonlySet<string>;
}

function* readCommon(
  object: KubeObject,
  spec: JsonObject | undefined,
  { variables }: PolicyExpressions,
): Steps<Policy> {
  const paramKind = child(spec, 'paramKind');
  return {
    name: object.metadata.name ?? '',
    matching: readMatching(child(spec, 'matchConstraints') ?? {}, 'resourceRules'),
    conditions: yield* readConditions(spec ?? {}),
    variables,
    paramKind: paramKind && {
      apiVersion: text(paramKind, 'apiVersion'),
      kind: text(paramKind, 'kind'),
    },
    mustHold: text(spec, 'failurePolicy') !== 'Ignore',
  };
}

export function* readValidatingPolicy(object: KubeObject): Steps<ValidatingPolicy> {
  const spec = child(object, 'spec');
  const expressions = yield* policyExpressions(
    children(spec, 'variables'),
    child(spec, 'paramKind') !== undefined,
  );
  const rules: PolicyRule[] = [];
  const pace = new Pace();
  for (const rule of children(spec, 'validations')) {
    const expression = text(rule, 'expression');
    const message = text(rule, 'messageExpression').trim();
    rules.push({
      expression,
      program: expressions.compile(expression, types.bool),
      message: text(rule, 'message').trim(),
      messageProgram: message === '' ? undefined : expressions.compile(message, types.string),
      reason: text(rule, 'reason') || 'Invalid',
    });
    if (pace.isOver(expression + message)) yield;
  }
  const annotations: PolicyVariable[] = [];
  for (const annotation of children(spec, 'auditAnnotations')) {
    const expression = text(annotation, 'valueExpression');
    const name = text(annotation, 'key');
    annotations.push({ name, expression, program: annotationProgram(expression, expressions) });
    if (pace.isOver(expression)) yield;
  }
  return { ...(yield* readCommon(object, spec, expressions)), rules, annotations };
}

export function* readMutatingPolicy(object: KubeObject): Steps<MutatingPolicy> {
  const spec = child(object, 'spec');
  const expressions = yield* policyExpressions(
    children(spec, 'variables'),
    child(spec, 'paramKind') !== undefined,
    { typeNamed: mutationTypes },
  );
  const mutations: PolicyMutation[] = [];
  const pace = new Pace();
  for (const mutation of children(spec, 'mutations')) {
    const isPatch = text(mutation, 'patchType') === 'JSONPatch';
    const written = child(mutation, isPatch ? 'jsonPatch' : 'applyConfiguration');
    const expression = text(written, 'expression');
    const program = mutationProgram(expression, isPatch, expressions);
    mutations.push({ expression, isPatch, program });
    if (pace.isOver(expression)) yield;
  }
  const isReinvoked = text(spec, 'reinvocationPolicy') === 'IfNeeded';
  return { ...(yield* readCommon(object, spec, expressions)), mutations, isReinvoked };
}

export function* readBinding({ metadata, ...object }: KubeObject): Steps<PolicyBinding> {
  const spec = child(object, 'spec');
  const matching = child(spec, 'matchResources');
  const hasRules = children(matching, 'resourceRules').length > 0;
  const read = matching && readMatching(matching, 'resourceRules');
  return {
    name: metadata.name ?? '',
    policyName: text(spec, 'policyName'),
    // A binding without resourceRules matches all resources, subject to its selectors.
    matching: read && { ...read, rules: hasRules ? read.rules : everything },
    params: child(spec, 'paramRef'),
    actions: new Set(texts(spec, 'validationActions')),
  };
}

const all: ReadonlySet<string> = new Set(['*']);
const everything: Matching['rules'] = [
  {
    operations: all,
    groups: all,
    versions: all,
    resources: new Set(['*/*']),
    names: new Set(),
    scope: '*',
  },
];
