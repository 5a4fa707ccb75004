// The names of the warnings and notes, and the rules of --accept.
import { list } from '../../cluster/flags/parser/value-parsers.js';
import { didYouMean } from '../../runtime/suggest.js';
import { matchesPattern } from '../../runtime/wildcard.js';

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
] as const;

export type WarningType = (typeof warningTypes)[number];
export type NoteType = (typeof noteTypes)[number];

export interface AcceptRule {
  readonly type: string;
  /** The start of the message, in which `*` stands for any text. */
  readonly pattern: string;
}

/** Parses `TYPE` or `TYPE=PATTERN`. */
function parseAcceptRule(text: string): AcceptRule {
  const [type = '', ...pattern] = text.split('=');
  const types: readonly string[] = [...warningTypes, ...noteTypes];
  if (types.includes(type)) return { type, pattern: pattern.join('=') };
  throw new Error(`no warning or note has the type "${type}"${didYouMean(type, types)}`);
}

export const parseAcceptRules = (text: string): AcceptRule[] => list(text).map(parseAcceptRule);

/** A user who accepts the exits that repeat also accepts those that do not. */
const coversType = (rule: AcceptRule, type: string): boolean =>
  rule.type === type || (rule.type === 'controller-exit' && type === 'exit-not-repeated');

export const isAccepted = (rules: readonly AcceptRule[], type: string, message: string): boolean =>
  rules.some((rule) => coversType(rule, type) && matchesPattern(`${rule.pattern}*`, message));
