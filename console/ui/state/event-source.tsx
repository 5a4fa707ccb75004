// Connects to the server's event stream. After a reconnect, or if the browser falls behind, the
// stream starts over with a `hello` event.
import type { ConsoleEvent } from '../../events.ts';
import { restoreFromUrl } from './url-sync.tsx';
import type { AppState } from './app-state.tsx';
import type { LessonsState } from './lessons.tsx';
import type { Hello, ListedKeys } from '../../api-types.ts';
import { server } from './server-connection.tsx';

/** The members' last events of a setup arrive and are scheduled within this time. */
const setupEventsDelayMs = 1000;

/**
 * Returns a function that disconnects.
 * @param readLink Returns the permalink of the view to restore.
 */
export function connectEventSource(
  app: AppState,
  lessons: LessonsState,
  readLink: () => string,
): () => void {
  const source = server.openEvents();
  let link = '';
  source.addEventListener('hello', (event: MessageEvent<string>) => {
    // Safe because the server shares these types.
    const hello = JSON.parse(event.data) as Hello;
    // The link can be restored only after the replay.
    link = readLink();
    app.isLinkPending = true;
    app.begin(hello);
    lessons.begin(hello);
    app.isConnected.value = true;
    app.refusal.value = undefined;
  });
  source.addEventListener('events', (event: MessageEvent<string>) => {
    const events = JSON.parse(event.data) as ConsoleEvent[];
    app.handleEvents(events);
    lessons.handleEvents(events);
    // The learner needs the situation as it is now, and not a replay of what led to it.
    if (lessons.challenge.peek() && events.some(({ type }) => type === 'challenge-set-up'))
      window.setTimeout(app.goLive, setupEventsDelayMs);
  });
  // This event marks the end of the replay of buffered events.
  source.addEventListener('now', () => {
    app.finishReplay();
    // The replayed revisions from before the first log entry get their columns with the key list.
    void loadKeys(app).then((listed) => {
      lessons.finishReplay(listed?.keys.flat() ?? []);
      restoreFromUrl(app, link);
      app.isLinkPending = false;
    });
  });
  source.addEventListener('error', () => {
    app.isConnected.value = false;
    // A browser retries after a network error, but not after an error status.
    if (source.readyState === EventSource.CLOSED)
      void readRefusal().then((refusal) => (app.refusal.value = refusal));
  });
  return () => {
    source.close();
  };
}

/** EventSource does not expose a response, so this repeats its request. */
async function readRefusal(): Promise<string> {
  const response = await server.fetch('events').catch(() => undefined);
  if (response?.headers.get('Content-Type')?.startsWith('application/json') !== true) {
    await response?.body?.cancel();
    return 'Reload the page to reconnect.';
  }
  // Safe because the server's errors have a message.
  return ((await response.json()) as { message: string }).message;
}

async function loadKeys(app: AppState): Promise<ListedKeys | undefined> {
  const response = await server.fetch('keys');
  if (!response.ok) return undefined;
  // Safe because the server shares this type.
  const listed = (await response.json()) as ListedKeys;
  app.addListedKeys(listed);
  return listed;
}
