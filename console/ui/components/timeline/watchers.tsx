// The timeline's watcher rows, with one dot for each delivered change.
import { easedProgress, lerp } from '../../playback/animation.js';
import { truncateToWidth, widthOf } from '../truncate-text.js';
import type { TimelineContext } from './context.js';
import { rowY } from './keys.js';

const flySeconds = 0.7;

export function TimelineWatchers(all: TimelineContext) {
  const { layout, frame, x, fade, app } = all;
  const { left, now, right, pad, text, watchers: ys, isNarrow } = layout;
  const { schedule } = app.scheduler;
  const own = frame.active?.request.txn?.key;
  const maxWidth = isNarrow ? now - pad : left - pad - 22;
  return (
    <g>
      {frame.watchers.map(({ id, name, does, delivered, last }, n) => {
        const y = ys[n];
        if (y === undefined) return null;
        const isFlying = delivered.some(
          ({ at }) => frame.shown < schedule.shownAt(at) + flySeconds,
        );
        return (
          <g key={id}>
            <line class="rail" x1={left} x2={now} y1={y} y2={y} />
            <text x={pad} y={isNarrow ? y - 12 : y} font-size={isNarrow ? text - 1 : text}>
              <tspan class="strong">{truncateToWidth(name, maxWidth * 0.62, text, 600)}</tspan>
              <tspan class="muted">
                {'\u2002'}
                {truncateToWidth(does, maxWidth - widthOf(name, maxWidth * 0.62, text), text)}
              </tspan>
            </text>
            {delivered.map(({ place, at }) => {
              const arrived = easedProgress(
                frame.shown,
                schedule.shownAt(at),
                schedule.shownAt(at) + flySeconds,
              );
              const isNew = place === frame.active?.request.place;
              const from = own === undefined ? y : rowY(all, own);
              return (
                <circle
                  key={place}
                  class={isNew ? 'fill-active' : 'fill-ink'}
                  cx={x(place)}
                  cy={lerp(from, y, arrived)}
                  r={4.5}
                  opacity={fade(place)}
                />
              );
            })}
            {!isNarrow && last !== '' && !isFlying && (
              <text class="muted" x={right} y={y} font-size={text}>
                {truncateToWidth(last, layout.width - right - pad, text)}
              </text>
            )}
          </g>
        );
      })}
    </g>
  );
}
