// Parses and formats the values of two flags of test-controller. --ignore keeps an object or a
// field out of the comparison between runs, and --exec gives the result of a command that the
// controller runs in a simulated Pod. A scenario file can hold the same rules.
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.js';
import type { ExecRule } from '../../../apiserver/apimachinery/test-control-types.js';
import { validateInput } from '../../../apiserver/schema/validate-input.js';
import { quoteArgument } from '../../../cluster/terminal-shell.js';
import type { Subject } from './difference.js';
import { listOf } from './field-path.js';
import { kindInKey, nameInKey } from './object-key.js';
import type { IgnoreRule } from './scenario.js';

/** Parses `KIND[/NAME][:FIELD]`, such as `Secret/stamp:data.at`. */
export function parseIgnoreRule(text: string): IgnoreRule {
  const [, kind, name, field] = /^([\w.*-]+)(?:\/([^/:\s]+))?(?::(\S+))?$/.exec(text) ?? [];
  if (kind === undefined) throw new Error('expected KIND[/NAME][:FIELD], as in App:status.checked');
  return { kind, name, field };
}

export function formatIgnoreRule({ kind = '*', name, field }: IgnoreRule): string {
  return kind + (name === undefined ? '' : `/${name}`) + (field === undefined ? '' : `:${field}`);
}

/**
 * Returns the flag that keeps an object or its field from being compared. For the object `Secret
 * default/stamp` and the field `data.at`, it is `--ignore Secret/stamp:data.at`.
 */
export function ignoreFlagFor({ object, field }: Subject): string {
  const rule = {
    kind: kindInKey(object),
    // A colon would start the FIELD, so one in a name such as `system:viewer` becomes a wildcard.
    name: nameInKey(object).replaceAll(':', '*'),
    field: field && listOf(field),
  };
  return `--ignore ${quoteArgument(formatIgnoreRule(rule))}`;
}

/** Parses one rule in YAML or JSON, such as `{match: {command: "pg_isready*"}, stdout: ok}`. */
export function parseExecRule(text: string): ExecRule {
  const sourceName = 'the rule';
  const ignoreWarning = (): void => undefined;
  const documents = readDocuments(Buffer.from(text), sourceName, ignoreWarning);
  if (documents.length !== 1) throw new Error('expected one rule, such as {stdout: ok}');
  return validateInput<ExecRule>('test-rules#execRule', documents[0]?.value);
}
