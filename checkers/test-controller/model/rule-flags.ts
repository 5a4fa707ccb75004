// Parses and formats the values of three flags of test-controller. --ignore keeps an object or a
// field out of the comparison between runs, --exec gives the result of a command that the controller
// runs in a simulated Pod, and --pod-program runs a local program in place of a container. A scenario
// file can hold the same rules.
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.ts';
import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import type { ExecRule } from '../../../apiserver/apimachinery/test-control-types.ts';
import { validateInput } from '../../../apiserver/schema/validate-input.ts';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { InputError } from '../../../runtime/options/fields.ts';
import type { Subject } from './difference.ts';
import { listOf } from './field-path.ts';
import { kindInKey, nameInKey } from './object-key.ts';
import type { IgnoreRule, PodProgramRule } from './scenario.ts';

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
export const parseExecRule = (text: string): ExecRule =>
  validateInput<ExecRule>('test-rules#execRule', readRule(text, '{stdout: ok}'));

/** A rule as the user writes it. */
export type PodProgramEntry = Omit<PodProgramRule, 'directory'>;

/** Parses one rule in YAML or JSON, whose paths are relative to the working directory. */
export function parsePodProgramRule(text: string): PodProgramRule {
  const rule = readRule(text, '{match: {image: "*/etcd:*"}, program: etcd}');
  return toPodProgramRule(validateInput<PodProgramEntry>('scenario#podProgram', rule), '.');
}

/** @throws InputError unless the entry names what to run in exactly one way. */
export function toPodProgramRule(entry: PodProgramEntry, directory: string): PodProgramRule {
  if ((entry.program === undefined) === (entry.command === undefined))
    throw new InputError('a Pod program needs either "program" or "command"');
  return { ...entry, directory };
}

function readRule(text: string, example: string): Json | undefined {
  const sourceName = 'the rule';
  const ignoreWarning = (): void => undefined;
  const documents = readDocuments(Buffer.from(text), sourceName, ignoreWarning);
  if (documents.length !== 1) throw new Error(`expected one rule, such as ${example}`);
  return documents[0]?.value;
}
