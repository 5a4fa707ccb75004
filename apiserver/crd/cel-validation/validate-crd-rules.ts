// Validates the CEL rules of a CRD. Each must compile and may use `oldSelf` only where values can
// be correlated. Estimated costs must stay within the per-rule and per-schema limits.
import { type Compiled } from '../../cel/environment.js';
import { Pace } from '../../cel/compile-budget.js';
import {
  forbiddenField,
  invalid,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import type { Steps } from '../../apimachinery/incremental.js';
import { propertyPath } from '../../schema/structural/schema-path.js';
import { compiledRules, hasRules, type CompiledRule } from './compiled-rules.js';
import { readFieldPath } from './field-path.js';

const ruleCostMax = 10_000_000;
const schemaCostMax = 100_000_000;
const requestBytesMax = 3 * 1024 * 1024;
const dearestTold = 4;

interface Place {
  readonly node: SchemaNode;
  readonly path: string;
  readonly isResource: boolean;
  /**
   * The maximum number of values that one object can have at this node, or undefined if unbounded.
   */
  readonly countMax: number | undefined;
  /** The path of the outermost enclosing list whose items cannot be correlated with old ones. */
  readonly uncorrelated: string | undefined;
}

interface Found {
  readonly errors: FieldError[];
  readonly costs: { readonly path: string; readonly cost: number }[];
  readonly pace: Pace;
}

/** Validates the rules in one schema, which must be structural. */
export function* definitionRuleErrors(schema: SchemaNode, path: string): Steps<FieldError[]> {
  const found: Found = { errors: [], costs: [], pace: new Pace() };
  yield* visit(
    { node: schema, path, isResource: true, countMax: 1, uncorrelated: undefined },
    found,
  );
  const total = found.costs.reduce((sum, { cost }) => sum + cost, 0);
  if (total > schemaCostMax) {
    const dear = found.costs.filter(({ cost }) => cost >= schemaCostMax / 100);
    const dearest = dear.sort((a, b) => b.cost - a.cost).slice(0, dearestTold);
    const why =
      'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema';
    for (const { path: rule } of dearest) found.errors.push(forbiddenField(rule, why));
    const what = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema';
    found.errors.push(forbiddenField(path, costMessage(what, total, schemaCostMax)));
  }
  return found.errors;
}

const times = (count: number | undefined, more: unknown): number | undefined =>
  count === undefined || typeof more !== 'number' ? undefined : count * more;

const embeds = (node: SchemaNode): boolean => node['x-kubernetes-embedded-resource'] === true;

function* visit(place: Place, found: Found): Steps<void> {
  const { node, path, countMax } = place;
  if (!hasRules(node)) return;
  const { additionalProperties, items, properties = {} } = node;
  for (const [name, child] of Object.entries(properties))
    yield* visit(
      { ...place, node: child, path: propertyPath(path, name), isResource: embeds(child) },
      found,
    );
  if (typeof additionalProperties === 'object') {
    const below = { node: additionalProperties, path: `${path}.additionalProperties` };
    const count = times(countMax, node['maxProperties']);
    yield* visit(
      { ...place, ...below, isResource: embeds(additionalProperties), countMax: count },
      found,
    );
  }
  if (items !== undefined) {
    const isKeyed = node['x-kubernetes-list-type'] === 'map';
    const uncorrelated = place.uncorrelated ?? (isKeyed ? undefined : path);
    const below = { node: items, path: `${path}.items`, isResource: embeds(items), uncorrelated };
    yield* visit({ ...below, countMax: times(countMax, node['maxItems']) }, found);
  }
  const { rules, bytesMin } = compiledRules(node, place.isResource);
  // Each value needs at least one more byte for a comma.
  const count = countMax ?? Math.floor(requestBytesMax / (bytesMin + 1));
  const misplaced = rules.filter(({ fieldPath }) => fieldPath !== '' && !leads(fieldPath, node));
  for (const { index, fieldPath } of misplaced) {
    const field = `${path}.x-kubernetes-validations[${index}].fieldPath`;
    found.errors.push(invalid(field, fieldPath, 'must be a valid path'));
  }
  // kube-apiserver compiles none of the node's rules in this case.
  if (misplaced.length > 0) return;
  for (const rule of rules) {
    checkRule(rule, place, count, found);
    if (found.pace.isOver(rule.rule + rule.messageExpression)) yield;
  }
}

const leads = (fieldPath: string, node: SchemaNode): boolean =>
  readFieldPath(fieldPath, node) !== undefined;

function checkRule(
  rule: CompiledRule,
  place: Place,
  count: number,
  { errors, costs }: Found,
): void {
  const at = `${place.path}.x-kubernetes-validations[${rule.index}]`;
  // Safe because the compiled rules were read from this array.
  const written = (place.node['x-kubernetes-validations'] as readonly JsonObject[])[rule.index];
  const checkProgram = (name: 'rule' | 'messageExpression', program: Compiled | string): void => {
    const field = `${at}.${name}`;
    if (typeof program === 'string') {
      const problem =
        name === 'rule' ? program : `messageExpression ${program.replace(/^program /, '')}`;
      errors.push(invalid(field, shownRule(written), problem));
      return;
    }
    // A message is evaluated only for a violation, so its cost is not multiplied by the
    // cardinality.
    const cost = program.costMax * (name === 'rule' ? count : 1);
    costs.push({ path: field, cost });
    const what = name === 'rule' ? 'estimated rule cost' : 'estimated messageExpression cost';
    if (cost > ruleCostMax)
      errors.push(forbiddenField(field, costMessage(what, cost, ruleCostMax)));
  };
  if (rule.rule.trim() === '') return;
  checkProgram('rule', rule.program);
  if (typeof rule.program !== 'string' && rule.messageProgram !== undefined)
    checkProgram('messageExpression', rule.messageProgram);
  const optionalOldSelf = written?.['optionalOldSelf'] ?? null;
  if (rule.usesOldSelf && place.uncorrelated !== undefined) {
    const why = `oldSelf cannot be used on the uncorrelatable portion of the schema within ${place.uncorrelated}`;
    errors.push(invalid(`${at}.rule`, rule.rule, why));
  } else if (optionalOldSelf !== null && !rule.usesOldSelf) {
    const why = 'may not be set if oldSelf is not used in rule';
    errors.push(invalid(`${at}.optionalOldSelf`, optionalOldSelf, why));
  }
}

/** kube-apiserver prints its internal type in the error, with Go field names. */
const shownRule = (written: JsonObject = {}): JsonObject => ({
  Rule: written['rule'] ?? '',
  Message: written['message'] ?? '',
  MessageExpression: written['messageExpression'] ?? '',
  Reason: written['reason'] ?? null,
  FieldPath: written['fieldPath'] ?? '',
  OptionalOldSelf: written['optionalOldSelf'] ?? null,
});

function costMessage(what: string, cost: number, limit: number): string {
  const factor = cost / limit;
  const shown =
    factor > 100
      ? 'more than 100x'
      : factor < 1.5
        ? `${factor.toFixed(6)}x`
        : `${factor.toFixed(1)}x`;
  const advice =
    'try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared';
  return `${what} exceeds budget by factor of ${shown} (${advice})`;
}
