// The UI's entry point. It renders the caption, the timeline or request flow view, and the playback
// bar.
import { effect } from '@preact/signals';
import { render } from 'preact';
import { addressWriter } from './state/url-sync.js';
import { Bar } from './components/playback-bar.js';
import { Desk } from './state/app-state.js';
import { Drawer } from './components/lesson-drawer.js';
import { Lessons } from './state/lessons.js';
import { listen } from './state/event-source.js';
import { followKeys, followPointer } from './components/input-handlers.js';
import { drawn } from './components/timeline/context.js';
import { Line } from './components/request-flow/request-flow.js';
import { Score } from './components/timeline/timeline.js';
import { Faults } from './components/fault-buttons.js';
import { Tell } from './components/caption.js';

function Page({ desk }: { readonly desk: Desk }) {
  const { width, height, scale } = desk.layout.value;
  const style = { width: `${width}px`, height: `${height}px`, transform: `scale(${scale})` };
  return (
    <main style={style}>
      {desk.isFollowing.value ? <Line desk={desk} /> : <Score desk={desk} />}
      <Tell desk={desk} />
      <Faults {...drawn(desk)} />
      <Filter desk={desk} />
      <Complaint desk={desk} />
      <Bar desk={desk} lessons={lessons} />
    </main>
  );
}

/** Shows the server's last error message, or a notice that the connection was lost. */
function Complaint({ desk }: { readonly desk: Desk }) {
  const isLost = desk.hello.value !== undefined && !desk.isConnected.value;
  const text = isLost
    ? 'The server is gone. This is the last that was heard; the page goes on when it is back.'
    : desk.complaint.value;
  if (text === '') return null;
  return (
    <p id="complaint" role="alert">
      {text}
    </p>
  );
}

/** The key filter input, which the slash key opens. Matching keys become timeline rows. */
function Filter({ desk }: { readonly desk: Desk }) {
  const { pad, ruler, text, left } = desk.layout.value;
  const filter = desk.filter.value;
  if (filter === undefined) return null;
  const style = {
    left: `${pad}px`,
    top: `${ruler - 14}px`,
    width: `${Math.max(200, left - pad - 90)}px`,
    fontSize: `${text}px`,
  };
  const folder = filter.endsWith('/') ? `/registry/${filter}` : undefined;
  return (
    <>
      <input
        id="filter"
        type="search"
        aria-label="Filter the keys"
        placeholder="/registry/ …"
        style={style}
        value={filter}
        ref={(input) => {
          input?.focus();
        }}
        onInput={({ currentTarget }) => {
          desk.open(currentTarget.value);
        }}
      />
      {folder !== undefined && (
        <button
          id="as-table"
          type="button"
          style={{ left: `${left - 78}px`, top: `${ruler - 11}px`, fontSize: `${text - 1}px` }}
          onClick={() => {
            desk.choose({ type: 'table', folder });
          }}
        >
          As a table
        </button>
      )}
    </>
  );
}

const desk = new Desk();
const lessons = new Lessons();
const dark = matchMedia('(prefers-color-scheme: dark)').matches;
desk.isDark.value = dark;
document.documentElement.dataset['theme'] = dark ? 'dark' : 'light';
render(
  <>
    <Page desk={desk} />
    <Drawer desk={desk} lessons={lessons} />
  </>,
  document.body,
);
followKeys(desk, lessons);
followPointer(desk);
const fit = (): void => {
  desk.window.value = { width: innerWidth - lessons.widthIn(innerWidth), height: innerHeight };
};
addEventListener('resize', fit);
effect(fit);
const writeAddress = addressWriter(desk);
const frame = (at: number): void => {
  desk.onAnimationFrame(at);
  writeAddress(at);
  requestAnimationFrame(frame);
};
requestAnimationFrame(frame);
listen(desk, lessons);
