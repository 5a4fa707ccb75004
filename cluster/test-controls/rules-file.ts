// Reads the file of --test-rules-file. It can have several YAML documents.
import { eachItem, fieldsOf } from '../../runtime/fields.js';
import { readDocuments } from '../../apiserver/apimachinery/manifest-reader.js';
import { parseExecRule } from './exec-scripts.js';
import { parseFaultRule } from './parse.js';
import type { ExecRule, FaultRule } from '../../apiserver/apimachinery/test-control-types.js';

export interface Rules {
  readonly faults: readonly FaultRule[];
  readonly exec: readonly ExecRule[];
}

/** @throws Error that names the rule and the field. */
export function parseRulesFile(text: string, path: string): Rules {
  const documents = readDocuments(Buffer.from(text), path).map(({ value }) =>
    fieldsOf(value, 'rules file', ['faults', 'exec']),
  );
  const faults = documents.flatMap(
    (field) => field('faults', eachItem('faults', parseFaultRule)) ?? [],
  );
  const exec = documents.flatMap((field) => field('exec', eachItem('exec', parseExecRule)) ?? []);
  if (faults.length + exec.length === 0) throw new Error('the file has no rules');
  return { faults, exec };
}
