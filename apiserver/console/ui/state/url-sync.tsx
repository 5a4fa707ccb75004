// The address of the page leads back to what is seen: the moment, an open folder, a chosen key, the line.
import type { Desk } from './app-state.js';
import { linkTo, shownFrom } from './permalink.js';

const writeEveryMs = 300;

/** Live there is no moment to come back to, only the view. */
function addressOf(desk: Desk): string {
  const { chosen, filter, isFollowing, isPlaying, director, picture } = desk;
  const query = new URLSearchParams(isPlaying.value ? '' : linkTo(director.memory, picture.value));
  if (filter.value !== undefined) query.set('open', filter.value);
  if (chosen.value?.type === 'key') query.set('key', chosen.value.key);
  if (isFollowing.value) query.set('follow', '1');
  return `#${query.toString()}`;
}

/** Once all that was before is known. */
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

/** To be called with each frame. */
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
