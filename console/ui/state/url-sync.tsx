// Keeps the URL fragment in sync with the view: the point in time, the tab, the key filter, the
// selected key or change, and the open challenge.
import { challenges } from '../../lessons/challenges/challenges.ts';
import type { LessonsState } from './lessons.tsx';
import { views, type AppState } from './app-state.tsx';
import { isLabLink } from './lab-link.ts';
import { buildPermalink, resolvePermalink } from './permalink.ts';

const updateIntervalMs = 300;

/** Builds the URL fragment. It includes the point in time only while playback is paused. */
function buildFragment(app: AppState, { challenge }: LessonsState): string {
  const { selection, keyFilter, isFlowView, isPlaying, scheduler, frame } = app;
  const query = new URLSearchParams(
    isPlaying.value ? '' : buildPermalink(scheduler.eventStore, frame.value),
  );
  // Without a view in the link, the server decides on which one the console opens.
  if (app.view.value !== 'timeline' || app.hello.value?.opensOn !== undefined)
    query.set('view', app.view.value);
  if (keyFilter.value !== undefined) query.set('open', keyFilter.value);
  if (selection.value && 'key' in selection.value) query.set('key', selection.value.key);
  if (selection.value?.type === 'change') query.set('change', String(selection.value.revision));
  if (isFlowView.value && !app.isFlowTemporary) query.set('follow', '1');
  if (challenge.value) query.set('challenge', String(challenges.indexOf(challenge.value) + 1));
  return `#${query.toString()}`;
}

/**
 * Restores the view from a URL fragment. The buffered events and the keys must have arrived.
 */
export function restoreFromUrl(app: AppState, link: string): void {
  if (link === '') return;
  const query = new URLSearchParams(link);
  const linked = resolvePermalink(app.scheduler, link);
  if (linked !== undefined) app.goTo(linked);
  const [open, key] = [query.get('open'), query.get('key')];
  const view = views.find((it) => it === query.get('view'));
  if (view !== undefined) app.view.value = view;
  if (view !== undefined || open !== null) app.openKeyBrowser(open ?? undefined);
  const revision = Number(query.get('change'));
  if (key !== null)
    app.select(revision > 0 ? { type: 'change', key, revision } : { type: 'key', key });
  app.isFlowView.value = query.get('follow') === '1';
}

export function openLinkedChallenge(lessons: LessonsState): void {
  const number = Number(new URLSearchParams(location.hash.slice(1)).get('challenge'));
  const challenge = challenges[number - 1];
  if (challenge === undefined) return;
  lessons.select(challenge.title);
  lessons.isOpen.value = true;
}

/** Returns a function that updates the URL. It is meant to be called on every animation frame. */
export function createUrlUpdater(app: AppState, lessons: LessonsState): (at: number) => void {
  let lastFragment = location.hash;
  let nextUpdateAt = 0;
  return (at) => {
    if (at < nextUpdateAt || !app.isConnected.value || app.isLinkPending) return;
    // While the lab is open, the fragment holds its state.
    if (isLabLink(location.hash)) return;
    nextUpdateAt = at + updateIntervalMs;
    const fragment = buildFragment(app, lessons);
    if (fragment === lastFragment) return;
    lastFragment = fragment;
    history.replaceState(undefined, '', fragment);
  };
}
