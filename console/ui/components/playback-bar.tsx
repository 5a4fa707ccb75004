// The playback bar: play and step buttons, the time slider with its chapters, and the settings.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { AppState } from '../state/app-state.tsx';
import type { LessonsState } from '../state/lessons.tsx';
import { chapters } from '../playback/chapters.ts';
import type { Layout } from '../view-model/timeline-layout.ts';
import { SettingsMenu } from './view-tabs.tsx';
import { inPixels } from './shapes.tsx';
import { widthOf } from './labels.tsx';

const icons = {
  Play: 'M5 3l10 6-10 6z',
  Pause: 'M4 3h3.5v12H4zM10.5 3H14v12h-3.5z',
  'Previous step': 'M3 3h2v12H3zM15 3v12L6 9z',
  'Next step': 'M13 3h2v12h-2zM3 3v12l9-6z',
};

const IconButton = ({ label, onClick }: { label: keyof typeof icons; onClick: () => void }) => (
  <button type="button" aria-label={label} onClick={onClick}>
    <svg viewBox="0 0 18 18" aria-hidden="true">
      <path d={icons[label]} />
    </svg>
  </button>
);

const fontSizeOf = ({ fontSize, minFontSize }: Layout): number => Math.max(fontSize, minFontSize);

interface PlaybackBarProps {
  readonly app: AppState;
  readonly lessons: LessonsState;
}

export function PlaybackBar({ app, lessons }: PlaybackBarProps) {
  const { pad, barY, isNarrow } = app.layout.value;
  const fontSize = fontSizeOf(app.layout.value);
  const isPlaying = app.isPlaying.value;
  const style = inPixels({ left: pad, right: pad, top: barY, fontSize });
  const { schedule } = app.scheduler;
  const isBehind = schedule.end - app.playbackTime.value > 3 || !isPlaying;
  return (
    <footer id="bar" class={isNarrow ? 'narrow' : ''} style={style}>
      <IconButton label={isPlaying ? 'Pause' : 'Play'} onClick={app.togglePlay} />
      <span class="steps">
        <IconButton label="Previous step" onClick={app.step.bind(app, -1)} />
        <IconButton label="Next step" onClick={app.step.bind(app, 1)} />
      </span>
      <TimeSlider app={app} />
      <button type="button" class={isBehind ? 'live' : 'live is-now'} onClick={app.goLive}>
        {app.isConnected.value ? 'Live' : 'Offline'}
      </button>
      <SettingsMenu app={app} />
      <button
        type="button"
        class="outlined"
        aria-pressed={lessons.isOpen.value}
        title="Show or hide the lessons (l)"
        onClick={lessons.toggle}
      >
        Lessons
      </button>
    </footer>
  );
}

function TimeSlider({ app }: { readonly app: AppState }) {
  const { schedule, eventStore } = app.scheduler;
  const playbackTime = app.playbackTime.value;
  const end = Math.max(schedule.end, schedule.start + 1);
  const earlierColumns = Math.min(
    30,
    Math.max(0, (schedule.scrolls[0]?.columnNumber ?? 0) - eventStore.firstColumnNumber - 1),
  );
  const first = schedule.start - earlierColumns;
  const toPercent = (at: number): string => `${(Math.max(0, at - first) / (end - first)) * 100}%`;
  const { isNarrow } = app.layout.value;
  const fontSize = fontSizeOf(app.layout.value);
  const slider = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    setWidth(slider.current?.clientWidth ?? 0);
  }, [app.layout.value]);
  const range = { first, end, width, widthOf: (title: string) => widthOf(title, fontSize) };
  const marks = isNarrow ? [] : chapters(schedule, eventStore, range);
  const current = marks.find(
    ({ from, until }) => from <= playbackTime + 0.01 && playbackTime < until,
  );
  return (
    <div id="time" ref={slider}>
      <input
        type="range"
        aria-label="Time"
        aria-valuetext={`revision ${app.frame.value.revision}`}
        min={first}
        max={end}
        step={0.01}
        value={playbackTime}
        style={{ '--at': toPercent(playbackTime) }}
        onInput={({ currentTarget }) => {
          app.goTo(Number(currentTarget.value));
        }}
      />
      {marks.map((mark) => (
        <button
          key={mark.from}
          type="button"
          aria-current={mark === current}
          style={inPixels({ left: mark.x })}
          onClick={() => {
            app.goTo(mark.from, true);
          }}
        >
          {mark.title}
        </button>
      ))}
    </div>
  );
}
