// Compiles the x-kubernetes-validations rules of a schema node. Each rule is compiled on first use
// and cached with the node.
import { compile, CompileError } from '../../cel/environment.ts';
import type { CompileResult } from '../../cel/policy-expressions.ts';
import { schemaToCelType } from '../../cel/schema/schema-type.ts';
import { optionalOf, types, type Type } from '../../cel/checker/types.ts';
import { isSameType } from '../../cel/checker/type-params.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import { rulesOf, type ValidationRule } from '../../schema/structural/cel-rule-fields.ts';
import { resolveRuleFieldPath } from './field-path.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

export interface CompiledRule extends ValidationRule {
  readonly index: number;
  /** The rule's `fieldPath`, relative to the node. It is '' for the node itself. */
  readonly path: string;
  readonly isCompiled: boolean;
  readonly program: CompileResult;
  readonly messageProgram: CompileResult | undefined;
  readonly usesOldSelf: boolean;
}

export interface NodeRules {
  /** The type of `self`, or undefined if the schema has no CEL type. */
  readonly type: Type | undefined;
  readonly minBytes: number;
  readonly rules: readonly CompiledRule[];
}

const rulesCache = new WeakMap<SchemaNode, NodeRules>();

/**
 * Returns a node's rules. If `isResource` is true, `self` has apiVersion, kind and metadata
 * regardless of the schema.
 */
export function getCompiledRules(node: SchemaNode, isResource: boolean): NodeRules {
  return getOrCompute(rulesCache, node, () => {
    const self = schemaToCelType(node, isResource);
    const rules = rulesOf(node).map((rule, index) =>
      compileRule({ ...rule, index }, node, self?.type),
    );
    return { type: self?.type, minBytes: self?.minBytes ?? 1, rules };
  });
}

const noTypeMessage = 'rule declared on schema that does not support validation rules';

function compileRule(
  rule: ValidationRule & { readonly index: number },
  node: SchemaNode,
  selfType: Type | undefined,
): CompiledRule {
  const compileAsType = (text: string, type: Type, wrongTypeMessage: string): CompileResult => {
    if (selfType === undefined) return noTypeMessage;
    const oldSelf = rule.optionalOldSelf ? optionalOf(selfType) : selfType;
    try {
      const program = compile(text, { variables: { self: selfType, oldSelf } });
      return isSameType(program.type, type) ? program : wrongTypeMessage;
    } catch (error) {
      if (error instanceof CompileError) return error.validationMessage;
      throw error;
    }
  };
  let program: CompileResult | undefined;
  let messageProgram: CompileResult | undefined;
  const message = rule.messageExpression.trim();
  return {
    ...rule,
    path: resolveRuleFieldPath(rule.fieldPath, node) ?? '',
    get isCompiled() {
      return program !== undefined;
    },
    get program() {
      program ??= compileAsType(rule.rule, types.bool, 'cel expression must evaluate to a bool');
      return program;
    },
    get usesOldSelf() {
      return typeof this.program !== 'string' && this.program.referencedVariables.has('oldSelf');
    },
    get messageProgram() {
      if (message === '' || selfType === undefined) return undefined;
      messageProgram ??= compileAsType(message, types.string, 'must evaluate to a string');
      return messageProgram;
    },
  };
}

const hasRulesCache = new WeakMap<SchemaNode, boolean>();

/**
 * Returns true if the node or a descendant has rules. Most subtrees have none and can be skipped.
 */
export function hasRules(node: SchemaNode): boolean {
  const cached = hasRulesCache.get(node);
  if (cached !== undefined) return cached;
  const { additionalProperties, items, properties = {} } = node;
  const rules = node['x-kubernetes-validations'];
  const hasAny =
    (Array.isArray(rules) && rules.length > 0) ||
    (items !== undefined && hasRules(items)) ||
    (typeof additionalProperties === 'object' && hasRules(additionalProperties)) ||
    Object.values(properties).some(hasRules);
  hasRulesCache.set(node, hasAny);
  return hasAny;
}
