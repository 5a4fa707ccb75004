// Types shared by the view model: columns and the capacity of the viewport.
import type { Column } from '../state/records.js';
import type { KeyListItem } from './key-list.js';

/** The state of an entry in one member's log. */
export type EntryState = 'sent' | 'on disk' | 'committed';

export interface ColumnView {
  readonly column: Column;
  /** True once the entry has been applied to the store. */
  readonly isApplied: boolean;
  /** True if the column belongs to the narrated request. */
  readonly isNarrated: boolean;

  /**
   * The entry's state on each member, in member order. Undefined if that member does not have it.
   */
  readonly entryStates: readonly (EntryState | undefined)[];
}

export interface ViewCapacity {
  /** The number of columns that fit between the left edge and `now`. */
  readonly columns: number;
  readonly rows: number;
  readonly watchers: number;
  /** The key browser's visible rows, which replace the keys of recent requests. */
  readonly listed?: readonly KeyListItem[];
}
