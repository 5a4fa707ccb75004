// The values from which the columns and rows of a frame are computed.
import type { Time } from '../../events.ts';
import type { KeyListItem } from './key-list.ts';
import type { RequestPosition } from './request-position.ts';

export interface ViewCapacity {
  /** The number of columns that fit between the left edge and `now`. */
  readonly columns: number;
  readonly rows: number;
  readonly watchers: number;
  /** The key browser's visible rows, which replace the keys of recent requests. */
  readonly listed?: readonly KeyListItem[];
}

/** `realTime` is 0 while playback is before the first event, where columns have no timestamps. */
export interface Playhead {
  readonly playbackTime: number;
  readonly realTime: Time;
  /** The column position at `now`, which is fractional while the timeline scrolls. */
  readonly position: number;
  /** The number of columns that are drawn as one. */
  readonly groupSize: number;
  /** The revision of the last applied column. */
  readonly revision: number;
  /**
   * The revision at which keys are read. It includes the writes that follow `revision` without a
   * column, after which a quiet server may have compacted `revision` itself.
   */
  readonly storeRevision: number;
  /** The request that is being narrated. */
  readonly narrated: RequestPosition | undefined;
}

export interface FrameContext extends Playhead {
  /** The number of the column at the left edge. */
  readonly first: number;
  readonly view: ViewCapacity;
}
