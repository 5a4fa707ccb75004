// The request flow view. It shows one request from left to right: through the API server, into the
// Raft logs, past the quorum and on to the watchers. It renders the same frame as the timeline.
import { requestStages, type RequestStage } from '../../../events.ts';
import type { AppState } from '../../state/app-state.tsx';
import { breakpointButtonProps, getBreakpointStates } from '../breakpoints.tsx';
import {
  computeFlowLayout,
  getFlowPosition,
  type FlowPosition,
  type FlowStop,
} from '../../view-model/flow-layout.ts';
import { FlowResult } from './result.tsx';
import { FlowRaftLogs } from './raft-log.tsx';
import { clamp } from '../../playback/animation.ts';
import { formatDuration } from '../../captions/format.ts';
import { streamWidth } from '../timeline/breakpoints.tsx';
import { apiServerTitle, type RequestPosition } from '../../view-model/request-position.ts';
import { formatRequestLine, nameOf } from '../../captions/requests.ts';
import { createTimelineContext, type FlowContext } from '../context.tsx';
import { Diagram, Region, titleOffset } from '../shapes.tsx';
import { truncateToWidth, widthOf } from '../labels.tsx';

const titles: Readonly<Record<RequestStage, string>> = {
  client: '',
  auth: 'auth',
  admission: 'admit',
  validation: 'validate',
  transaction: 'store',
};

export function RequestFlow({ app }: { readonly app: AppState }) {
  const context = createTimelineContext(app);
  const { layout, frame } = context;
  const flow = computeFlowLayout(layout);
  const { narrated } = frame;
  const marker = narrated && getFlowPosition(flow, frame, narrated);
  const flowContext: FlowContext = { ...context, flow };
  const { width } = layout;
  // On a narrow screen, pan to keep the request visible.
  const pan = clamp(width * 0.45 - (marker?.x ?? 0), Math.min(0, width - flow.width), 0);
  const end = layout.memberYs.length === 0 ? flow.revisionX - 30 : flow.stops['before:disk'];
  const pathTo = (x: number): string => `M${flow.stops.client} ${flow.y}H${x}`;
  return (
    <Diagram app={app} label="Request flow">
      <g transform={`translate(${pan})`}>
        {!layout.isNarrow && <Regions {...flowContext} />}
        <path class="path" d={pathTo(end)} />
        {frame.throughput && (
          <path class="stream" d={pathTo(end)} stroke-width={streamWidth(frame.throughput)} />
        )}
        <FlowRaftLogs {...flowContext} />
        <FlowResult {...flowContext} />
        {narrated && marker && (
          <path
            class={`path ${narrated.isRejected ? 'error' : 'active'}`}
            d={pathTo(Math.min(marker.reachedX, end))}
            opacity={narrated.opacity}
          />
        )}
        {requestStages.map((stage) => (
          <FlowStage key={stage} {...flowContext} stage={stage} />
        ))}
        <FlowBreakpoints {...flowContext} />
        {narrated && marker && <FlowMarker {...flowContext} narrated={narrated} marker={marker} />}
      </g>
      <RequestLine {...flowContext} />
    </Diagram>
  );
}

function Regions({ flow, frame }: FlowContext) {
  const { y, stops, logFrom, quorumX, memberYs, table, width, pad } = flow;
  const [first, last = y] = [memberYs[0], memberYs.at(-1)];
  return (
    <g>
      <Region
        title={apiServerTitle(frame.narrated)}
        left={stops.client + 26}
        right={logFrom - 34}
        top={y - 88}
        bottom={y + 50}
      />
      {first !== undefined && (
        <Region
          title="Raft log"
          left={logFrom - 8}
          indent={14}
          right={quorumX + flow.smallFontSize * 3}
          top={first - 78}
          bottom={last + 54}
        />
      )}
      {table.rows > 1 && (
        <Region
          title="Key-value store"
          left={table.x - 8}
          indent={14}
          right={width - pad + 12}
          top={table.y - titleOffset}
          bottom={table.y + Math.min(table.rows, Math.max(5, frame.rows.length + 1)) * 26 - 6}
        />
      )}
    </g>
  );
}

function RequestLine({ app, layout, flow, frame }: FlowContext) {
  const { narrated } = frame;
  const request = narrated?.request;
  const { pad, width, isNarrow, terminalSize } = layout;
  const maxWidth = (isNarrow ? width : flow.logFrom - 20) - pad;
  const text = request ? formatRequestLine(request) : '';
  const fontSize = Math.min(terminalSize - 1, Math.max(13, maxWidth / (text.length * 0.61)));
  const maxLength = Math.floor(maxWidth / (fontSize * 0.605));
  return (
    <text
      class="mono clickable"
      x={pad}
      y={flow.commandY}
      font-size={fontSize}
      onClick={request && app.selector({ type: 'request', id: request.id })}
    >
      {text.length > maxLength ? `${text.slice(0, maxLength - 1)}…` : text}
    </text>
  );
}

