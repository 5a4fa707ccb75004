// The playback bar: play and step buttons, the time slider with its chapters, the speed, and
// display options.
import type { Desk } from '../state/app-state.js';
import type { Lessons } from '../state/lessons.js';
import { chapters } from '../playback/chapters.js';
import { paces } from '../playback/player.js';

const icons = {
  play: 'M5 3l10 6-10 6z',
  pause: 'M4 3h3.5v12H4zM10.5 3H14v12h-3.5z',
  back: 'M3 3h2v12H3zM15 3v12L6 9z',
  next: 'M13 3h2v12h-2zM3 3v12l9-6z',
};

const Icon = ({ is }: { readonly is: keyof typeof icons }) => (
  <svg viewBox="0 0 18 18" aria-hidden="true">
    <path d={icons[is]} />
  </svg>
);

interface Shown {
  readonly desk: Desk;
  readonly lessons: Lessons;
}

export function Bar({ desk, lessons }: Shown) {
  const { pad, bar, text, isNarrow } = desk.layout.value;
  const isPlaying = desk.isPlaying.value;
  const style = { left: `${pad}px`, right: `${pad}px`, top: `${bar}px`, fontSize: `${text}px` };
  const { programme } = desk.director;
  const isBehind = programme.end - desk.shown.value > 3 || !isPlaying;
  return (
    <footer id="bar" class={isNarrow ? 'narrow' : ''} style={style}>
      <button
        id="play"
        type="button"
        aria-label={isPlaying ? 'Pause' : 'Play'}
        onClick={() => {
          desk.play();
        }}
      >
        <Icon is={isPlaying ? 'pause' : 'play'} />
      </button>
      <span class="steps">
        <button
          type="button"
          aria-label="One step back"
          onClick={() => {
            desk.step(-1);
          }}
        >
          <Icon is="back" />
        </button>
        <button
          type="button"
          aria-label="One step on"
          onClick={() => {
            desk.step(1);
          }}
        >
          <Icon is="next" />
        </button>
      </span>
      <Time desk={desk} />
      <button
        type="button"
        class={isBehind ? 'live' : 'live is-now'}
        onClick={() => {
          desk.goLive();
        }}
      >
        {desk.isConnected.value ? 'Live' : 'Lost'}
      </button>
      <Looks desk={desk} lessons={lessons} />
    </footer>
  );
}

const Speed = ({ desk }: Pick<Shown, 'desk'>) => (
  <select
    aria-label="Speed"
    value={paces.indexOf(desk.pace.value)}
    onChange={({ currentTarget }) => {
      desk.pace.value = paces[Number(currentTarget.value)] ?? desk.pace.value;
      currentTarget.blur();
    }}
  >
    {paces.map(({ label }, n) => (
      <option key={label} value={n}>
        {label}
      </option>
    ))}
  </select>
);

function Looks({ desk, lessons }: Shown) {
  const root = document.documentElement;
  const isDark = desk.isDark.value;
  return (
    <>
      <Speed desk={desk} />
      <button
        type="button"
        title="One request from left to right (f)"
        aria-pressed={desk.isFollowing.value}
        onClick={() => {
          desk.isFollowing.value = !desk.isFollowing.value;
        }}
      >
        Follow
      </button>
      {!desk.layout.value.isNarrow && (
        <button
          type="button"
          aria-pressed={desk.isProjector.value}
          onClick={() => {
            desk.isProjector.value = !desk.isProjector.value;
          }}
        >
          Large
        </button>
      )}
      <button
        type="button"
        onClick={() => {
          desk.isDark.value = !isDark;
          root.dataset['theme'] = isDark ? 'light' : 'dark';
        }}
      >
        {isDark ? 'Light' : 'Dark'}
      </button>
      <button
        type="button"
        aria-pressed={lessons.isOpen.value}
        title="Key: l"
        onClick={() => {
          lessons.toggle();
        }}
      >
        Lessons
      </button>
    </>
  );
}

function Time({ desk }: { readonly desk: Desk }) {
  const { programme, memory } = desk.director;
  const shown = desk.shown.value;
  const end = Math.max(programme.end, programme.start + 1);
  const older = Math.min(
    30,
    Math.max(0, (programme.shifts[0]?.place ?? 0) - memory.firstPlace - 1),
  );
  const first = programme.start - older;
  const share = (at: number): string => `${(Math.max(0, at - first) / (end - first)) * 100}%`;
  const { width, isNarrow } = desk.layout.value;
  const marks = isNarrow ? [] : chapters(programme, memory, { first, end, width: width - 560 });
  const current = marks.findLast(({ from }) => from <= shown + 0.01);
  return (
    <div id="time">
      <input
        type="range"
        aria-label="Time"
        aria-valuetext={`revision ${desk.picture.value.revision}`}
        min={first}
        max={end}
        step={0.01}
        value={shown}
        style={{ '--at': share(shown) }}
        onInput={({ currentTarget }) => {
          desk.goTo(Number(currentTarget.value));
        }}
      />
      {marks.map((mark) => (
        <button
          key={mark.from}
          type="button"
          aria-current={mark === current}
          style={{ left: share(mark.from) }}
          onClick={() => {
            desk.goTo(mark.from, true);
          }}
        >
          {mark.title}
        </button>
      ))}
    </div>
  );
}
