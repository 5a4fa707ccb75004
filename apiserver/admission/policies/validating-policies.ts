// The ValidatingAdmissionPolicy plugin. Evaluates the CEL validations of each bound policy.
// Depending on the binding's validationActions, a failure denies the request, adds a warning or is
// audited. The first denial is returned.
import type { CelResult } from '../../cel/checker/declarations.ts';
import { CelError } from '../../cel/interpreter/values.ts';
import { ApiError } from '../../apimachinery/api-error.ts';
import { goRawJson } from '../../apimachinery/json/go-json.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import { evaluateMatchConditions } from '../match-conditions.ts';
import { admissionForbidden } from '../plugin-helpers.ts';
import {
  listBoundPolicies,
  resolveInvocations,
  isExempt,
  buildPolicyVariables,
  toVersionedObjects,
  runIfBound,
  withParam,
  type BoundPolicy,
  type PolicySource,
  type PolicyDeps,
} from './binding-dispatcher.ts';
import { outOfBudget, type CelVariables } from '../cel-evaluation.ts';
import { PolicyEvaluation } from './evaluation.ts';
import type { PolicyRule, ValidatingPolicy } from './policy.ts';

export interface ValidatingPolicyDeps extends PolicySource<ValidatingPolicy> {
  readonly policyDeps: PolicyDeps;
}

export const validatingPolicies = (deps: ValidatingPolicyDeps): AdmissionPlugin => ({
  name: 'ValidatingAdmissionPolicy',
  evaluatesPolicies: true,
  validate: (request) => {
    if (isExempt(request.resource)) return undefined;
    return runIfBound(deps, () => validate(deps, request));
  },
});

interface Violation extends BoundPolicy<ValidatingPolicy> {
  readonly message: string;
  readonly reason: string;
  readonly index?: number;
  /**
   * If set, the request is denied regardless of validationActions. 'policy' means that the error is
   * not specific to a binding.
   */
  readonly forcedBy?: 'policy' | 'binding';
}

async function validate(deps: ValidatingPolicyDeps, request: AdmissionRequest): Promise<void> {
  const violations: Violation[] = [];
  for (const bound of await listBoundPolicies(deps))
    violations.push(...(await evaluateBinding(deps, bound, request)));
  for (const { policy, binding, message, forcedBy } of violations)
    if (forcedBy === undefined && binding.actions.has('Warn'))
      request.warn(
        `Validation failed for ValidatingAdmissionPolicy '${policy.name}' with binding '${binding.name}': ${message}`,
      );
  auditFailures(violations, request);
  const denied = violations.find(
    ({ binding, forcedBy }) => forcedBy !== undefined || binding.actions.has('Deny'),
  );
  if (denied !== undefined) throw toDenialError(denied, request);
}

/** Adds an audit annotation for the failures whose binding has the Audit action. */
function auditFailures(violations: readonly Violation[], { annotate }: AdmissionRequest): void {
  if (annotate === undefined) return;
  const failures = violations
    .filter(({ binding, forcedBy }) => forcedBy === undefined && binding.actions.has('Audit'))
    .map(({ message, policy, binding, index = 0 }) => ({
      message,
      policy: policy.name,
      binding: binding.name,
      expressionIndex: index,
      validationActions: [...binding.actions],
    }));
  if (failures.length > 0)
    annotate('validation.policy.admission.k8s.io/validation_failure', goRawJson(failures));
}

const codes: Readonly<Record<string, number>> = {
  Unauthorized: 401,
  Forbidden: 403,
  RequestEntityTooLarge: 413,
};

function toDenialError(
  { policy, binding, message, reason, forcedBy }: Violation,
  request: AdmissionRequest,
): ApiError {
  const bindingClause = forcedBy === 'policy' ? '' : ` with binding '${binding.name}'`;
  const denial = `ValidatingAdmissionPolicy '${policy.name}'${bindingClause} denied request: ${message}`;
  const { message: fullMessage, details } = admissionForbidden(request, denial, [
    { message: denial },
  ]);
  return new ApiError(codes[reason] ?? 422, reason, fullMessage, { ...(details && { details }) });
}

