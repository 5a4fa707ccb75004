// A custom resource against the CEL rules of its schema, in the order and words of apiextensions. Rules that look at `oldSelf` run where
// there is an old value to compare with; what breaks a rule and has not changed is a warning only. All rules of an object share a budget.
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
  /** Undefined: the object is new. */
  readonly old: Json | undefined;
  readonly warn: (text: string) => void;
}

/** Yields whenever the rules, those of other objects among them, have taken about as long as a turn may. */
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
  /** Below zero: nothing is evaluated any more. */
  left: number;
}

/** Made for each value that is met: members that are added behind a spread cost V8 some microseconds. */
interface Place {
  readonly value: Json;
  readonly old: Json | undefined;
  readonly node: SchemaNode;
  readonly path: string;
  readonly isResource: boolean;
  /** The old value is the same one's, not only what happened to stand there. */
  readonly isComparable: boolean;
  /** Whether the innermost value around it that has an old one is as it was. */
  readonly isOld: (() => boolean) | undefined;
}

/** What takes no budget takes time: a value that is met, a rule that begins, and a character that is compiled. */
const costOfPlace = 20;
const costOfRule = 100;
const costOfCompiling = 100;

/** For each part of the work: whether others should have their turn. */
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

/** Found out once: a thousand violations may lie in one large value. */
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

/** What keeps it from being evaluated; a violation is told of here. */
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

/** Upstream gives a message the old value itself also where the rule has it optional: what asks for its value fails. */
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

/** Undefined: it cost too much. */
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

/** A problem: it took the rest of the budget. */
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

/** Old and new objects are compared in one version: whether these have changed cannot be seen. */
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

/** Without a value it is an object or a list. */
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
