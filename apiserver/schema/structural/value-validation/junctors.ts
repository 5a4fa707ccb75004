// Validates a value against anyOf, oneOf, allOf and not. If no branch matches, the errors of the
// closest one are reported.
import { quote } from '../../../apimachinery/api-error.ts';
import type { FieldError, Origin } from '../../../apimachinery/validation/field-error.ts';
import type { Json } from '../../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apimachinery/schema-node.ts';
import { pathlessError, isOver, type Walk } from './context.ts';

/** Branches and their errors are charged, because a schema may have thousands for each item. */
const stepsPerBranch = 60;
const stepsPerError = 150;

function walkBranch(value: Json, node: SchemaNode, path: string, walk: Walk): Walk {
  const { budget, release, check } = walk;
  const branch: Walk = {
    errors: [],
    budget,
    release,
    isBranch: true,
    checkCount: 0,
    changedCount: 0,
    check,
  };
  check(value, node, path, branch);
  budget.remaining -= stepsPerBranch + stepsPerError * branch.errors.length;
  return branch;
}

const junctorError = (
  path: string,
  detail: string,
  origin: Origin,
  predicate = detail,
): FieldError =>
  pathlessError(`${quote(path)} ${detail}`, { manifestField: path, origin, predicate });

interface Junctors {
  readonly anyOf?: readonly SchemaNode[];
  readonly oneOf?: readonly SchemaNode[];
  readonly allOf?: readonly SchemaNode[];
  readonly not?: SchemaNode;
}

export function checkJunctors(value: Json, node: SchemaNode, path: string, walk: Walk): void {
  const { errors } = walk;
  // Safe because the schema was decoded as JSONSchemaProps.
  const { anyOf, oneOf, allOf, not } = node as Junctors;
  if (anyOf !== undefined && anyOf.length > 0) {
    const { validCount, best } = tryBranches(value, anyOf, path, walk, 1);
    if (validCount === 0) {
      errors.push(
        junctorError(path, 'must validate at least one schema (anyOf)', 'summary'),
        ...best,
      );
    }
  }
  if (oneOf !== undefined && oneOf.length > 0) {
    const { validCount, best } = tryBranches(value, oneOf, path, walk);
    const summary =
      validCount === 0 ? 'Found none valid' : `Found ${validCount} valid alternatives`;
    if (validCount !== 1) {
      const detail = `must validate one and only one schema (oneOf). ${summary}`;
      const predicate = 'must match exactly one of the alternatives in its schema';
      if (validCount === 0)
        errors.push(junctorError(path, detail, 'no-alternative', predicate), ...best);
      else errors.push(junctorError(path, detail, 'excluded', predicate));
    }
  }
  if (allOf !== undefined && allOf.length > 0) {
    let failedCount = 0;
    for (const branch of allOf) {
      if (isOver(walk)) return;
      const result = walkBranch(value, branch, path, walk);
      if (result.errors.length > 0) failedCount += 1;
      errors.push(...result.errors);
      walk.checkCount += result.checkCount;
    }
    const suffix = failedCount === allOf.length ? '. None validated' : '';
    if (failedCount > 0)
      errors.push(junctorError(path, `must validate all the schemas (allOf)${suffix}`, 'summary'));
  }
  if (not !== undefined && walkBranch(value, not, path, walk).errors.length === 0)
    errors.push(junctorError(path, 'must not validate the schema (not)', 'excluded'));
}

/** Returns the number of matching branches and the errors of the closest one. */
function tryBranches(
  value: Json,
  nodes: readonly SchemaNode[],
  path: string,
  walk: Walk,
  maxMatches = Infinity,
): { validCount: number; best: readonly FieldError[] } {
  let validCount = 0;
  let best: Walk | undefined;
  for (const node of nodes) {
    if (isOver(walk) || validCount >= maxMatches) break;
    const branch = walkBranch(value, node, path, walk);
    const isValid = branch.errors.length === 0;
    if (isValid) validCount += 1;
    // The best branch is the first valid one or, until there is one, the one that ran most checks.
    const isBetter =
      best === undefined || (isValid ? validCount === 1 : branch.checkCount > best.checkCount);
    if (isBetter && (isValid || validCount === 0)) best = branch;
  }
  walk.checkCount += validCount > 1 ? 0 : (best?.checkCount ?? 0);
  return { validCount, best: best?.errors ?? [] };
}
