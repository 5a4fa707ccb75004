// Reads the file of --test-rules-file. It can have several YAML documents.
import { within } from '../../runtime/options/fields.ts';
import { readEachDocument, validateInput } from '../../apiserver/schema/validate-input.ts';
import { parseFaultRule } from './parse.ts';
import type { ExecRule, FaultRule } from '../../apiserver/apimachinery/test-control-types.ts';

export interface Rules {
  readonly faults: readonly FaultRule[];
  readonly exec: readonly ExecRule[];
}

/** @throws Error that names the rule and the field. */
export function parseRulesFile(text: string, path: string): Rules {
  const faults: FaultRule[] = [];
  const exec: ExecRule[] = [];
  readEachDocument(text, path, (document) => {
    const rules = validateInput<Partial<Rules>>('test-rules', document);
    for (const [index, rule] of (rules.faults ?? []).entries())
      faults.push(within(`faults[${index}]`, () => parseFaultRule(rule)));
    exec.push(...(rules.exec ?? []));
  });
  if (faults.length + exec.length === 0) throw new Error('the file has no rules');
  return { faults, exec };
}
