// Keeps the URL fragment in sync with the view: the point in time, the key filter, the selected key
// and the request flow view.
import type { Desk } from './app-state.js';
import { linkTo, shownFrom } from './permalink.js';

const writeEveryMs = 300;

/** Builds the URL fragment. It includes the point in time only while playback is paused. */
function addressOf(desk: Desk): string {
  const { chosen, filter, isFollowing, isPlaying, director, picture } = desk;
  const query = new URLSearchParams(isPlaying.value ? '' : linkTo(director.memory, picture.value));
  if (filter.value !== undefined) query.set('open', filter.value);
  if (chosen.value?.type === 'key') query.set('key', chosen.value.key);
  if (isFollowing.value) query.set('follow', '1');
  return `#${query.toString()}`;
}

/**
 * Restores the view from the URL. It must be called after the buffered events have been replayed.
 */
export function openAddress(desk: Desk): void {
  const link = location.hash.slice(1);
  const query = new URLSearchParams(link);
  const linked = link === '' ? undefined : shownFrom(desk.director, link);
  if (linked !== undefined) desk.goTo(linked);
  const [open, key] = [query.get('open'), query.get('key')];
  if (open !== null) desk.open(open);
  if (key !== null) desk.choose({ type: 'key', key });
  desk.isFollowing.value = query.get('follow') === '1';
}

/** Returns a function that updates the URL. It is meant to be called on every animation frame. */
export function addressWriter(desk: Desk): (at: number) => void {
  let [written, next] = [location.hash, 0];
  return (at) => {
    if (at < next || !desk.isConnected.value) return;
    next = at + writeEveryMs;
    const address = addressOf(desk);
    if (address === written) return;
    written = address;
    history.replaceState(undefined, '', address);
  };
}
