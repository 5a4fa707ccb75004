// Builders for tables of constraints on schema nodes and CEL rules. Each checks one field.
import {
  forbiddenField,
  invalid,
  required,
  unsupported,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import type { Json } from '../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';

/** Returns undefined if the node is valid. */
export type Rule<Node = SchemaNode> = (node: Node, path: string) => FieldError | undefined;
type Tell = (field: string, why: string, value: Json) => FieldError;

/** Returns the constraint builders for a node type. */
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
    /** If the field is set, it must be one of `values`. */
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
