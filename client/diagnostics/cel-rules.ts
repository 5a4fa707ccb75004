// Finds out which fields a violated CEL rule of a CRD reads, from the text of the rule.
import type { SchemaNode } from '../../apiserver/apimachinery/schema-node.js';
import { isWithin, type FieldPath } from './problem.js';
import type { Violation } from './violation.js';

interface Rule {
  readonly rule: string;
  readonly message?: string;
}

/** Returns the rule with the violation's message, or else all the rules at its path. */
export function findRuleText({ path, detail }: Violation, schema: SchemaNode): string | undefined {
  let node: SchemaNode | undefined = schema;
  for (const key of path) node = typeof key === 'number' ? node?.items : node?.properties?.[key];
  // Safe because these rules have just been evaluated.
  const rules = node?.['x-kubernetes-validations'] as readonly Rule[] | undefined;
  return (
    rules?.find(({ message }) => message === detail)?.rule ??
    rules?.map(({ rule }) => rule).join('\n')
  );
}

/** Returns false only if the rule certainly does not read the field. */
export function mayReadField({ path, ruleText }: Violation, field: FieldPath): boolean {
  if (!isWithin(field, path)) return false;
  const key = field[path.length];
  if (ruleText === undefined || typeof key !== 'string' || /\W/.test(key)) return true;
  const usesSelfAsWhole = /\bself\b(?!\.\??\w+\b(?!\())/.test(ruleText);
  return usesSelfAsWhole || ruleText.includes(key);
}
