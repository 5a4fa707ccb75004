// Lists the types of test-controller's warnings and notes, and parses --accept. With
// --fail-on-warning or --fail-on-note, they fail the test unless a rule accepts them. For example,
// `--accept 'drift=ConfigMap *'` accepts each `drift` warning about a ConfigMap.
import { didYouMean } from '../../../runtime/suggest.js';
import { matchesPattern } from '../../../runtime/wildcard.js';
import type { Note } from '../../report.js';

const warningTypes = [
  'controller-exit',
  'exit-not-repeated',
  'left-after-deletion',
  'still-terminating',
  'status-after-restart',
  'other-command',
  'depends-on-history',
  'stale-rollback',
  'fresh-creation',
  'drift',
  'upgrade-leftover',
] as const;

const noteTypes = [
  'empty-is-unset',
  'newer-generation',
  'varying-number',
  'deleted-owner',
  'unknown-generated-name',
  'stale-repeats-work',
  'periodic-write',
  'deleted-before-seen',
  'upgrade-metadata',
  'scheduled-work',
  'similar-writes',
  'clean-runs-stuck',
  'watched-never-written',
  'unknown-kind',
  'kustomization-not-rendered',
  'webhook-not-called',
  'not-as-in-pod',
  'object-stays-deleted',
  'sample-defined-twice',
  'sample-already-installed',
] as const;

export type WarningType = (typeof warningTypes)[number];
export type NoteType = (typeof noteTypes)[number];

/** A note in the report of a sweep, which is one invocation of test-controller. */
export interface SweepNote extends Note {
  /** The note's type, by which --accept names it. Each note states something that was assumed. */
  readonly assumption: NoteType;
}

const types: readonly string[] = [...warningTypes, ...noteTypes];

export interface AcceptRule {
  readonly type: string;
  /** The start of the message, in which `*` stands for any text. */
  readonly pattern: string;
}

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

/**
 * A rule covers its own type. One for `controller-exit` also covers the milder `exit-not-repeated`,
 * in which the controller exited once, but not when the run was repeated.
 */
const coversType = (rule: AcceptRule, type: string): boolean =>
  rule.type === type || (rule.type === 'controller-exit' && type === 'exit-not-repeated');

export const isAccepted = (rules: readonly AcceptRule[], type: string, message: string): boolean =>
  rules.some((rule) => coversType(rule, type) && matchesPattern(`${rule.pattern}*`, message));
