// Parses --accept.
import { didYouMean } from '../../../runtime/text/suggest.ts';
import type { AcceptRule } from '../model/acceptance.ts';
import { harmlessNoteTypes, limitNoteTypes, warningTypes } from '../model/remark-types.ts';
import { allAssumptions } from '../verdict/assumptions.ts';

/** The types of all warnings and notes. */
const types: readonly string[] = [
  ...[warningTypes, limitNoteTypes, harmlessNoteTypes].flatMap((table) => Object.keys(table)),
  ...new Set(allAssumptions.map(({ name }) => name)),
];

/** Parses `TYPE` or `TYPE=PATTERN`. */
function parseAcceptRule(text: string): AcceptRule {
  const [type = '', ...pattern] = text.split('=');
  if (types.includes(type)) return { type, pattern: pattern.join('=') };
  throw new Error(`no warning or note has the type "${type}"${didYouMean(type, types)}`);
}

/**
 * Parses a comma-separated list of rules. A pattern may contain commas, so a comma in it starts a
 * new rule only before a known type: `drift=a, b,controller-exit` has two rules.
 */
export function parseAcceptRules(text: string): AcceptRule[] {
  const rules: string[] = [];
  for (const part of text.split(',')) {
    const [type = ''] = part.trim().split('=');
    const previous = rules.at(-1);
    const continuesPattern = previous?.includes('=') === true && !types.includes(type);
    if (continuesPattern) rules[rules.length - 1] = `${previous},${part}`;
    else if (part.trim() !== '') rules.push(part);
  }
  return rules.map((rule) => parseAcceptRule(rule.trim()));
}
