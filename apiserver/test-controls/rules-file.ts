// Reads the file of --test-rules-file.
import { eachItem, fieldsOf } from '../../runtime/fields.js';
import { parseYamlDocument } from '../apimachinery/yaml/yaml.js';
import { parseExecRule } from './exec-scripts.js';
import { parseFaultRule } from './parse.js';
import type { ExecRule, FaultRule } from './types.js';

export interface Rules {
  readonly faults: readonly FaultRule[];
  readonly exec: readonly ExecRule[];
}

/** @throws Error that names the rule and the field. */
export function parseRulesFile(text: string): Rules {
  const field = fieldsOf(parseYamlDocument(text) ?? {}, 'rules file', ['faults', 'exec']);
  return {
    faults: field('faults', eachItem('faults', parseFaultRule)) ?? [],
    exec: field('exec', eachItem('exec', parseExecRule)) ?? [],
  };
}
