// The CEL type checker. Assigns a type to every AST node and reports type errors. Each kind of node
// has one typing rule; `Inference` solves for the types that are not declared.
import { typeOfValue } from '../interpreter/runtime-type-check.js';
import type { Expression } from '../parser/ast.js';
import { checkCall } from './calls.js';
import { CheckerContext, type CheckedAst } from './checker-context.js';
import type { Environment } from './declarations.js';
import { checkList, checkMap, checkObject } from './aggregate-literals.js';
import { checkComprehension } from './comprehensions.js';
import { checkIdentifier, checkSelect } from './select.js';
import type { Type } from './types.js';

export const typeCheck = (expression: Expression, environment: Environment): CheckedAst =>
  new CheckerContext(environment, checkNode).checkRoot(expression);

function checkNode(expression: Expression, context: CheckerContext): Type {
  switch (expression.type) {
    case 'literal':
      return typeOfValue(expression.value);
    case 'identifier':
      return checkIdentifier(expression, context);
    case 'select':
      return checkSelect(expression, context);
    case 'call':
      return checkCall(expression, context);
    case 'list':
      return checkList(expression, context);
    case 'map':
      return checkMap(expression, context);
    case 'object':
      return checkObject(expression, context);
    case 'loop':
      return checkComprehension(expression, context);
  }
}
