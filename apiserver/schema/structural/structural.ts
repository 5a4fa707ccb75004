// structuralErrors: whether a definition's schema alone tells what an object holds, so that the server can prune, default and merge
// objects without trying them on allOf, anyOf, oneOf and not. The rules for single nodes are in structural-constraints.ts.
import { errorCharactersMax } from '../../apimachinery/api-error.js';
import { compareText } from '../../apimachinery/utf8-compare.js';
import { invalid, required, violationsMax, type FieldError } from '../../apimachinery/validation/field-error.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { goPattern, PatternError } from '../regex/re2.js';
import { patternSize } from '../regex/pattern-size.js';
import { branchesAt, placesIn, propertyPath, type SchemaPart } from './schema-path.js';
import { rulesFor } from './structural-constraints.js';

/** Sorted by what they say. Of more than one answer can show, some. */
export function structuralErrors(schema: SchemaNode, path: string): FieldError[] {
  const errors: FieldError[] = [];
  let characters = 0;
  for (const error of faults(schema, path)) {
    if (error === 'too many patterns') return [invalid(path, 'object', patternsAdvice)];
    errors.push(error);
    characters += error.field.length + error.message.length;
    if (errors.length > violationsMax || characters > errorCharactersMax) break;
  }
  return sorted(errors);
}

const patternsAdvice = 'the patterns of a schema must not be so many, or so large';

/** By what they say. */
export const sorted = (errors: readonly FieldError[]): FieldError[] =>
  errors
    .map((error) => ({ error, line: `${error.field}: ${error.message}` }))
    .sort((a, b) => compareText(a.line, b.line))
    .map(({ error }) => error);

function* faults(schema: SchemaNode, path: string): Generator<FieldError | 'too many patterns'> {
  const patterns = new Patterns();
  for (const place of placesIn(schema, path)) {
    const { node, path: at } = place;
    for (const rule of rulesFor(place)) {
      const error = rule(node, at);
      if (error !== undefined) yield error;
    }
    const { pattern } = node;
    if (typeof pattern !== 'string' || pattern === '') continue;
    const problem = patterns.problem(pattern);
    if (patterns.size > patternsSizeMax) yield 'too many patterns';
    if (problem !== undefined) yield invalid(`${at}.pattern`, pattern, problem);
  }
  for (const branch of branchesAt({ node: schema, path })) yield* undeclared(branch, schema, path);
}

/** They compile in some 100 ms. */
const patternsSizeMax = 50_000;
const sizeOfAnother = 2;

/** What is wrong with the patterns of one schema; most stand in several places. */
class Patterns {
  size = 0;
  readonly #problems = new Map<string, string | undefined>();

  problem(text: string): string | undefined {
    if (this.#problems.has(text)) return this.#problems.get(text);
    this.size += patternSize(text) + sizeOfAnother;
    const problem = this.size > patternsSizeMax ? undefined : problemOf(text);
    this.#problems.set(text, problem);
    return problem;
  }
}

function problemOf(text: string): string | undefined {
  try {
    goPattern(text);
    return undefined;
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return `must be a valid regular expression, but isn't: ${error.message}`;
  }
}

/** Where a branch of the root speaks of what is not there outside of it. */
function* undeclared(
  branch: SchemaPart,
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
    yield* undeclared(
      { node, path: propertyPath(branch.path, name) },
      Object.hasOwn(declared, name) ? declared[name] : undefined,
      propertyPath(outerPath, name),
    );
  if (items !== undefined)
    yield* undeclared(
      { node: items, path: `${branch.path}.items` },
      outer.items,
      `${outerPath}.items`,
    );
  for (const inner of branchesAt(branch)) yield* undeclared(inner, outer, outerPath);
}
