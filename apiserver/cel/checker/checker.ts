// The CEL type checker. Assigns a type to every AST node and reports type errors. Each kind of node
// has one typing rule; `Inference` solves for the types that are not declared.
import { typeOfValue } from '../interpreter/runtime-type-check.js';
import type { Expression } from '../parser/ast.js';
import { ofCall } from './calls.js';
import type { Checked } from './checked-ast.js';
import { Checking } from './checker-context.js';
import type { Environment } from './declarations.js';
import { ofList, ofMap, ofObject } from './aggregate-literals.js';
import { ofLoop } from './comprehensions.js';
import { ofIdentifier, ofSelect } from './select.js';
import type { Type } from './types.js';

export const check = (expression: Expression, environment: Environment): Checked =>
  new Checking(environment, typeByRule).checked(expression);

function typeByRule(expression: Expression, checking: Checking): Type {
  switch (expression.type) {
    case 'literal':
      return typeOfValue(expression.value);
    case 'identifier':
      return ofIdentifier(expression, checking);
    case 'select':
      return ofSelect(expression, checking);
    case 'call':
      return ofCall(expression, checking);
    case 'list':
      return ofList(expression, checking);
    case 'map':
      return ofMap(expression, checking);
    case 'object':
      return ofObject(expression, checking);
    case 'loop':
      return ofLoop(expression, checking);
  }
}
