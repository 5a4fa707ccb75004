// Names the parts of CEL that an expression uses, as the table of features names them.
import { isJsonObject, type Json } from '../apimachinery/kube-object.ts';
import { getAstChildren, type Expression } from '../cel/parser/ast.ts';
import { parse } from '../cel/parser/parser.ts';
import { Source } from '../cel/parser/source.ts';
import { isReservedWord } from '../cel/schema/identifier-escaping.ts';

/**
 * Maps each feature's name to its description. A function is named `isIP/1`, `lists.range/1` or, as
 * a method, `.sort/0`. `schema` is that of `self` in a CRD's rule.
 */
export function findCelFeatures(text: string, schema?: Json): Map<string, string> {
  const features = new Map<string, string>();
  const source = new Source(text);
  const parsed = parse(source);
  const nodes = 'expression' in parsed ? [parsed.expression] : [];
  // The loop also visits the children that it appends.
  for (const node of nodes) {
    for (const child of getAstChildren(node)) nodes.push(child);
    if (node.type === 'loop' && node.second !== undefined)
      features.set('two variables', 'a CEL macro with two variables');
    for (const name of functionNamesOf(node, source))
      features.set(name, `the CEL function ${name.replace(/^\.|\/\d+$/g, '')}()`);
    // A reserved word has always been valid as the key of a map, and in a policy.
    const field = selectedFieldOf(node);
    if (field !== undefined && isReservedWord(field) && hasProperty(schema, field))
      features.set('reserved word', `the unescaped CEL field ${field} (write __${field}__)`);
  }
  return features;
}

/** Rules out a function whose name is not in the text, so that most expressions need no parsing. */
export function mayUseCelFeature(text: string, featureName: string): boolean {
  const functionName = /(\w+)\/\d+$/.exec(featureName)?.[1];
  return functionName === undefined || text.includes(functionName);
}

/** Returns the names under which the table may list the function or macro that the node calls. */
function functionNamesOf(node: Expression, { codePoints }: Source): string[] {
  if (node.type === 'loop' && node.second === undefined) {
    // The parser has replaced the macro by a loop at the position of its opening parenthesis.
    const before = codePoints.slice(Math.max(0, node.offset - 40), node.offset).join('');
    return [`.${/(\w+)\s*$/.exec(before)?.[1]}/2`];
  }
  if (node.type !== 'call') return [];
  const { target } = node;
  const name = `${node.name}/${node.args.length}`;
  if (target === undefined) return [name];
  // The syntax does not tell a namespace from a variable.
  return target.type === 'identifier' ? [`${target.name}.${name}`, `.${name}`] : [`.${name}`];
}

/** Returns `b` for `a.b`, and for the optional selection `a.?b`. */
function selectedFieldOf(node: Expression): string | undefined {
  if (node.type === 'select') return node.field;
  const name = node.type === 'call' && node.name === '_?._' ? node.args[1] : undefined;
  return name?.type === 'literal' && typeof name.value === 'string' ? name.value : undefined;
}

/** Whether the schema, or one below it, declares the property. */
function hasProperty(schema: Json | undefined, name: string): boolean {
  if (!isJsonObject(schema)) return false;
  const properties = isJsonObject(schema['properties']) ? schema['properties'] : {};
  const children = [...Object.values(properties), schema['items'], schema['additionalProperties']];
  return name in properties || children.some((child) => hasProperty(child, name));
}
