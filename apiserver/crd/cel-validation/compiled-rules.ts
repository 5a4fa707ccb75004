// Compiles the x-kubernetes-validations rules of a schema node. Each rule is compiled on first use
// and cached with the node.
import { compile, CompileError, type Compiled } from '../../cel/environment.js';
import { schemaType } from '../../cel/schema/schema-type.js';
import { optionalOf, types, type Type } from '../../cel/checker/types.js';
import { isSame } from '../../cel/checker/type-params.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { rulesOf, type ValidationRule } from '../../schema/structural/cel-rule-fields.js';
import { readFieldPath } from './field-path.js';

/** A compiled expression, or its compilation error message. */
type Program = Compiled | string;

export interface CompiledRule extends ValidationRule {
  readonly index: number;
  /** The rule's `fieldPath`, relative to the node. It is '' for the node itself. */
  readonly path: string;
  readonly isCompiled: boolean;
  readonly program: Program;
  readonly messageProgram: Program | undefined;
  readonly usesOldSelf: boolean;
}

export interface NodeRules {
  /** The type of `self`, or undefined if the schema has no CEL type. */
  readonly type: Type | undefined;
  readonly bytesMin: number;
  readonly rules: readonly CompiledRule[];
}

const known = new WeakMap<SchemaNode, NodeRules>();

/**
 * Returns a node's rules. If `isResource` is true, `self` has apiVersion, kind and metadata
 * regardless of the schema.
 */
export function compiledRules(node: SchemaNode, isResource: boolean): NodeRules {
  const found = known.get(node);
  if (found !== undefined) return found;
  const self = schemaType(node, isResource);
  const rules = rulesOf(node).map((rule, index) =>
    compileRule({ ...rule, index }, node, self?.type),
  );
  const made = { type: self?.type, bytesMin: self?.bytesMin ?? 1, rules };
  known.set(node, made);
  return made;
}

const noType = 'rule declared on schema that does not support validation rules';

function compileRule(
  rule: ValidationRule & { readonly index: number },
  node: SchemaNode,
  self: Type | undefined,
): CompiledRule {
  const read = (text: string, type: Type, misfit: string): Program => {
    if (self === undefined) return noType;
    const oldSelf = rule.optionalOldSelf ? optionalOf(self) : self;
    try {
      const program = compile(text, { variables: { self, oldSelf } });
      return isSame(program.type, type) ? program : misfit;
    } catch (error) {
      if (error instanceof CompileError) return error.told;
      throw error;
    }
  };
  let program: Program | undefined;
  let messageProgram: Program | undefined;
  const message = rule.messageExpression.trim();
  return {
    ...rule,
    path: readFieldPath(rule.fieldPath, node) ?? '',
    get isCompiled() {
      return program !== undefined;
    },
    get program() {
      program ??= read(rule.rule, types.bool, 'cel expression must evaluate to a bool');
      return program;
    },
    get usesOldSelf() {
      return typeof this.program !== 'string' && this.program.uses.has('oldSelf');
    },
    get messageProgram() {
      if (message === '' || self === undefined) return undefined;
      messageProgram ??= read(message, types.string, 'must evaluate to a string');
      return messageProgram;
    },
  };
}

const withRules = new WeakMap<SchemaNode, boolean>();

/**
 * Returns true if the node or a descendant has rules. Most subtrees have none and can be skipped.
 */
export function hasRules(node: SchemaNode): boolean {
  const found = withRules.get(node);
  if (found !== undefined) return found;
  const { additionalProperties, items, properties = {} } = node;
  const rules = node['x-kubernetes-validations'];
  const has =
    (Array.isArray(rules) && rules.length > 0) ||
    (items !== undefined && hasRules(items)) ||
    (typeof additionalProperties === 'object' && hasRules(additionalProperties)) ||
    Object.values(properties).some(hasRules);
  withRules.set(node, has);
  return has;
}
