// Checks that a CRD schema is structural, so that objects can be pruned, defaulted and merged
// without evaluating allOf, anyOf, oneOf or not.
import { maxErrorCharacters } from '../../apimachinery/api-error.ts';
import { compareUtf8 } from '../../apimachinery/utf8-compare.ts';
import {
  invalid,
  required,
  maxFieldErrors,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import { goPattern, PatternError } from '../regex/re2.ts';
import { patternSize } from '../regex/pattern-size.ts';
import { branchesAt, walkSchema, propertyPath, type LocatedNode } from './schema-path.ts';
import { rulesFor } from './structural-constraints.ts';

/** Returns sorted errors, stopping once there are more than a response can list. */
export function structuralErrors(schema: SchemaNode, path: string): FieldError[] {
  const errors: FieldError[] = [];
  let characters = 0;
  for (const error of findErrors(schema, path)) {
    if (error === 'too many patterns') return [invalid(path, 'object', patternsAdvice)];
    errors.push(error);
    characters += error.field.length + error.message.length;
    if (errors.length > maxFieldErrors || characters > maxErrorCharacters) break;
  }
  return sorted(errors);
}

const patternsAdvice = 'the patterns of a schema must not be so many, or so large';

export const sorted = (errors: readonly FieldError[]): FieldError[] =>
  errors
    .map((error) => ({ error, line: `${error.field}: ${error.message}` }))
    .sort((a, b) => compareUtf8(a.line, b.line))
    .map(({ error }) => error);

function* findErrors(
  schema: SchemaNode,
  path: string,
): Generator<FieldError | 'too many patterns'> {
  const patterns = new PatternChecker();
  for (const location of walkSchema(schema, path)) {
    const { node, path: nodePath } = location;
    for (const constraint of rulesFor(location)) {
      const error = constraint(node, nodePath);
      if (error !== undefined) yield error;
    }
    const { pattern } = node;
    if (typeof pattern !== 'string' || pattern === '') continue;
    const problem = patterns.check(pattern);
    if (patterns.size > maxTotalPatternSize) yield 'too many patterns';
    if (problem !== undefined) yield invalid(`${nodePath}.pattern`, pattern, problem);
  }
  for (const branch of branchesAt({ node: schema, path }))
    yield* undeclaredFieldErrors(branch, schema, path);
}

/** The total size of a schema's patterns, which compiles in about 100 ms. */
const maxTotalPatternSize = 50_000;
const perPatternOverhead = 2;

/** Checks each distinct pattern of a schema once, and tracks their total size. */
class PatternChecker {
  size = 0;
  readonly #problems = new Map<string, string | undefined>();

  check(text: string): string | undefined {
    if (this.#problems.has(text)) return this.#problems.get(text);
    this.size += patternSize(text) + perPatternOverhead;
    const problem = this.size > maxTotalPatternSize ? undefined : patternError(text);
    this.#problems.set(text, problem);
    return problem;
  }
}

function patternError(text: string): string | undefined {
  try {
    goPattern(text);
    return undefined;
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return `must be a valid regular expression, but isn't: ${error.message}`;
  }
}

/** Reports fields that a root branch mentions but that are not declared outside it. */
function* undeclaredFieldErrors(
  branch: LocatedNode,
  outer: SchemaNode | undefined,
  outerPath: string,
): Generator<FieldError> {
  if (outer === undefined) {
    yield required(outerPath, `because it is defined in ${branch.path}`);
    return;
  }
  const { items, properties = {} } = branch.node;
  const { properties: declared = {} } = outer;
  for (const [name, node] of Object.entries(properties))
    yield* undeclaredFieldErrors(
      { node, path: propertyPath(branch.path, name) },
      Object.hasOwn(declared, name) ? declared[name] : undefined,
      propertyPath(outerPath, name),
    );
  if (items !== undefined)
    yield* undeclaredFieldErrors(
      { node: items, path: `${branch.path}.items` },
      outer.items,
      `${outerPath}.items`,
    );
  for (const inner of branchesAt(branch)) yield* undeclaredFieldErrors(inner, outer, outerPath);
}
