// Validates a custom resource against the CEL rules in its schema, with the order and messages of
// apiextensions-apiserver. Transition rules, which use `oldSelf`, run only where there is a
// correlated old value. With ratcheting, a violation in an unchanged value is only a warning. All
// rules on an object share one cost budget.
import type { CelResult } from '../../cel/checker/declarations.ts';
import { evaluate, perObjectCostLimit, type CompiledExpression } from '../../cel/environment.ts';
import { CelError, optionalNone, Optional } from '../../cel/interpreter/values.ts';
import { costPerTimeSlice } from '../../cel/interpreter/frame.ts';
import { jsonToCel, type ConversionOptions } from '../../cel/schema/json-to-cel.ts';
import {
  duplicate,
  duplicateWithoutValue,
  forbiddenField,
  invalid,
  invalidWithoutValue,
  required,
  maxFieldErrors,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import { type SchemaNode, isEmbeddedResource } from '../../apimachinery/schema-node.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import { chargeIteration } from '../../../runtime/scheduler/yield.ts';
import { isUnchanged, itemsByKeys } from '../../schema/structural/list-map-keys.ts';
import type { Release } from '../../releases/release.ts';
import { getCompiledRules, hasRules, type CompiledRule } from './compiled-rules.ts';

export interface RuleValidationOptions {
  readonly schema: SchemaNode;
  /** Undefined on create. */
  readonly old: Json | undefined;
  readonly warn: (text: string) => void;
  /** If omitted, the default release. */
  readonly release?: Release;
}

/**
 * Returns the rule violations. Yields to the event loop whenever the current time slice, which
 * other requests share, is used up.
 */
export function* validateCelRules(
  object: Json,
  { schema, old, warn, release }: RuleValidationOptions,
): Incremental<FieldError[]> {
  const conversion = { hasExactSetEquality: release?.hasRule(37) === true };
  const state: ValidationState = {
    errors: [],
    warn,
    conversion,
    remainingBudget: perObjectCostLimit,
  };
  const isCorrelated = old !== undefined;
  const root = { value: object, old, node: schema, path: '' };
  yield* visit({ isCorrelated, isResource: true, isUnchangedValue: undefined, ...root }, state);
  return state.errors;
}

/**
 * Returns the rule violations of a schema's default. As in kube-apiserver, it must be valid both in
 * an update that keeps it and in a create.
 */
export function* validateDefault(
  value: Json,
  position: Pick<VisitedValue, 'node' | 'path' | 'isResource'>,
): Incremental<FieldError[]> {
  const errors: FieldError[] = [];
  const state = { errors, warn: undefined, remainingBudget: perObjectCostLimit };
  for (const old of [value, undefined]) {
    const isCorrelated = old !== undefined;
    yield* visit({ value, old, isCorrelated, isUnchangedValue: undefined, ...position }, state);
    if (errors.length > 0) break;
  }
  return errors;
}

interface ValidationState {
  readonly errors: FieldError[];
  /** Gets the violations in unchanged values. Without it, they are errors too. */
  readonly warn: ((text: string) => void) | undefined;
  readonly conversion?: ConversionOptions;
  /** The remaining cost budget. Evaluation stops once it is negative. */
  remainingBudget: number;
}

/**
 * A value being validated. One is created per value, so properties go before any spread: adding
 * them after one costs V8 several microseconds.
 */
interface VisitedValue {
  readonly value: Json;
  readonly old: Json | undefined;
  readonly node: SchemaNode;
  readonly path: string;
  readonly isResource: boolean;
  /** True if `old` is the correlated previous value, and not merely at the same position. */
  readonly isCorrelated: boolean;
  /** Returns true if the nearest enclosing value with a correlated old value is unchanged. */
  readonly isUnchangedValue: (() => boolean) | undefined;
}

/**
 * Time estimates, in cost units, for work that the CEL budget does not cover: visiting a value,
 * starting a rule, and compiling one character.
 */
const visitCost = 20;
const ruleStartCost = 100;
const compileCostPerChar = 100;

/** Accounts for work done, and returns true if the caller should yield to the event loop. */
const shouldYield = (cost: number): boolean => chargeIteration(cost / costPerTimeSlice);

function* visit(visited: VisitedValue, state: ValidationState): Incremental<void> {
  const { value, old, node } = visited;
  if (value === null || state.remainingBudget < 0 || state.errors.length >= maxFieldErrors) return;
  if (!hasRules(node)) return;
  if (shouldYield(visitCost)) yield;
  const isUnchangedValue =
    visited.isCorrelated && old !== undefined
      ? memoizeUnchanged(value, old, node)
      : visited.isUnchangedValue;
  const current = { ...visited, isUnchangedValue };
  if (node['x-kubernetes-validations'] !== undefined) yield* evaluateRules(current, state);
  if (Array.isArray(value)) yield* visitItems(value, current, state);
  else if (isJsonObject(value)) yield* visitProperties(value, current, state);
}

/** Returns a memoized comparison, because one large value may contain a thousand violations. */
function memoizeUnchanged(value: Json, old: Json, node: SchemaNode): () => boolean {
  let isSame: boolean | undefined;
  return () => (isSame ??= isUnchanged(value, old, node));
}

function* visitItems(
  items: readonly Json[],
  visited: VisitedValue,
  state: ValidationState,
): Incremental<void> {
  const { node, old, path, isUnchangedValue } = visited;
  if (node.items === undefined || !hasRules(node.items)) return;
  const findOldItem = Array.isArray(old) ? itemsByKeys(old, node) : undefined;
  for (const [index, value] of items.entries()) {
    const correlated = findOldItem?.(value);
    const position = { value, old: correlated, node: node.items, path: `${path}[${index}]` };
    const isCorrelated = correlated !== undefined;
    yield* visit(
      { isCorrelated, isResource: isEmbeddedResource(node.items), isUnchangedValue, ...position },
      state,
    );
    if (state.remainingBudget < 0) return;
  }
}

function* visitProperties(
  object: JsonObject,
  visited: VisitedValue,
  state: ValidationState,
): Incremental<void> {
  const { node, old, path, isUnchangedValue } = visited;
  // The fields of an atomic map have old values too, as in upstream's MapIsCorrelatable.
  const correlated = isJsonObject(old) ? old : undefined;
  const { properties = {}, additionalProperties } = node;
  for (const key of Object.keys(object)) {
    const value = object[key];
    const isDeclared = Object.hasOwn(properties, key);
    const child = isDeclared ? properties[key] : additionalProperties;
    if (value === undefined || typeof child !== 'object') continue;
    const oldValue = correlated && Object.hasOwn(correlated, key) ? correlated[key] : undefined;
    const childPath = isDeclared ? (path === '' ? key : `${path}.${key}`) : `${path}[${key}]`;
    const position = { value, old: oldValue, node: child, path: childPath };
    const isCorrelated = oldValue !== undefined;
    yield* visit(
      { isCorrelated, isResource: isEmbeddedResource(child), isUnchangedValue, ...position },
      state,
    );
    if (state.remainingBudget < 0) return;
  }
}

function* evaluateRules(visited: VisitedValue, state: ValidationState): Incremental<void> {
  const { value, old, node, path } = visited;
  const { type, rules } = getCompiledRules(node, visited.isResource);
  const self = jsonToCel(value, type, state.conversion);
  const correlated =
    visited.isCorrelated && old !== undefined ? jsonToCel(old, type, state.conversion) : undefined;
  for (const rule of rules) {
    if (shouldYield(ruleStartCost + (rule.isCompiled ? 0 : rule.rule.length * compileCostPerChar)))
      yield;
    if (rule.usesOldSelf && correlated === undefined && !rule.optionalOldSelf) continue;
    let oldSelf: CelResult = correlated ?? null;
    if (rule.optionalOldSelf)
      oldSelf = correlated === undefined ? optionalNone : toOptional(correlated);
    const problem = yield* evaluateRule(rule, { self, oldSelf }, visited, state);
    if (problem !== undefined)
      state.errors.push(
        invalid(path === '' ? '<nil>' : path, node.type ?? '', problem, {
          celRule: { source: rule.rule, field: path },
        }),
      );
    if (state.remainingBudget < 0) return;
  }
}

/**
 * Evaluates one rule and records any violation. Returns an error message if the rule could not be
 * evaluated.
 */
function* evaluateRule(
  rule: CompiledRule,
  variables: RuleVariables,
  visited: VisitedValue,
  state: ValidationState,
): Incremental<string | undefined> {
  if (typeof rule.program === 'string') return `rule compile error: ${rule.program}`;
  const outcome = yield* evaluateAndCharge(state, rule.program, variables);
  if (outcome === undefined) {
    state.remainingBudget = -1;
    return `'operation cancelled: actual cost limit exceeded': no further validation rules will be run due to call cost exceeds limit for rule: ${describeRule(rule)}`;
  }
  if (state.remainingBudget < 0)
    return 'validation failed due to running out of cost budget, no further validation rules will be run';
  if (outcome instanceof CelError) return evaluationErrorMessage(outcome, rule);
  if (outcome === true) return undefined;
  const detail = yield* violationMessage(rule, variables, state);
  if (typeof detail !== 'string') return detail.problem;
  reportViolation(visited, rule, detail, state);
  return undefined;
}

const noOldSelf = new CelError('no such attribute(s): oldSelf');

/**
 * kube-apiserver passes messageExpression the plain old value even with optionalOldSelf, so calling
 * `oldSelf.value()` there fails.
 */
function messageVariables({ self, oldSelf }: RuleVariables): RuleVariables {
  if (!(oldSelf instanceof Optional)) return { self, oldSelf };
  return { self, oldSelf: oldSelf.value === undefined ? noOldSelf : oldSelf.value };
}

const toOptional = (value: ReturnType<typeof jsonToCel>): Optional | CelError =>
  value instanceof CelError ? value : new Optional(value);

interface RuleVariables {
  readonly self: CelResult;
  readonly oldSelf: CelResult;
}

/** Evaluates a program and charges its cost. Returns undefined if it exceeds the per-call limit. */
function* evaluateAndCharge(
  state: ValidationState,
  program: CompiledExpression,
  { self, oldSelf }: RuleVariables,
): Incremental<CelResult | undefined> {
  const outcome = yield* evaluate(program.startEvaluation({ self, oldSelf }));
  if (outcome === 'over budget') return undefined;
  state.remainingBudget -= outcome.cost;
  if (shouldYield(outcome.cost)) yield;
  return outcome.result;
}

const describeRule = ({ rule, message }: CompiledRule): string =>
  (message === '' ? rule : message).trim();

const evaluationErrorMessage = ({ message }: CelError, rule: CompiledRule): string =>
  message.startsWith('no such overload')
    ? `'${message}': call arguments did not match a supported operator, function or macro signature for rule: ${describeRule(rule)}`
    : `${message} evaluating rule: ${describeRule(rule)}`;

const messageOutOfBudget =
  'messageExpression evaluation failed due to running out of cost budget, no further validation rules will be run';
const maxMessageBytes = 5 * 1024;

/** Returns a violation's message, or a `problem` if messageExpression exceeded a cost limit. */
function* violationMessage(
  rule: CompiledRule,
  variables: RuleVariables,
  state: ValidationState,
): Incremental<string | { readonly problem: string }> {
  const program = rule.messageProgram;
  if (program !== undefined && typeof program !== 'string') {
    const result = yield* evaluateAndCharge(state, program, messageVariables(variables));
    if (result === undefined) {
      state.remainingBudget = -1;
      const expression = JSON.stringify(rule.messageExpression);
      return {
        problem: `no further validation rules will be run due to call cost exceeds limit for messageExpression: ${expression}`,
      };
    }
    if (state.remainingBudget < 0) return { problem: messageOutOfBudget };
    const text = typeof result === 'string' ? result.trim() : '';
    if (text !== '' && text.length <= maxMessageBytes && !/[\n\r]/.test(text)) return text;
  }
  return rule.message === '' ? `failed rule: ${describeRule(rule)}` : describeRule(rule);
}

/**
 * These fields are never ratcheted. The old and new objects are compared in the same version, so a
 * change to them cannot be detected.
 */
const neverRatcheted: ReadonlySet<string> = new Set(['apiVersion', 'kind']);

function reportViolation(
  visited: VisitedValue,
  rule: CompiledRule,
  detail: string,
  state: ValidationState,
): void {
  const { path, node, value } = visited;
  const suffix =
    rule.path === '' ? '' : path === '' || rule.path.startsWith('[') ? rule.path : `.${rule.path}`;
  const field = path + suffix === '' ? '<nil>' : path + suffix;
  const error = buildFieldError(field, isContainer(node) ? undefined : value, detail, rule.reason);
  if (
    state.warn &&
    !rule.usesOldSelf &&
    !neverRatcheted.has(path) &&
    visited.isUnchangedValue?.() === true
  )
    state.warn(`${error.field}: ${error.message}`);
  else state.errors.push({ ...error, celRule: { source: rule.rule, field: path } });
}

const isContainer = ({ type }: SchemaNode): boolean => type === 'object' || type === 'array';

/** Builds the field error for a rule's `reason`. `value` is undefined for an object or list. */
function buildFieldError(
  field: string,
  value: Json | undefined,
  detail: string,
  reason: string | undefined,
): FieldError {
  switch (reason) {
    case 'FieldValueForbidden':
      return forbiddenField(field, detail);
    case 'FieldValueRequired':
      return required(field, detail);
    case 'FieldValueDuplicate':
      return value === undefined ? duplicateWithoutValue(field) : duplicate(field, value);
    default:
      return value === undefined
        ? invalidWithoutValue(field, detail)
        : invalid(field, value, detail);
  }
}
