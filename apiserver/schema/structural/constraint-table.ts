// Rows of the tables that say what can be wrong with a node of a schema, or with a rule in one: each tells of one member, for one reason.
import {
  forbiddenField,
  invalid,
  required,
  unsupported,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import type { Json } from '../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';

/** Undefined: the node is fine. */
export type Rule<Node = SchemaNode> = (node: Node, path: string) => FieldError | undefined;
type Tell = (field: string, why: string, value: Json) => FieldError;

/** The makers of a table's rows. */
export function rowsFor<Node extends object>() {
  type Member = keyof Node & string;
  const valueOf = (node: Node, member: Member): Json => node[member] ?? null;
  const row =
    (tell: Tell) =>
    (member: Member, why: string, isBroken: (node: Node) => boolean): Rule<Node> =>
    (node, path) =>
      isBroken(node) ? tell(`${path}.${member}`, why, valueOf(node, member)) : undefined;
  return {
    missing: row((field, why) => required(field, why)),
    barred: row((field, why) => forbiddenField(field, why)),
    wrong: row((field, why, value) => invalid(field, value, why)),
    /** Whatever is there has to be one of these. */
    oneOf:
      (member: Member, values: readonly string[]): Rule<Node> =>
      (node, path) => {
        const value = valueOf(node, member);
        const isFine = value === null || (typeof value === 'string' && values.includes(value));
        return isFine ? undefined : unsupported(`${path}.${member}`, value, values);
      },
  };
}

export function* faultsBy<Node>(
  rules: readonly Rule<Node>[],
  node: Node,
  path: string,
): Generator<FieldError> {
  for (const rule of rules) {
    const fault = rule(node, path);
    if (fault !== undefined) yield fault;
  }
}
