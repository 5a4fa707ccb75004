// The end of the request flow view: the current revision, the notified watchers and the affected
// keys.
import type { FlowContext } from './context.js';
import { FlowKeyTable } from './keys.js';
import { truncateToWidth } from '../truncate-text.js';
import { easedProgress, lerp } from '../../playback/animation.js';

const flySeconds = 0.7;

export function FlowResult(all: FlowContext) {
  const { line, frame } = all;
  const isNew = frame.columns.some((each) => each.isNew && each.isApplied);
  const isShown = isNew && (frame.active?.opacity ?? 0) > 0.2;
  const digits = String(frame.revision).length;
  const radius = Math.max(26, digits * line.text * 0.36 + 8);
  return (
    <g>
      {frame.watchers.map((_, n) => (
        <path key={n} class="path" d={toWatcher(all, n)} />
      ))}
      <circle
        class={`revision ${isShown ? 'active' : ''}`}
        cx={line.revision}
        cy={line.y}
        r={radius}
      />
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
        class={`strong ${isShown ? 'active' : ''}`}
        x={line.revision}
        y={line.y}
        font-size={line.text + (digits > 3 ? 0 : 5)}
        text-anchor="middle"
      >
        {frame.revision}
      </text>
      <Watchers {...all} />
      <FlowKeyTable {...all} />
    </g>
  );
}

const toWatcher = ({ line }: FlowContext, n: number): string => {
  const [x, y] = [line.watchersX - 14, line.watchers[n] ?? line.y];
  return `M${line.revision} ${line.y}C${line.revision + 44} ${line.y} ${x - 46} ${y} ${x} ${y}`;
};

function Watchers({ app, layout, line, frame }: FlowContext) {
  const { schedule } = app.scheduler;
  const maxWidth = line.width - line.pad - line.watchersX;
  return (
    <>
      {frame.watchers.map(({ id, name, does, delivered, last }, n) => {
        const y = line.watchers[n] ?? line.y;
        const newest = delivered.at(-1);
        const from = newest ? schedule.shownAt(newest.at) : Infinity;
        const progress = newest ? easedProgress(frame.shown, from, from + flySeconds) : 0;
        const isFresh = newest !== undefined && newest.place === frame.active?.request.place;
        return (
          <g key={id}>
            {isFresh && progress > 0 && (
              <circle
                class="fill-active"
                cx={lerp(line.revision, line.watchersX - 14, progress)}
                cy={lerp(line.y, y, progress)}
                r={8}
                opacity={frame.active.opacity}
              />
            )}
            <text class="strong" x={line.watchersX} y={y - 10} font-size={layout.text + 1}>
              {truncateToWidth(name, maxWidth, layout.text + 1, 600)}
            </text>
            <text
              class={isFresh && progress === 1 ? 'active' : 'muted'}
              x={line.watchersX}
              y={y + 11}
              font-size={layout.text}
            >
              {truncateToWidth(isFresh && progress === 1 ? last : does, maxWidth, layout.text)}
            </text>
          </g>
        );
      })}
    </>
  );
}
