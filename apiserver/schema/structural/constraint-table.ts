// Builders for tables of constraints on schema nodes and CEL rules. Each checks one field.
import {
  forbiddenField,
  invalid,
  required,
  unsupported,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import type { Json } from '../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';

/** Returns undefined if the node is valid. */
export type Constraint<Node = SchemaNode> = (node: Node, path: string) => FieldError | undefined;
type CreateError = (field: string, detail: string, value: Json) => FieldError;

export function constraintBuilders<Node extends object>() {
  type FieldName = keyof Node & string;
  const valueOf = (node: Node, name: FieldName): Json => node[name] ?? null;
  const builder =
    (createError: CreateError) =>
    (name: FieldName, detail: string, isViolated: (node: Node) => boolean): Constraint<Node> =>
    (node, path) =>
      isViolated(node) ? createError(`${path}.${name}`, detail, valueOf(node, name)) : undefined;
  return {
    requiredIf: builder((field, detail) => required(field, detail)),
    forbiddenIf: builder((field, detail) => forbiddenField(field, detail)),
    invalidIf: builder((field, detail, value) => invalid(field, value, detail)),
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
  constraints: readonly Constraint<Node>[],
  node: Node,
  path: string,
): Generator<FieldError> {
  for (const constraint of constraints) {
    const error = constraint(node, path);
    if (error !== undefined) yield error;
  }
}
