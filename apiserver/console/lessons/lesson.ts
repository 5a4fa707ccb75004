// The lesson format and the matching of step conditions. Each lesson is a data file, from which the
// UI's drawer and docs/lessons/ are generated. A step completes when the cluster performs an
// action, regardless of the command that caused it.
import type { Order } from '../events.js';
import type { Deed } from './action-detector.js';

export interface Lesson {
  readonly title: string;
  readonly minutes: number;
  /** The introduction, shown before the first step. */
  readonly about: string;
  readonly steps: readonly Step[];
  /** Set if the lesson needs the three killable members of `frontdesk learn`. */
  readonly needs?: 'members';
  /** Set if the UI shows write latency during the lesson. */
  readonly measures?: true;
  /** A command that deletes the lesson's objects, so that it can be repeated. */
  readonly again?: string;
}

/** One step of a lesson. Its texts may use Markdown `code` and [links](https://…). */
export interface Step {
  /** Explains what is about to happen and what to look at. */
  readonly before: string;
  /** A one-line shell command. */
  readonly command: string;
  /** The equivalent control command, which the UI offers as a button. */
  readonly order?: Order;
  readonly until: Wanted;
  /** Explains the result. It must be true however the step was completed. */
  readonly after: string;
}

/** Matches one value, any of several values, or a number with a lower bound. */
type Match<Value> =
  Value | readonly Value[] | (Value extends number ? { readonly atLeast: number } : never);

/** Matches an action that has these properties. Omitted properties match anything. */
export type Wanted = Deed extends infer Each
  ? Each extends Deed
    ? { readonly type: Each['type']; readonly times?: number } & {
        readonly [Name in Exclude<keyof Each, 'type' | 'at'>]?: Match<Each[Name]>;
      }
    : never
  : never;

export function isWanted(deed: Deed, wanted: Wanted): boolean {
  const found: Readonly<Record<string, unknown>> = { ...deed };
  return Object.entries(wanted).every(
    ([name, match]) => name === 'times' || isMatch(found[name], match),
  );
}

function isMatch(value: unknown, match: unknown): boolean {
  if (Array.isArray(match)) return match.includes(value);
  if (typeof match !== 'object' || match === null || !('atLeast' in match)) return value === match;
  return typeof value === 'number' && value >= Number(match.atLeast);
}
