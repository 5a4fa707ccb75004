// The end of the request flow view: the current revision, the notified watchers and the affected
// keys.
import type { FlowContext } from './context.js';
import { FlowKeyTable } from './keys.js';
import { truncateToWidth } from '../truncate-text.js';
import { easedProgress, lerp } from '../../playback/animation.js';

const deliverySeconds = 0.7;

export function FlowResult(context: FlowContext) {
  const { flow, frame } = context;
  const hasNewRevision = frame.columns.some((each) => each.isNarrated && each.isApplied);
  const isShown = hasNewRevision && (frame.narrated?.opacity ?? 0) > 0.2;
  const digits = String(frame.revision).length;
  const radius = Math.max(26, digits * flow.fontSize * 0.36 + 8);
  return (
    <g>
      {frame.watchers.map((_, n) => (
        <path key={n} class="path" d={pathToWatcher(context, n)} />
      ))}
      <circle
        class={`revision ${isShown ? 'active' : ''}`}
        cx={flow.revisionX}
        cy={flow.y}
        r={radius}
      />
      <text
        class="muted"
        x={flow.revisionX}
        y={flow.y - radius - 16}
        font-size={flow.fontSize}
        text-anchor="middle"
      >
        revision
      </text>
      <text
        class={`strong ${isShown ? 'active' : ''}`}
        x={flow.revisionX}
        y={flow.y}
        font-size={flow.fontSize + (digits > 3 ? 0 : 5)}
        text-anchor="middle"
      >
        {frame.revision}
      </text>
      <Watchers {...context} />
      <FlowKeyTable {...context} />
    </g>
  );
}

const pathToWatcher = ({ flow }: FlowContext, n: number): string => {
  const [x, y] = [flow.watchersX - 14, flow.watcherYs[n] ?? flow.y];
  return `M${flow.revisionX} ${flow.y}C${flow.revisionX + 44} ${flow.y} ${x - 46} ${y} ${x} ${y}`;
};

function Watchers({ app, layout, flow, frame }: FlowContext) {
  const { schedule } = app.scheduler;
  const maxWidth = flow.width - flow.pad - flow.watchersX;
  return (
    <>
      {frame.watchers.map(({ id, name, description, delivered, lastEvent }, n) => {
        const y = flow.watcherYs[n] ?? flow.y;
        const newest = delivered.at(-1);
        const from = newest ? schedule.playbackTimeAt(newest.at) : Infinity;
        const progress = newest
          ? easedProgress(frame.playbackTime, from, from + deliverySeconds)
          : 0;
        const isFresh =
          newest !== undefined && newest.columnNumber === frame.narrated?.request.columnNumber;
        return (
          <g key={id}>
            {isFresh && progress > 0 && (
              <circle
                class="fill-active"
                cx={lerp(flow.revisionX, flow.watchersX - 14, progress)}
                cy={lerp(flow.y, y, progress)}
                r={8}
                opacity={frame.narrated.opacity}
              />
            )}
            <text class="strong" x={flow.watchersX} y={y - 10} font-size={layout.fontSize + 1}>
              {truncateToWidth(name, maxWidth, layout.fontSize + 1, 600)}
            </text>
            <text
              class={isFresh && progress === 1 ? 'active' : 'muted'}
              x={flow.watchersX}
              y={y + 11}
              font-size={layout.fontSize}
            >
              {truncateToWidth(
                isFresh && progress === 1 ? lastEvent : description,
                maxWidth,
                layout.fontSize,
              )}
            </text>
          </g>
        );
      })}
    </>
  );
}
