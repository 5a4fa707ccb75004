// Reads the file of --test-rules-file.
import { eachItem, fieldsOf } from '../../runtime/fields.js';
import { parseYamlDocument } from '../apimachinery/yaml/yaml.js';
import { parseFaultRule } from './parse.js';
import type { FaultRule } from './types.js';

export interface Rules {
  readonly faults: readonly FaultRule[];
}

/** @throws Error that names the rule and the field. */
export function parseRulesFile(text: string): Rules {
  const field = fieldsOf(parseYamlDocument(text) ?? {}, 'rules file', ['faults']);
  return { faults: field('faults', eachItem('faults', parseFaultRule)) ?? [] };
}
