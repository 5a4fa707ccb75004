// Lesson: what a lesson is made of, and when a step of it is done. Lessons are data, one file each; the page's drawer and docs/lessons/
// are made from them. A step waits for something that the real store did, not for words that somebody typed. Read next: action-detector.ts.
import type { Order } from '../events.js';
import type { Deed } from './action-detector.js';

export interface Lesson {
  readonly title: string;
  readonly minutes: number;
  /** What it is about, before anything is done. */
  readonly about: string;
  readonly steps: readonly Step[];
  /** Three members whose processes can be stopped: those of `frontdesk learn`. */
  readonly needs?: 'members';
  /** How long writes take is told while it is open. */
  readonly measures?: true;
  /** Removes what the steps have made, so that they can be done again. */
  readonly again?: string;
}

/** Texts are sentences with `code` and [links](https://…), as in Markdown. */
export interface Step {
  /** What is about to happen, and what to look at. */
  readonly before: string;
  /** One line for a terminal. */
  readonly command: string;
  /** The same by a button of the page. */
  readonly order?: Order;
  readonly until: Wanted;
  /** What has happened; true however it was done. */
  readonly after: string;
}

/** One value, one of some, or a number that is big enough. */
type Match<Value> =
  Value | readonly Value[] | (Value extends number ? { readonly atLeast: number } : never);

/** A deed with these properties; those that are not named do not matter. */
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
