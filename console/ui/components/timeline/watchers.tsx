// The timeline's watcher rows, with one dot for each delivered change.
import { easedProgress, lerp } from '../../playback/animation.js';
import { truncateToWidth, widthOf } from '../truncate-text.js';
import type { TimelineContext } from './context.js';
import { rowY } from './keys.js';

const flySeconds = 0.7;

export function TimelineWatchers(all: TimelineContext) {
  const { layout, frame, x, fade, app } = all;
  const { left, nowX, right, pad, fontSize, watcherYs: ys, isNarrow } = layout;
  const { schedule } = app.scheduler;
  const own = frame.active?.request.txn?.key;
  const maxWidth = isNarrow ? nowX - pad : left - pad - 22;
  return (
    <g>
      {frame.watchers.map(({ id, name, description, delivered, lastEvent }, n) => {
        const y = ys[n];
        if (y === undefined) return null;
        const isFlying = delivered.some(
          ({ at }) => frame.playbackTime < schedule.playbackTimeAt(at) + flySeconds,
        );
        return (
          <g key={id}>
            <line class="rail" x1={left} x2={nowX} y1={y} y2={y} />
            <text x={pad} y={isNarrow ? y - 12 : y} font-size={isNarrow ? fontSize - 1 : fontSize}>
              <tspan class="strong">{truncateToWidth(name, maxWidth * 0.62, fontSize, 600)}</tspan>
              <tspan class="muted">
                {'\u2002'}
                {truncateToWidth(
                  description,
                  maxWidth - widthOf(name, maxWidth * 0.62, fontSize),
                  fontSize,
                )}
              </tspan>
            </text>
            {delivered.map(({ place, at }) => {
              const arrived = easedProgress(
                frame.playbackTime,
                schedule.playbackTimeAt(at),
                schedule.playbackTimeAt(at) + flySeconds,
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
            {!isNarrow && lastEvent !== '' && !isFlying && (
              <text class="muted" x={right} y={y} font-size={fontSize}>
                {truncateToWidth(lastEvent, layout.width - right - pad, fontSize)}
              </text>
            )}
          </g>
        );
      })}
    </g>
  );
}
