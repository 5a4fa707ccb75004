// The timeline's watcher rows, with one dot for each delivered change.
import { during, mix } from '../../playback/animation.js';
import { fitted, widthOf } from '../truncate-text.js';
import type { Drawn } from './context.js';
import { rowY } from './keys.js';

const flySeconds = 0.7;

export function Watchers(all: Drawn) {
  const { layout, picture, x, fade, desk } = all;
  const { left, now, right, pad, text, watchers: ys, isNarrow } = layout;
  const { programme } = desk.director;
  const own = picture.thread?.request.asks?.key;
  const room = isNarrow ? now - pad : left - pad - 22;
  return (
    <g>
      {picture.watchers.map(({ id, name, does, told, last }, n) => {
        const y = ys[n];
        if (y === undefined) return null;
        const isFlying = told.some(({ at }) => picture.shown < programme.shownAt(at) + flySeconds);
        return (
          <g key={id}>
            <line class="rail" x1={left} x2={now} y1={y} y2={y} />
            <text x={pad} y={isNarrow ? y - 12 : y} font-size={isNarrow ? text - 1 : text}>
              <tspan class="strong">{fitted(name, room * 0.62, text, 600)}</tspan>
              <tspan class="muted">
                {'\u2002'}
                {fitted(does, room - widthOf(name, room * 0.62, text), text)}
              </tspan>
            </text>
            {told.map(({ place, at }) => {
              const arrived = during(
                picture.shown,
                programme.shownAt(at),
                programme.shownAt(at) + flySeconds,
              );
              const isNew = place === picture.thread?.request.place;
              const from = own === undefined ? y : rowY(all, own);
              return (
                <circle
                  key={place}
                  class={isNew ? 'fill-go' : 'fill-ink'}
                  cx={x(place)}
                  cy={mix(from, y, arrived)}
                  r={4.5}
                  opacity={fade(place)}
                />
              );
            })}
            {!isNarrow && last !== '' && !isFlying && (
              <text class="muted" x={right} y={y} font-size={text}>
                {fitted(last, layout.width - right - pad, text)}
              </text>
            )}
          </g>
        );
      })}
    </g>
  );
}
