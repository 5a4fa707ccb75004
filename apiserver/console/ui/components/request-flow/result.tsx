// The end of the request flow view: the current revision, the notified watchers and the affected
// keys.
import type { OnRail } from './context.js';
import { Keys } from './keys.js';
import { fitted } from '../truncate-text.js';
import { during, mix } from '../../playback/animation.js';

const flySeconds = 0.7;

export function Ending(all: OnRail) {
  const { line, picture } = all;
  const isNew = picture.columns.some((each) => each.isNew && each.isApplied);
  const isShown = isNew && (picture.thread?.presence ?? 0) > 0.2;
  const digits = String(picture.revision).length;
  const radius = 26 + Math.max(0, digits - 3) * 5;
  return (
    <g>
      {picture.watchers.map((_, n) => (
        <path key={n} class="way" d={toWatcher(all, n)} />
      ))}
      <circle class={`revision ${isShown ? 'go' : ''}`} cx={line.revision} cy={line.y} r={radius} />
      <text
        class="muted"
        x={line.revision}
        y={line.y - radius - 16}
        font-size={line.text}
        text-anchor="middle"
      >
        revision
      </text>
      <text
        class={`strong ${isShown ? 'go' : ''}`}
        x={line.revision}
        y={line.y}
        font-size={line.text + 5}
        text-anchor="middle"
      >
        {picture.revision}
      </text>
      <Watchers {...all} />
      <Keys {...all} />
    </g>
  );
}

const toWatcher = ({ line }: OnRail, n: number): string => {
  const [x, y] = [line.watchersX - 14, line.watchers[n] ?? line.y];
  return `M${line.revision} ${line.y}C${line.revision + 44} ${line.y} ${x - 46} ${y} ${x} ${y}`;
};

function Watchers({ desk, layout, line, picture }: OnRail) {
  const { programme } = desk.director;
  const room = line.width - line.pad - line.watchersX;
  return (
    <>
      {picture.watchers.map(({ id, name, does, told, last }, n) => {
        const y = line.watchers[n] ?? line.y;
        const newest = told.at(-1);
        const from = newest ? programme.shownAt(newest.at) : Infinity;
        const share = newest ? during(picture.shown, from, from + flySeconds) : 0;
        const isFresh = newest !== undefined && newest.place === picture.thread?.request.place;
        return (
          <g key={id}>
            {isFresh && share > 0 && (
              <circle
                class="fill-go"
                cx={mix(line.revision, line.watchersX - 14, share)}
                cy={mix(line.y, y, share)}
                r={8}
                opacity={picture.thread.presence}
              />
            )}
            <text class="strong" x={line.watchersX} y={y - 10} font-size={layout.text + 1}>
              {fitted(name, room, layout.text + 1, 600)}
            </text>
            <text
              class={isFresh && share === 1 ? 'go' : 'muted'}
              x={line.watchersX}
              y={y + 11}
              font-size={layout.text}
            >
              {fitted(isFresh && share === 1 ? last : does, room, layout.text)}
            </text>
          </g>
        );
      })}
    </>
  );
}
