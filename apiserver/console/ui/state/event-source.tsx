// Connects to the server's event stream. After a reconnect, or if the browser falls behind, the
// stream starts over with a `hello` event.
import type { Fact } from '../../events.js';
import { openAddress } from './url-sync.js';
import type { Desk } from './app-state.js';
import type { Lessons } from './lessons.js';
import type { Hello, ListedKeys } from './api-types.js';

export function listen(desk: Desk, lessons: Lessons): void {
  const events = new EventSource('events');
  events.addEventListener('hello', (event: MessageEvent<string>) => {
    // Safe because the server shares these types.
    const hello = JSON.parse(event.data) as Hello;
    desk.begin(hello);
    lessons.begin(hello);
    desk.isConnected.value = true;
    void list(desk);
  });
  events.addEventListener('facts', (event: MessageEvent<string>) => {
    const facts = JSON.parse(event.data) as Fact[];
    desk.hear(facts);
    lessons.hear(facts);
  });
  // This event marks the end of the replay of buffered events.
  events.addEventListener('now', () => {
    desk.openNow();
    openAddress(desk);
  });
  events.addEventListener('error', () => {
    desk.isConnected.value = false;
  });
}

async function list(desk: Desk): Promise<void> {
  const answer = await fetch('keys');
  if (answer.ok) desk.list((await answer.json()) as ListedKeys);
}
