// The timeline's watcher rows, with one dot for each delivered change.
import { easedProgress, lerp } from '../../playback/animation.js';
import { truncateToWidth, widthOf } from '../truncate-text.js';
import type { TimelineContext } from './context.js';
import { rowY } from './keys.js';

const deliverySeconds = 0.7;

export function TimelineWatchers(context: TimelineContext) {
  const { layout, frame, x, fade, app } = context;
  const { left, nowX, right, pad, fontSize, watcherYs: ys, isNarrow } = layout;
  const { schedule } = app.scheduler;
  const narratedKey = frame.narrated?.request.txn?.key;
  const maxWidth = isNarrow ? nowX - pad : left - pad - 22;
  return (
    <g>
      {frame.watchers.map(({ id, name, description, delivered, lastEvent }, n) => {
        const y = ys[n];
        if (y === undefined) return null;
        const isDelivering = delivered.some(
          ({ at }) => frame.playbackTime < schedule.playbackTimeAt(at) + deliverySeconds,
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
            {delivered.map(({ columnNumber, at }) => {
              const progress = easedProgress(
                frame.playbackTime,
                schedule.playbackTimeAt(at),
                schedule.playbackTimeAt(at) + deliverySeconds,
              );
              const isNarrated = columnNumber === frame.narrated?.request.columnNumber;
              const from = narratedKey === undefined ? y : rowY(context, narratedKey);
              return (
                <circle
                  key={columnNumber}
                  class={isNarrated ? 'fill-active' : 'fill-ink'}
                  cx={x(columnNumber)}
                  cy={lerp(from, y, progress)}
                  r={4.5}
                  opacity={fade(columnNumber)}
                />
              );
            })}
            {!isNarrow && lastEvent !== '' && !isDelivering && (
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
