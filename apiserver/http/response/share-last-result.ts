import { areListsEqual } from '../../../runtime/collections/collections.ts';

type Frames = readonly Uint8Array[];

/**
 * Caches the last result of `join`. Watchers that are served one after another have usually missed
 * the same events, so they can share one copy. Frames are compared by identity, and neither they
 * nor their list may change afterwards.
 */
export function shareLastResult<Result>(
  join: (frames: Frames) => Result,
): (frames: Frames) => Result {
  let last: { readonly frames: Frames; readonly result: Result } | undefined;
  return (frames) => {
    if (last === undefined || !areListsEqual(last.frames, frames))
      last = { frames, result: join(frames) };
    return last.result;
  };
}
