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
export type Constraint<Node = SchemaNode> = (node: Node, path: string) => FieldError | undefined;
type CreateError = (field: string, why: string, value: Json) => FieldError;

/** Returns the constraint builders for a node type. */
export function constraintBuilders<Node extends object>() {
  type FieldName = keyof Node & string;
  const valueOf = (node: Node, name: FieldName): Json => node[name] ?? null;
  const builder =
    (createError: CreateError) =>
    (name: FieldName, why: string, isBroken: (node: Node) => boolean): Constraint<Node> =>
    (node, path) =>
      isBroken(node) ? createError(`${path}.${name}`, why, valueOf(node, name)) : undefined;
  return {
    missing: builder((field, why) => required(field, why)),
    barred: builder((field, why) => forbiddenField(field, why)),
    wrong: builder((field, why, value) => invalid(field, value, why)),
    /** If the field is set, it must be one of `values`. */
    oneOf:
      (name: FieldName, values: readonly string[]): Constraint<Node> =>
      (node, path) => {
        const value = valueOf(node, name);
        const isValid = value === null || (typeof value === 'string' && values.includes(value));
        return isValid ? undefined : unsupported(`${path}.${name}`, value, values);
      },
  };
}

export function* checkConstraints<Node>(
  rules: readonly Constraint<Node>[],
  node: Node,
  path: string,
): Generator<FieldError> {
  for (const rule of rules) {
    const error = rule(node, path);
    if (error !== undefined) yield error;
  }
}
