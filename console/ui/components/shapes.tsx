// The parts that the diagrams share.
import type { ComponentChildren } from 'preact';
import type { AppState } from '../state/app-state.tsx';
import type { Point } from '../view-model/flow-layout.ts';
import type { EntryState } from '../view-model/frame.ts';

export interface Box {
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
}

interface DiagramProps {
  readonly app: AppState;
  readonly label: string;
  readonly children: ComponentChildren;
}

/** Text inherits its size from here. The style sheets refer to the arrowheads by their color. */
export function Diagram({ app, label, children }: DiagramProps) {
  const { width, height, fontSize } = app.layout.value;
  return (
    <svg
      id="diagram"
      viewBox={`0 0 ${width} ${height}`}
      role="group"
      aria-label={label}
      font-size={fontSize}
    >
      <defs>
        {['active', 'quiet'].map((color) => (
          <marker
            key={color}
            id={`arrow-${color}`}
            viewBox="0 0 10 10"
            refX={9}
            refY={5}
            markerWidth={10}
            markerHeight={10}
            markerUnits="userSpaceOnUse"
            orient="auto"
          >
            <path d="M0 0L10 5L0 10z" style={{ fill: `var(--${color})` }} />
          </marker>
        ))}
      </defs>
      {children}
    </svg>
  );
}

/** The distance from a region's top edge to the center of its title. */
export const titleOffset = 19;

interface RegionProps extends Box {
  readonly title: string;
  /** The distance of the title from the left edge. */
  readonly indent?: number;
}

/** A titled frame around one part of the system: the API server, the store or the Raft log. */
export const Region = ({ title, left, top, right, bottom, indent = 12 }: RegionProps) => (
  <g role="group" aria-label={title}>
    <rect class="region" x={left} y={top} width={right - left} height={bottom - top} rx={10} />
    <text class="region-title" x={left + indent} y={top + titleOffset}>
      {title}
    </text>
  </g>
);

interface CellProps extends Point {
  readonly size: number;
  readonly index?: number | undefined;
  /** `free` is the place of a missing entry, and `earlier` a committed one that is not stressed. */
  readonly state: EntryState | 'free' | 'earlier';
}

/** A Raft log entry, centered on the point. */
export const Cell = ({ x, y, size, index, state }: CellProps) => (
  <g transform={`translate(${x} ${y})`} text-anchor="middle">
    <rect
      class={`cell ${state}`}
      x={-size / 2}
      y={-size / 2}
      width={size}
      height={size}
      rx={Math.min(4, size / 4)}
    />
    {index !== undefined && state !== 'free' && (
      <text
        class={state === 'committed' ? 'on strong' : 'strong'}
        font-size={index < 1000 ? '1em' : '0.72em'}
      >
        {index}
      </text>
    )}
  </g>
);

/** Stands between two cells for the log entries that are not drawn. */
export const HiddenEntries = ({ x, y, width }: Point & { readonly width: number }) => (
  <g class="hidden-entries" transform={`translate(${x} ${y})`}>
    <title>Entries for Leases and Events are hidden. Settings can show them.</title>
    {[-0.28, 0, 0.28].map((offset) => (
      <circle key={offset} class="fill-ink" cx={offset * width} r={width / 10} />
    ))}
  </g>
);

/** Returns the style that places an HTML element over a diagram. */
export const inPixels = (lengths: Readonly<Record<string, number>>): Record<string, string> =>
  Object.fromEntries(Object.entries(lengths).map(([name, length]) => [name, `${length}px`]));
