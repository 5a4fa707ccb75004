// A titled frame around one part of the system: the API server, the store or the Raft log.
export interface Box {
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
}

interface RegionProps extends Box {
  readonly title: string;
  /** The distance of the title from the left edge. */
  readonly indent?: number;
  readonly fontSize: number;
}

/** The distance from the top edge to the center of the title. */
export const titleOffset = 19;

export const Region = ({ title, left, top, right, bottom, indent = 12, fontSize }: RegionProps) => (
  <g role="group" aria-label={title}>
    <rect class="region" x={left} y={top} width={right - left} height={bottom - top} rx={10} />
    <text class="region-title" x={left + indent} y={top + titleOffset} font-size={fontSize - 3}>
      {title}
    </text>
  </g>
);
