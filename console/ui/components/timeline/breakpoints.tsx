// The breakpoints and the throughput indicator on the timeline's `now` line.
import { BreakpointLabel, breakpointButtonProps, getBreakpointStates } from '../breakpoints.tsx';
import type { Throughput } from '../../view-model/throughput.ts';
import type { TimelineContext } from '../context.tsx';

/** Draws a high request rate as a single line whose width reflects the rate. */
export function ThroughputIndicator({ layout, frame }: TimelineContext) {
  const { nowX, markerYs, logY } = layout;
  const { throughput } = frame;
  if (throughput === undefined) return null;
  const path = `M${nowX} ${markerYs.client}V${logY + 12}`;
  return (
    <g>
      <path class="stream" d={path} stroke-width={streamWidth(throughput)} />
      <text class="halo strong active" x={nowX - 24} y={markerYs.client} text-anchor="end">
        {throughput.perSecond.toLocaleString('en')} req/s
      </text>
    </g>
  );
}

export const streamWidth = ({ perSecond }: Throughput): number =>
  Math.min(28, 2 + 2 * Math.log2(1 + perSecond / 10));

/**
 * Draws each breakpoint as a barrier that is open or closed. The disk breakpoint also closes while
 * there is no leader.
 */
export function TimelineBreakpoints(context: TimelineContext) {
  const { app, layout, frame } = context;
  const { nowX, fontSize, isNarrow, markerYs, memberYs } = layout;
  if (isNarrow || app.keyFilter.value !== undefined) return null;
  // There is no space for breakpoint labels while the stages show notes.
  const showsLabels = frame.throughput === undefined && (frame.narrated?.opacity ?? 0) < 0.3;
  return (
    <g>
      {getBreakpointStates(context).map((breakpoint) => {
        const isFollowers = breakpoint.breakpoint === 'followers';
        // Safe because `markerYs` has a position before every other breakpoint.
        const y = isFollowers
          ? (memberYs.at(-1) ?? 0) + 20
          : markerYs[`before:${breakpoint.breakpoint}` as 'before:disk'];
        const gap = breakpoint.isBlocking ? 0 : 8;
        return (
          <g key={breakpoint.breakpoint} {...breakpointButtonProps(app, breakpoint)}>
            <rect class="hit-area" x={nowX - 24} y={y - 11} width={150} height={22} />
            <line x1={nowX - 15} x2={nowX - gap} y1={y} y2={y} />
            <line x1={nowX + gap} x2={nowX + 15} y1={y} y2={y} />
            {(showsLabels || y > markerYs.transaction) && (
              <BreakpointLabel
                text={breakpoint.label}
                x={nowX + 32}
                y={y}
                size={fontSize - 3}
                isVisible={showsLabels}
              />
            )}
          </g>
        );
      })}
    </g>
  );
}
