// The ValidatingAdmissionPolicy plugin. Evaluates the CEL validations of each bound policy.
// Depending on the binding's validationActions, a failure denies the request, adds a warning or is
// audited. The first denial is returned.
import { Failure } from '../../cel/interpreter/error-value.js';
import { ApiError, forbidden } from '../../apimachinery/api-error.js';
import { shownName, type AdmissionPlugin, type AdmissionRequest } from '../chain.js';
import { holdConditions } from '../match-conditions.js';
import {
  boundPolicies,
  invocationsOf,
  isExempt,
  requestValues,
  shownObjects,
  whenBound,
  withParam,
  type Bound,
  type BoundPolicies,
  type PolicyGround,
} from './binding-dispatcher.js';
import { Evaluation, outOfBudget } from './evaluation.js';
import type { PolicyRule, ValidatingPolicy } from './policy.js';

export interface ValidatingParts extends BoundPolicies<ValidatingPolicy> {
  readonly ground: PolicyGround;
}

export const validatingPolicies = (parts: ValidatingParts): AdmissionPlugin => ({
  name: 'ValidatingAdmissionPolicy',
  validate: (request) => {
    if (isExempt(request.resource)) return undefined;
    return whenBound(parts, () => validate(parts, request));
  },
});

interface Violation extends Bound<ValidatingPolicy> {
  readonly message: string;
  readonly reason: string;
  /** The index of the validation that failed. */
  readonly index?: number;
  /**
   * If set, the request is denied regardless of validationActions. 'policy' means that the error is
   * not specific to a binding.
   */
  readonly always?: 'policy' | 'binding';
}

async function validate(parts: ValidatingParts, request: AdmissionRequest): Promise<void> {
  const violations: Violation[] = [];
  for (const bound of await boundPolicies(parts))
    violations.push(...(await violationsOf(parts, bound, request)));
  for (const { policy, binding, message, always } of violations)
    if (always === undefined && binding.actions.has('Warn'))
      request.warn(
        `Validation failed for ValidatingAdmissionPolicy '${policy.name}' with binding '${binding.name}': ${message}`,
      );
  noteFailures(violations, request);
  const denied = violations.find(
    ({ binding, always }) => always !== undefined || binding.actions.has('Deny'),
  );
  if (denied !== undefined) throw refusalOf(denied, request);
}

/** Adds an audit annotation for the failures whose binding has the Audit action. */
function noteFailures(violations: readonly Violation[], { annotate }: AdmissionRequest): void {
  if (annotate === undefined) return;
  const failures = violations
    .filter(({ binding, always }) => always === undefined && binding.actions.has('Audit'))
    .map(({ message, policy, binding, index = 0 }) => ({
      message,
      policy: policy.name,
      binding: binding.name,
      expressionIndex: index,
      validationActions: [...binding.actions],
    }));
  if (failures.length > 0)
    annotate('validation.policy.admission.k8s.io/validation_failure', JSON.stringify(failures));
}

const codes: Readonly<Record<string, number>> = {
  Unauthorized: 401,
  Forbidden: 403,
  RequestEntityTooLarge: 413,
};

function refusalOf(
  { policy, binding, message, reason, always }: Violation,
  request: AdmissionRequest,
): ApiError {
  const by = always === 'policy' ? '' : ` with binding '${binding.name}'`;
  const told = `ValidatingAdmissionPolicy '${policy.name}'${by} denied request: ${message}`;
  const { message: text, details } = forbidden(request.resource, shownName(request), told, [
    { message: told },
  ]);
  return new ApiError(codes[reason] ?? 422, reason, text, { ...(details && { details }) });
}

async function violationsOf(
  { ground }: ValidatingParts,
  bound: Bound<ValidatingPolicy>,
  request: AdmissionRequest,
): Promise<readonly Violation[]> {
  const { mustHold, conditions, variables } = bound.policy;
  const invocations = await invocationsOf(bound, request, ground);
  if ('why' in invocations) {
    const { why: message, of: always } = invocations;
    return mustHold ? [{ ...bound, message, reason: 'Invalid', always }] : [];
  }
  const [first] = invocations;
  if (first === undefined) return [];
  const objects = await shownObjects(request, first.resource);
  if (objects instanceof Failure) {
    const message = `failed to configure binding: failed to convert object version: ${objects.message}`;
    return mustHold ? [{ ...bound, message, reason: 'Invalid', always: 'binding' }] : [];
  }
  const values = await requestValues(ground, request, first.resource, objects);
  const found: Violation[] = [];
  for (const invocation of invocations) {
    const given = withParam(values, invocation);
    const holds = await holdConditions(conditions, given, request.signal);
    if (holds === true) {
      const evaluation = new Evaluation(variables, given, request.signal);
      const isWhole = await judgeAll(bound, evaluation, found, request);
      if (!isWhole) return found;
    } else if (typeof holds === 'string' && mustHold)
      found.push({ ...bound, message: holds, reason: 'Invalid' });
  }
  return found;
}

/**
 * Evaluates the validations and audit annotations. Returns false if the cost budget is exhausted.
 */
async function judgeAll(
  bound: Bound<ValidatingPolicy>,
  evaluation: Evaluation,
  found: Violation[],
  { annotate }: AdmissionRequest,
): Promise<boolean> {
  const { mustHold, rules, annotations, name: policy } = bound.policy;
  for (const [index, rule] of rules.entries()) {
    const verdict = await judge(rule, evaluation);
    if (verdict !== undefined && (mustHold || !verdict.isError))
      found.push({ ...bound, ...verdict, index });
    if (verdict?.message === outOfBudget.message) return false;
  }
  for (const { name, expression, program } of mustHold ? annotations : []) {
    const value = await evaluation.run(program);
    if (typeof value === 'string' && value.trim() !== '')
      annotate?.(`${policy}/${name}`, value.trim());
    if (!(value instanceof Failure)) continue;
    const message = failureOf(expression, value);
    found.push({ ...bound, message, reason: 'Invalid', always: 'binding' });
  }
  return true;
}

const failureOf = (expression: string, { message }: Failure): string =>
  `expression '${expression}' resulted in error: ${message}`;

interface Verdict {
  readonly message: string;
  readonly reason: string;
  readonly isError: boolean;
}

/** Returns undefined if the validation passes. */
async function judge(rule: PolicyRule, evaluation: Evaluation): Promise<Verdict | undefined> {
  const { expression, program, reason } = rule;
  const outcome = await evaluation.run(program);
  if (outcome === true) return undefined;
  if (outcome === outOfBudget)
    return { message: outOfBudget.message, reason: 'Invalid', isError: true };
  if (outcome instanceof Failure)
    return { message: failureOf(expression, outcome), reason: 'Invalid', isError: true };
  const usual = rule.message === '' ? `failed expression: ${expression.trim()}` : rule.message;
  return { message: (await messageOf(rule, evaluation)) ?? usual, reason, isError: false };
}

async function messageOf(
  { messageProgram }: PolicyRule,
  evaluation: Evaluation,
): Promise<string | undefined> {
  if (messageProgram === undefined) return undefined;
  const made = await evaluation.message(messageProgram);
  const text = typeof made === 'string' ? made.trim() : '';
  return text === '' || /[\n\r]/.test(text) ? undefined : text;
}
