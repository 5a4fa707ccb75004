// Validates a custom resource against the CEL rules in its schema, with the order and messages of
// apiextensions-apiserver. Transition rules, which use `oldSelf`, run only where there is a
// correlated old value. With ratcheting, a violation in an unchanged value is only a warning. All
// rules on an object share one cost budget.
import type { Result } from '../../cel/checker/declarations.js';
import { evaluate, objectCostMax, type Compiled } from '../../cel/environment.js';
import { Failure } from '../../cel/interpreter/error-value.js';
import { costOfTurn } from '../../cel/interpreter/frame.js';
import { none, Optional } from '../../cel/interpreter/values.js';
import { valueOf } from '../../cel/schema/json-to-cel.js';
import {
  duplicate,
  duplicateWhole,
  forbiddenField,
  invalid,
  invalidWhole,
  required,
  violationsMax,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import type { Steps } from '../../apimachinery/incremental.js';
import { fillTurn } from '../../../runtime/scheduler/yield.js';
import { isUnchanged, itemsByKeys } from '../../schema/structural/list-map-keys.js';
import { compiledRules, hasRules, type CompiledRule } from './compiled-rules.js';

export interface RuleCheck {
  readonly schema: SchemaNode;
  /** Undefined on create. */
  readonly old: Json | undefined;
  readonly warn: (text: string) => void;
}

/**
 * Returns the rule violations. Yields to the event loop whenever the current time slice, which
 * other requests share, is used up.
 */
export function* ruleErrors(object: Json, { schema, old, warn }: RuleCheck): Steps<FieldError[]> {
  const walk: Walk = { errors: [], warn, left: objectCostMax };
  const isComparable = old !== undefined;
  yield* visit(
    {
      isComparable,
      isResource: true,
      isOld: undefined,
      path: '',
      value: object,
      old,
      node: schema,
    },
    walk,
  );
  return walk.errors;
}

interface Walk {
  readonly errors: FieldError[];
  readonly warn: (text: string) => void;
  /** The remaining cost budget. Evaluation stops once it is negative. */
  left: number;
}

/**
 * A value being validated. One is created per value, so properties go before any spread: adding
 * them after one costs V8 several microseconds.
 */
interface Place {
  readonly value: Json;
  readonly old: Json | undefined;
  readonly node: SchemaNode;
  readonly path: string;
  readonly isResource: boolean;
  /** True if `old` is the correlated previous value, and not merely at the same position. */
  readonly isComparable: boolean;
  /** Returns true if the nearest enclosing value with a correlated old value is unchanged. */
  readonly isOld: (() => boolean) | undefined;
}

/**
 * Time estimates, in cost units, for work that the CEL budget does not cover: visiting a value,
 * starting a rule, and compiling one character.
 */
const costOfPlace = 20;
const costOfRule = 100;
const costOfCompiling = 100;

/** Accounts for work done, and returns true if the caller should yield to the event loop. */
const isTurnOver = (cost: number): boolean => fillTurn(cost / costOfTurn);

function* visit(place: Place, walk: Walk): Steps<void> {
  const { value, old, node } = place;
  if (value === null || walk.left < 0 || walk.errors.length >= violationsMax) return;
  if (!hasRules(node)) return;
  if (isTurnOver(costOfPlace)) yield;
  const isOld = place.isComparable && old !== undefined ? sameness(value, old, node) : place.isOld;
  const here = { ...place, isOld };
  if (node['x-kubernetes-validations'] !== undefined) yield* evaluateRules(here, walk);
  if (Array.isArray(value)) yield* visitItems(value, here, walk);
  else if (isJsonObject(value)) yield* visitMembers(value, here, walk);
}

/** Returns a memoized comparison, because one large value may contain a thousand violations. */
function sameness(value: Json, old: Json, node: SchemaNode): () => boolean {
  let isSame: boolean | undefined;
  return () => (isSame ??= isUnchanged(value, old, node));
}

function* visitItems(items: readonly Json[], place: Place, walk: Walk): Steps<void> {
  const { node, old, path, isOld } = place;
  if (node.items === undefined || !hasRules(node.items)) return;
  const find = Array.isArray(old) ? itemsByKeys(old, node) : undefined;
  for (const [index, value] of items.entries()) {
    const before = find?.(value);
    const at = { value, old: before, node: node.items, path: `${path}[${index}]` };
    const isComparable = before !== undefined;
    yield* visit({ isComparable, isResource: embeds(node.items), isOld, ...at }, walk);
    if (walk.left < 0) return;
  }
}

const embeds = (node: SchemaNode): boolean => node['x-kubernetes-embedded-resource'] === true;

function* visitMembers(object: JsonObject, place: Place, walk: Walk): Steps<void> {
  const { node, old, path, isOld } = place;
  const before = isJsonObject(old) && node['x-kubernetes-map-type'] !== 'atomic' ? old : undefined;
  const { properties = {}, additionalProperties } = node;
  for (const key of Object.keys(object)) {
    const value = object[key];
    const isDeclared = Object.hasOwn(properties, key);
    const child = isDeclared ? properties[key] : additionalProperties;
    if (value === undefined || typeof child !== 'object') continue;
    const oldValue = before && Object.hasOwn(before, key) ? before[key] : undefined;
    const name = isDeclared ? (path === '' ? key : `${path}.${key}`) : `${path}[${key}]`;
    const at = { value, old: oldValue, node: child, path: name };
    const isComparable = oldValue !== undefined;
    yield* visit({ isComparable, isResource: embeds(child), isOld, ...at }, walk);
    if (walk.left < 0) return;
  }
}

function* evaluateRules(place: Place, walk: Walk): Steps<void> {
  const { value, old, node, path } = place;
  const { type, rules } = compiledRules(node, place.isResource);
  const self = valueOf(value, type);
  const before = place.isComparable && old !== undefined ? valueOf(old, type) : undefined;
  for (const rule of rules) {
    if (isTurnOver(costOfRule + (rule.isCompiled ? 0 : rule.rule.length * costOfCompiling))) yield;
    if (rule.usesOldSelf && before === undefined && !rule.optionalOldSelf) continue;
    const oldSelf = rule.optionalOldSelf
      ? before === undefined
        ? none
        : optional(before)
      : (before ?? null);
    const problem = yield* evaluateRule(rule, { self, oldSelf }, place, walk);
    if (problem !== undefined)
      walk.errors.push(invalid(path === '' ? '<nil>' : path, node.type ?? '', problem));
    if (walk.left < 0) return;
  }
}

/**
 * Evaluates one rule and records any violation. Returns an error message if the rule could not be
 * evaluated.
 */
function* evaluateRule(
  rule: CompiledRule,
  values: Values,
  place: Place,
  walk: Walk,
): Steps<string | undefined> {
  if (typeof rule.program === 'string') return `rule compile error: ${rule.program}`;
  const outcome = yield* spend(walk, rule.program, values);
  if (outcome === undefined) {
    walk.left = -1;
    return `'operation cancelled: actual cost limit exceeded': no further validation rules will be run due to call cost exceeds limit for rule: ${nameOf(rule)}`;
  }
  if (walk.left < 0)
    return 'validation failed due to running out of cost budget, no further validation rules will be run';
  if (outcome instanceof Failure) return failureOf(outcome, rule);
  if (outcome === true) return undefined;
  const detail = yield* messageOf(rule, values, walk);
  if (typeof detail !== 'string') return detail.problem;
  tellViolation(place, rule, detail, walk);
  return undefined;
}

const noOldSelf = new Failure('no such attribute(s): oldSelf');

/**
 * kube-apiserver passes messageExpression the plain old value even with optionalOldSelf, so calling
 * `oldSelf.value()` there fails.
 */
function valuesOfMessage({ self, oldSelf }: Values): Values {
  if (!(oldSelf instanceof Optional)) return { self, oldSelf };
  return { self, oldSelf: oldSelf.value === undefined ? noOldSelf : oldSelf.value };
}

const optional = (value: ReturnType<typeof valueOf>): Optional | Failure =>
  value instanceof Failure ? value : new Optional(value);

interface Values {
  readonly self: Result;
  readonly oldSelf: Result;
}

/** Evaluates a program and charges its cost. Returns undefined if it exceeds the per-call limit. */
function* spend(
  walk: Walk,
  program: Compiled,
  { self, oldSelf }: Values,
): Steps<Result | undefined> {
  const outcome = yield* evaluate(program.begin({ self, oldSelf }));
  if (outcome === 'over budget') return undefined;
  walk.left -= outcome.cost;
  if (isTurnOver(outcome.cost)) yield;
  return outcome.result;
}

const nameOf = ({ rule, message }: CompiledRule): string =>
  (message === '' ? rule : message).trim();

const failureOf = ({ message }: Failure, rule: CompiledRule): string =>
  message.startsWith('no such overload')
    ? `'${message}': call arguments did not match a supported operator, function or macro signature for rule: ${nameOf(rule)}`
    : `${message} evaluating rule: ${nameOf(rule)}`;

const messageOutOfBudget =
  'messageExpression evaluation failed due to running out of cost budget, no further validation rules will be run';
const messageBytesMax = 5 * 1024;

/** Returns a violation's message, or a `problem` if messageExpression exceeded a cost limit. */
function* messageOf(
  rule: CompiledRule,
  values: Values,
  walk: Walk,
): Steps<string | { readonly problem: string }> {
  const program = rule.messageProgram;
  if (program !== undefined && typeof program !== 'string') {
    const made = yield* spend(walk, program, valuesOfMessage(values));
    if (made === undefined) {
      walk.left = -1;
      const name = JSON.stringify(rule.messageExpression);
      return {
        problem: `no further validation rules will be run due to call cost exceeds limit for messageExpression: ${name}`,
      };
    }
    if (walk.left < 0) return { problem: messageOutOfBudget };
    const text = typeof made === 'string' ? made.trim() : '';
    if (text !== '' && text.length <= messageBytesMax && !/[\n\r]/.test(text)) return text;
  }
  return rule.message === '' ? `failed rule: ${nameOf(rule)}` : nameOf(rule);
}

/**
 * These fields are never ratcheted. The old and new objects are compared in the same version, so a
 * change to them cannot be detected.
 */
const alwaysNew: ReadonlySet<string> = new Set(['apiVersion', 'kind']);

function tellViolation(place: Place, rule: CompiledRule, detail: string, walk: Walk): void {
  const { path, node, value } = place;
  const below =
    rule.path === '' ? '' : path === '' || rule.path.startsWith('[') ? rule.path : `.${rule.path}`;
  const field = path + below === '' ? '<nil>' : path + below;
  const error = errorOf(field, isWhole(node) ? undefined : value, detail, rule.reason);
  if (!rule.usesOldSelf && !alwaysNew.has(path) && place.isOld?.() === true)
    walk.warn(`${error.field}: ${error.message}`);
  else walk.errors.push(error);
}

const isWhole = ({ type }: SchemaNode): boolean => type === 'object' || type === 'array';

/** Builds the field error for a rule's `reason`. `value` is undefined for an object or list. */
function errorOf(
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
      return value === undefined ? duplicateWhole(field) : duplicate(field, value);
    default:
      return value === undefined ? invalidWhole(field, detail) : invalid(field, value, detail);
  }
}
