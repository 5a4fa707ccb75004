// The flags --ignore and --exec, which add the rules of a scenario file to any scenario.
import { readDocuments } from '../../apiserver/apimachinery/manifest-reader.js';
import { shellQuote } from '../../apiserver/apimachinery/shell-quote.js';
import type { ExecRule } from '../../apiserver/apimachinery/test-control-types.js';
import { validateInput } from '../../apiserver/schema/validate-input.js';
import type { Subject } from './difference.js';
import type { IgnoreRule } from './scenario.js';
import { nameInKey } from './state.js';

/** Parses `KIND[/NAME][:FIELD]`, such as `Secret/stamp:data.at`. */
export function parseIgnoreRule(text: string): IgnoreRule {
  const [, kind, name, field] = /^([\w.*-]+)(?:\/([^/:\s]+))?(?::(\S+))?$/.exec(text) ?? [];
  if (kind === undefined) throw new Error('expected KIND[/NAME][:FIELD], as in App:status.checked');
  return { kind, name, field };
}

export function formatIgnoreRule({ kind = '*', name, field }: IgnoreRule): string {
  return kind + (name === undefined ? '' : `/${name}`) + (field === undefined ? '' : `:${field}`);
}

/** Returns the flag that keeps an object or its field from being compared. */
export function ignoreFlagFor({ object, field }: Subject): string {
  const rule = {
    kind: object.replace(/ .*/, ''),
    // The names of some RBAC objects have colons, and a wildcard matches those too.
    name: nameInKey(object).replaceAll(':', '*'),
    // A path such as `spec.rules[*] as a whole` stands for its list.
    field: field?.replace(/\[\*\] .*/, ''),
  };
  return `--ignore ${shellQuote(formatIgnoreRule(rule))}`;
}

/** Parses one rule in YAML or JSON, such as `{match: {command: "pg_isready*"}, stdout: ok}`. */
export function parseExecRule(text: string): ExecRule {
  const documents = readDocuments(Buffer.from(text), 'the rule', () => undefined);
  if (documents.length !== 1) throw new Error('expected one rule, such as {stdout: ok}');
  return validateInput<ExecRule>('test-rules#execRule', documents[0]?.value);
}
