// The entry point of the console's own page, where it has the whole window and the URL.
import { effect } from '@preact/signals';
import { render } from 'preact';
import { LessonDrawer } from './components/lesson-drawer.tsx';
import { Page, startConsole } from './start-console.tsx';
import { isLabLink } from './state/lab-link.ts';
import { createUrlUpdater, openLinkedChallenge, restoreFromUrl } from './state/url-sync.tsx';

const { app, lessons } = startConsole({
  readLink: () => location.hash.slice(1),
  onFrame: (at) => {
    updateUrl(at);
  },
});
const updateUrl = createUrlUpdater(app, lessons);
openLinkedChallenge(lessons);
addEventListener('hashchange', () => {
  openLinkedChallenge(lessons);
  if (!isLabLink(location.hash)) restoreFromUrl(app, location.hash.slice(1));
});
render(
  <>
    <Page app={app} lessons={lessons} />
    <LessonDrawer app={app} lessons={lessons} />
  </>,
  document.body,
);
const fit = (): void => {
  app.window.value = { width: innerWidth - lessons.widthIn(innerWidth), height: innerHeight };
};
addEventListener('resize', fit);
effect(fit);