async function evaluateBinding(
  { policyDeps }: ValidatingPolicyDeps,
  bound: BoundPolicy<ValidatingPolicy>,
  request: AdmissionRequest,
): Promise<readonly Violation[]> {
  const { failsClosed, conditions } = bound.policy;
  const invocations = await resolveInvocations(bound, request, policyDeps);
  if ('misconfigured' in invocations) {
    const { detail: message, misconfigured: forcedBy } = invocations;
    return failsClosed ? [{ ...bound, message, reason: 'Invalid', forcedBy }] : [];
  }
  const [first] = invocations;
  if (first === undefined) return [];
  const objects = await toVersionedObjects(request, first.resource);
  if (objects instanceof CelError) {
    const message = `failed to configure binding: failed to convert object version: ${objects.message}`;
    return failsClosed ? [{ ...bound, message, reason: 'Invalid', forcedBy: 'binding' }] : [];
  }
  const values = await buildPolicyVariables(policyDeps, request, first.resource, objects);
  const violations: Violation[] = [];
  for (const invocation of invocations) {
    const inputs = withParam(values, invocation);
    const matches = await evaluateMatchConditions(conditions, inputs, request, first.resource);
    if (matches === true) violations.push(...(await evaluateValidations(bound, inputs, request)));
    else if (typeof matches === 'string' && failsClosed)
      violations.push({ ...bound, message: matches, reason: 'Invalid' });
  }
  return violations;
}

/** Evaluates the validations and then the audit annotations, each with a cost budget of its own. */
async function evaluateValidations(
  bound: BoundPolicy<ValidatingPolicy>,
  inputs: CelVariables,
  request: AdmissionRequest,
): Promise<readonly Violation[]> {
  const { failsClosed, rules, variables } = bound.policy;
  const evaluation = new PolicyEvaluation(variables, inputs, request.signal);
  const violations: Violation[] = [];
  for (const [index, rule] of rules.entries()) {
    const outcome = await evaluation.run(rule.program);
    if (outcome === true) continue;
    // As in kube-apiserver, this error replaces the failures of earlier validations.
    if (outcome === outOfBudget)
      return failsClosed ? [{ ...bound, message: outOfBudget.message, reason: 'Invalid' }] : [];
    if (failsClosed || !(outcome instanceof CelError))
      violations.push({ ...bound, ...(await describeFailure(rule, outcome, evaluation)), index });
  }
  return [...violations, ...(await evaluateAnnotations(bound, inputs, request))];
}

async function evaluateAnnotations(
  bound: BoundPolicy<ValidatingPolicy>,
  inputs: CelVariables,
  { annotate, signal }: AdmissionRequest,
): Promise<readonly Violation[]> {
  const { failsClosed, annotations, variables, name: policy } = bound.policy;
  const evaluation = new PolicyEvaluation(variables, inputs, signal);
  const violations: Violation[] = [];
  for (const { name, expression, program } of annotations) {
    const value = await evaluation.run(program);
    if (typeof value === 'string' && value.trim() !== '')
      annotate?.(`${policy}/${name}`, value.trim());
    if (!(value instanceof CelError) || !failsClosed) continue;
    const message = formatExpressionError(expression, value);
    violations.push({ ...bound, message, reason: 'Invalid', forcedBy: 'binding' });
  }
  return violations;
}

const formatExpressionError = (expression: string, { message }: CelError): string =>
  `expression '${expression}' resulted in error: ${message}`;

async function describeFailure(
  rule: PolicyRule,
  outcome: CelResult,
  evaluation: PolicyEvaluation,
): Promise<Pick<Violation, 'message' | 'reason'>> {
  const { expression, reason } = rule;
  if (outcome instanceof CelError)
    return { message: formatExpressionError(expression, outcome), reason: 'Invalid' };
  const message =
    (await evaluateMessage(rule, evaluation)) ??
    (rule.message || `failed expression: ${expression.trim()}`);
  return { message, reason };
}

/** kube-apiserver's MaxEvaluatedMessageExpressionSizeBytes. */
const maxMessageBytes = 5 * 1024;

async function evaluateMessage(
  { messageProgram }: PolicyRule,
  evaluation: PolicyEvaluation,
): Promise<string | undefined> {
  if (messageProgram === undefined) return undefined;
  const result = await evaluation.message(messageProgram);
  const fullMessage = typeof result === 'string' ? result.trim() : '';
  const isUsable =
    fullMessage !== '' &&
    !fullMessage.includes('\n') &&
    Buffer.byteLength(fullMessage) <= maxMessageBytes;
  return isUsable ? fullMessage : undefined;
}