/**
 * Returns the milliseconds that the request spent in a stage, measured from the end of the previous
 * stage.
 */
function stageDurationMs(
  { request, visited }: RequestPosition,
  stage: RequestStage,
  realTime: number,
): number | undefined {
  const { passed, txn } = request;
  const endedAt = stage === 'transaction' ? txn?.at : passed[stage];
  if (endedAt === undefined || endedAt > realTime || !visited.has(stage)) return undefined;
  const before = requestStages
    .slice(0, requestStages.indexOf(stage))
    .map((earlier) => passed[earlier])
    .findLast((at) => at !== undefined && at <= endedAt);
  return endedAt - (before ?? request.at);
}

function FlowStage({ app, flow, frame, stage }: FlowContext & { readonly stage: RequestStage }) {
  const { narrated } = frame;
  const [x, y] = [flow.stops[stage], flow.y];
  const isReached = narrated?.visited.has(stage) === true;
  const isHere =
    isReached &&
    (narrated.to === stage ||
      (stage === 'transaction' && narrated.to === 'key' && !narrated.visited.has('log')));
  const tone = !isReached ? 'rest' : narrated.isRejected ? 'error' : 'active';
  const ms = narrated && stageDurationMs(narrated, stage, frame.realTime);
  return (
    <g
      class={narrated ? 'clickable' : ''}
      text-anchor="middle"
      onClick={narrated && app.selector({ type: 'request', id: narrated.request.id })}
    >
      <circle class={`stage ${tone}`} cx={x} cy={y} r={8} />
      <text class={isHere ? 'strong' : 'muted'} x={x} y={y - 33} font-size={flow.fontSize + 1}>
        {titles[stage]}
      </text>
      {ms !== undefined && (
        <text class="muted" x={x} y={y + 32} font-size={flow.smallFontSize}>
          {formatDuration(ms)}
        </text>
      )}
    </g>
  );
}

function FlowBreakpoints(context: FlowContext) {
  const { app, flow } = context;

  return (
    <>
      {getBreakpointStates(context).map((breakpoint) => {
        const isFollowers = breakpoint.breakpoint === 'followers';
        // Safe because `flow.stops` has a position before every other breakpoint.
        const x = isFollowers
          ? flow.logTo + 16
          : flow.stops[`before:${breakpoint.breakpoint}` as FlowStop];
        const ys = isFollowers ? flow.memberYs : [flow.y];
        const [top, bottom] = [Math.min(...ys) - 26, Math.max(...ys) + 26];
        return (
          <g key={breakpoint.breakpoint} {...breakpointButtonProps(app, breakpoint)}>
            <rect class="hit-area" x={x - 14} y={top} width={28} height={bottom - top} />
            {ys.map((y) => (
              <line key={y} x1={x} x2={x} y1={y - 13} y2={y + 13} />
            ))}
            <title>{breakpoint.label}</title>
          </g>
        );
      })}
    </>
  );
}

const markerHeight = 32;

function FlowMarker({
  flow,
  frame,
  narrated,
  marker,
}: FlowContext & { narrated: RequestPosition; marker: FlowPosition }) {
  const isWaiting = narrated.breakpoint !== undefined || narrated.to === 'before:disk';
  const { request } = narrated;
  const name = truncateToWidth(nameOf(request) || request.plural, 96, flow.fontSize, 600);
  const label = isWaiting ? `${name} ${formatDuration(narrated.ms)}` : name;
  const fullWidth = Math.min(200, widthOf(label, flow.fontSize)) + 26;
  const width = 16 + (fullWidth - 16) * marker.expansion;
  const height = 16 + (markerHeight - 16) * marker.expansion;
  const tone = narrated.isRejected ? 'error' : 'active';
  // Draw a paused request in front of the breakpoint instead of on top of it.
  const preferredX = isWaiting && marker.expansion > 0.9 ? marker.x - width / 2 - 8 : marker.x;
  const x = Math.max(preferredX, flow.pad + width / 2);
  // Once the marker has reached the log, the entry's cell represents the request.
  const isEntry =
    frame.columns.some(({ isNarrated }) => isNarrated) &&
    narrated.to === 'log' &&
    narrated.progress > 0.9;
  // The marker would cover the number of the revision.
  if (isEntry || Math.abs(marker.x - flow.revisionX) < 20) return null;
  return (
    <g class="marker" opacity={narrated.opacity}>
      <rect
        class={isWaiting ? 'waiting' : `fill-${tone}`}
        x={x - width / 2}
        y={marker.y - height / 2}
        width={width}
        height={height}
        rx={height / 2}
      />
      {marker.expansion > 0.6 && (
        <text
          class={isWaiting ? `strong ${tone}` : 'on strong'}
          x={x}
          y={marker.y}
          text-anchor="middle"
        >
          {label}
        </text>
      )}
    </g>
  );
}
