// What parts of the picture have in common: its columns, and how much of it the viewer has room for.
import type { Column } from '../state/records.js';
import type { Listed } from './key-list.js';

/** Of an entry in one member's log. */
export type Square = 'sent' | 'on disk' | 'committed';

export interface ColumnNow {
  readonly column: Column;
  /** It counts: what it wrote is in the registry. */
  readonly isApplied: boolean;
  /** It is still being made, at `now`. */
  readonly isNew: boolean;
  /** Its first entry of a term. */
  readonly beginsTerm: boolean;
  /** In the order of the members; undefined: that member does not have it. */
  readonly squares: readonly (Square | undefined)[];
}

export interface View {
  /** Columns that fit between the left edge and `now`. */
  readonly columns: number;
  readonly rows: number;
  readonly watchers: number;
  /** The part of the whole registry that the viewer looks at, in place of the keys that the story is about. */
  readonly listed?: readonly Listed[];
}
