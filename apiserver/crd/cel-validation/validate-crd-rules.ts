// Validates the CEL rules of a CRD. Each must compile and may use `oldSelf` only where values can
// be correlated. Estimated costs must stay within the per-rule and per-schema limits, and
// the schema's defaults must satisfy the rules.
import { CompileBudget } from '../../cel/compile-budget.ts';
import {
  forbiddenField,
  invalid,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import type { Json, JsonObject } from '../../apimachinery/kube-object.ts';
import { type SchemaNode, isEmbeddedResource } from '../../apimachinery/schema-node.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import type { CompileResult } from '../../cel/policy-expressions.ts';
import { propertyPath } from '../../schema/structural/schema-path.ts';
import { getCompiledRules, hasRules, type CompiledRule } from './compiled-rules.ts';
import { resolveRuleFieldPath } from './field-path.ts';
import { validateDefault } from './validate-object.ts';

const maxRuleCost = 10_000_000;
const maxSchemaCost = 100_000_000;
const maxRequestBytes = 3 * 1024 * 1024;
const maxReportedRules = 4;

interface SchemaPosition {
  readonly node: SchemaNode;
  readonly path: string;
  readonly isResource: boolean;
  /**
   * The maximum number of values that one object can have at this node, or undefined if unbounded.
   */
  readonly maxCardinality: number | undefined;
  /** The path of the outermost enclosing list whose items cannot be correlated with old ones. */
  readonly uncorrelatedListPath: string | undefined;
  /** kube-apiserver does not validate the defaults in the values of a map. */
  readonly isInMap?: true;
}

interface ValidationState {
  readonly errors: FieldError[];
  readonly costs: { readonly path: string; readonly cost: number }[];
  readonly compileBudget: CompileBudget;
  /** The nodes that have a default, and rules of their own or below them. */
  readonly withDefault: SchemaPosition[];
}

/** Validates the rules in one schema, which must be structural. */
export function* validateSchemaRules(schema: SchemaNode, path: string): Incremental<FieldError[]> {
  const state: ValidationState = {
    errors: [],
    costs: [],
    compileBudget: new CompileBudget(),
    withDefault: [],
  };
  yield* visit(
    { node: schema, path, isResource: true, maxCardinality: 1, uncorrelatedListPath: undefined },
    state,
  );
  const total = state.costs.reduce((sum, { cost }) => sum + cost, 0);
  if (total > maxSchemaCost) {
    // Only rules that use at least 1% of the limit are named.
    const expensive = state.costs.filter(({ cost }) => cost >= maxSchemaCost / 100);
    const mostExpensive = expensive.sort((a, b) => b.cost - a.cost).slice(0, maxReportedRules);
    const message =
      'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema';
    for (const { path: rule } of mostExpensive) state.errors.push(forbiddenField(rule, message));
    const subject =
      'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema';
    state.errors.push(forbiddenField(path, costMessage(subject, total, maxSchemaCost)));
  }
  // Only rules that compile and have a bounded cost are evaluated.
  if (state.errors.length > 0) return state.errors;
  for (const { node, path: nodePath, isResource } of state.withDefault) {
    const position = { node, path: `${nodePath}.default`, isResource };
    // Safe because the schema was decoded from JSON.
    state.errors.push(...(yield* validateDefault(node['default'] as Json, position)));
  }
  return state.errors;
}

const multiplyCardinality = (count: number | undefined, limit: unknown): number | undefined =>
  count === undefined || typeof limit !== 'number' ? undefined : count * limit;

function* visit(position: SchemaPosition, state: ValidationState): Incremental<void> {
  const { node, path, maxCardinality } = position;
  if (!hasRules(node)) return;
  if (node['default'] !== undefined && !position.isInMap) state.withDefault.push(position);
  const { additionalProperties, items, properties = {} } = node;
  const visitChild = (child: SchemaNode, changes: Partial<SchemaPosition>): Incremental<void> =>
    visit({ ...position, node: child, isResource: isEmbeddedResource(child), ...changes }, state);
  for (const [name, child] of Object.entries(properties))
    yield* visitChild(child, { path: propertyPath(path, name) });
  if (typeof additionalProperties === 'object')
    yield* visitChild(additionalProperties, {
      path: `${path}.additionalProperties`,
      isInMap: true,
      maxCardinality: multiplyCardinality(maxCardinality, node['maxProperties']),
    });
  if (items !== undefined) {
    const isKeyed = node['x-kubernetes-list-type'] === 'map';
    yield* visitChild(items, {
      path: `${path}.items`,
      maxCardinality: multiplyCardinality(maxCardinality, node['maxItems']),
      uncorrelatedListPath: position.uncorrelatedListPath ?? (isKeyed ? undefined : path),
    });
  }
  const { rules, minBytes } = getCompiledRules(node, position.isResource);
  // Each value needs at least one more byte for a comma.
  const cardinality = maxCardinality ?? Math.floor(maxRequestBytes / (minBytes + 1));
  const withInvalidPath = rules.filter(
    ({ fieldPath }) => fieldPath !== '' && resolveRuleFieldPath(fieldPath, node) === undefined,
  );
  for (const { index, fieldPath } of withInvalidPath) {
    const field = `${path}.x-kubernetes-validations[${index}].fieldPath`;
    state.errors.push(invalid(field, fieldPath, 'must be a valid path'));
  }
  // kube-apiserver compiles none of the node's rules in this case.
  if (withInvalidPath.length > 0) return;
  for (const rule of rules) {
    checkRule(rule, position, cardinality, state);
    if (state.compileBudget.shouldYield(rule.rule + rule.messageExpression)) yield;
  }
}

function checkRule(
  rule: CompiledRule,
  position: SchemaPosition,
  cardinality: number,
  { errors, costs }: ValidationState,
): void {
  const rulePath = `${position.path}.x-kubernetes-validations[${rule.index}]`;
  // Safe because the compiled rules were read from this array.
  const rawRule = (position.node['x-kubernetes-validations'] as readonly JsonObject[])[rule.index];
  const checkProgram = (name: 'rule' | 'messageExpression', program: CompileResult): void => {
    const field = `${rulePath}.${name}`;
    if (typeof program === 'string') {
      const problem =
        name === 'rule' ? program : `messageExpression ${program.replace(/^program /, '')}`;
      errors.push(invalid(field, ruleAsGoStruct(rawRule), problem));
      return;
    }
    // A message is evaluated only for a violation, so its cost is not multiplied by the
    // cardinality.
    const cost = program.maxCost * (name === 'rule' ? cardinality : 1);
    costs.push({ path: field, cost });
    const subject = name === 'rule' ? 'estimated rule cost' : 'estimated messageExpression cost';
    if (cost > maxRuleCost)
      errors.push(forbiddenField(field, costMessage(subject, cost, maxRuleCost)));
  };
  if (rule.rule.trim() === '') return;
  checkProgram('rule', rule.program);
  if (typeof rule.program !== 'string' && rule.messageProgram !== undefined)
    checkProgram('messageExpression', rule.messageProgram);
  const optionalOldSelf = rawRule?.['optionalOldSelf'] ?? null;
  if (rule.usesOldSelf && position.uncorrelatedListPath !== undefined) {
    const message = `oldSelf cannot be used on the uncorrelatable portion of the schema within ${position.uncorrelatedListPath}`;
    errors.push(invalid(`${rulePath}.rule`, rule.rule, message));
  } else if (optionalOldSelf !== null && !rule.usesOldSelf) {
    const message = 'may not be set if oldSelf is not used in rule';
    errors.push(invalid(`${rulePath}.optionalOldSelf`, optionalOldSelf, message));
  }
}

/** kube-apiserver prints its internal type in the error, with Go field names. */
const ruleAsGoStruct = (rawRule: JsonObject = {}): JsonObject => ({
  Rule: rawRule['rule'] ?? '',
  Message: rawRule['message'] ?? '',
  MessageExpression: rawRule['messageExpression'] ?? '',
  Reason: rawRule['reason'] ?? null,
  FieldPath: rawRule['fieldPath'] ?? '',
  OptionalOldSelf: rawRule['optionalOldSelf'] ?? null,
});

function costMessage(subject: string, cost: number, limit: number): string {
  const factor = cost / limit;
  const factorText = factor > 100 ? 'more than 100x' : `${factor.toFixed(factor < 1.5 ? 6 : 1)}x`;
  const advice =
    'try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared';
  return `${subject} exceeds budget by factor of ${factorText} (${advice})`;
}
