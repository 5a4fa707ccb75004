// The request flow view. It shows one request from left to right: through the API server, into the
// Raft logs, past the quorum and on to the watchers. It renders the same frame as the timeline.
import { requestStages, type RequestStage } from '../../../events.js';
import { formatRequestLine } from '../../captions/http.js';
import type { AppState } from '../../state/app-state.js';
import { createTimelineContext } from '../timeline/context.js';
import { breakpointButtonProps, getBreakpointStates } from '../breakpoints.js';
import { getFlowPosition, type FlowPosition } from '../../view-model/flow-position.js';
import { computeFlowLayout, type FlowStop } from '../../view-model/flow-layout.js';
import { Region, titleOffset } from '../region.js';
import { FlowResult } from './result.js';
import { FlowRaftLogs } from './raft-log.js';
import type { FlowContext } from './context.js';
import { truncateToWidth, widthOf } from '../truncate-text.js';
import { clamp } from '../../playback/animation.js';
import { formatDuration, nameOf } from '../../captions/format.js';
import { throughputStrokeWidth } from '../timeline/breakpoints.js';
import type { RequestPosition } from '../../view-model/request-position.js';

const titles: Readonly<Record<RequestStage, string>> = {
  client: '',
  auth: 'auth',
  admission: 'admit',
  validation: 'validate',
  transaction: 'store',
};

export function RequestFlow({ app }: { readonly app: AppState }) {
  const all = createTimelineContext(app);
  const { layout, frame } = all;
  const flow = computeFlowLayout(layout);
  const { active } = frame;
  const at = active && getFlowPosition(flow, frame, active);
  const flowContext: FlowContext = { ...all, flow, at };
  const { width, height } = layout;
  // On a narrow screen, pan to keep the request visible.
  const pan = clamp(width * 0.45 - (at?.x ?? 0), Math.min(0, width - flow.width), 0);
  const end = layout.memberYs.length === 0 ? flow.revisionX - 30 : flow.logFrom;
  return (
    <svg id="diagram" viewBox={`0 0 ${width} ${height}`} role="group" aria-label="Request flow">
      <g transform={`translate(${pan})`}>
        {!layout.isNarrow && <Regions {...flowContext} />}
        <line class="path" x1={flow.stops.client} x2={end} y1={flow.y} y2={flow.y} />
        {frame.stream && (
          <line
            class="stream"
            x1={flow.stops.client}
            x2={end}
            y1={flow.y}
            y2={flow.y}
            stroke-width={throughputStrokeWidth(frame.stream)}
          />
        )}
        <FlowRaftLogs {...flowContext} />
        <FlowResult {...flowContext} />
        {active && at && (
          <line
            class={`path ${active.isRejected ? 'error' : 'active'}`}
            x1={flow.stops.client}
            x2={Math.min(at.reachedX, end)}
            y1={flow.y}
            y2={flow.y}
            opacity={active.opacity}
          />
        )}
        {requestStages.map((stage) => (
          <FlowStage key={stage} {...flowContext} stage={stage} />
        ))}
        <FlowBreakpoints {...flowContext} />
        {active && at && <Capsule {...flowContext} active={active} at={at} />}
      </g>
      <Command {...flowContext} />
    </svg>
  );
}

function Regions({ flow }: FlowContext) {
  const { y, stops, logFrom, quorumX, memberYs, table, width, pad, fontSize } = flow;
  const [first, last = y] = [memberYs[0], memberYs.at(-1)];
  return (
    <g>
      <Region
        title="API server"
        left={stops.client + 26}
        right={logFrom - 34}
        top={y - 88}
        bottom={y + 50}
        fontSize={fontSize}
      />
      {first !== undefined && (
        <Region
          title="Raft log"
          left={logFrom - 8}
          indent={14}
          right={quorumX + flow.smallFontSize * 3}
          top={first - 78}
          bottom={last + 54}
          fontSize={fontSize}
        />
      )}
      {table.rows > 1 && (
        <Region
          title="Key-value store"
          left={logFrom - 8}
          indent={14}
          right={width - pad + 12}
          top={table.y - titleOffset}
          bottom={table.y + Math.min(table.rows, 5) * 26 - 6}
          fontSize={fontSize}
        />
      )}
    </g>
  );
}

function Command({ app, layout, flow, frame }: FlowContext) {
  const { active } = frame;
  const request = active?.request;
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
      onClick={() => {
        if (request) app.select({ type: 'request', id: request.id });
      }}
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
  const left = stage === 'transaction' ? txn?.at : passed[stage];
  if (left === undefined || left > realTime || !visited.has(stage)) return undefined;
  const before = requestStages
    .slice(0, requestStages.indexOf(stage))
    .map((earlier) => passed[earlier])
    .findLast((at) => at !== undefined && at <= left);
  return left - (before ?? request.at);
}

function FlowStage({ app, flow, frame, stage }: FlowContext & { readonly stage: RequestStage }) {
  const { active } = frame;
  const [x, y] = [flow.stops[stage], flow.y];
  const isReached = active?.visited.has(stage) === true;
  const isHere =
    isReached &&
    (active.to === stage ||
      (stage === 'transaction' && active.to === 'key' && !active.visited.has('log')));
  const tone = !isReached ? 'rest' : active.isRejected ? 'error' : 'active';
  const ms = active && stageDurationMs(active, stage, frame.realTime);
  return (
    <g
      class={active ? 'clickable' : ''}
      text-anchor="middle"
      onClick={() => {
        if (active) app.select({ type: 'request', id: active.request.id });
      }}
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

function FlowBreakpoints(all: FlowContext) {
  const { app, flow } = all;

  return (
    <>
      {getBreakpointStates(all).map((breakpoint) => {
        const isLast = breakpoint.breakpoint === 'followers';
        // Safe because the other breakpoints are stops.
        const x = isLast
          ? flow.logTo + 16
          : flow.stops[`before:${breakpoint.breakpoint}` as FlowStop];
        const ys = isLast ? flow.memberYs : [flow.y];
        const top = Math.min(...ys);
        return (
          <g key={breakpoint.breakpoint} {...breakpointButtonProps(app, breakpoint)}>
            <rect
              class="hit-area"
              x={x - 14}
              y={top - 26}
              width={28}
              height={Math.max(...ys) - top + 52}
            />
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

const capsuleHeight = 32;

function Capsule({
  flow,
  frame,
  active,
  at,
}: FlowContext & { active: RequestPosition; at: FlowPosition }) {
  const isWaiting = active.breakpoint !== undefined || active.to === 'before:disk';
  const name = truncateToWidth(
    nameOf(active.request) || active.request.plural,
    96,
    flow.fontSize,
    600,
  );
  const label = isWaiting ? `${name} ${formatDuration(active.ms)}` : name;
  const full = widthOf(label, 200, flow.fontSize) + 26;
  const width = 16 + (full - 16) * at.expansion;
  const height = 16 + (capsuleHeight - 16) * at.expansion;
  const tone = active.isRejected ? 'error' : 'active';
  // Draw a paused request in front of the breakpoint instead of on top of it.
  const before = isWaiting && at.expansion > 0.9 ? at.x - width / 2 - 8 : at.x;
  const x = Math.max(before, flow.pad + width / 2);
  const isEntry =
    frame.columns.some(({ isNew }) => isNew) && active.to === 'log' && active.progress > 0.9;
  if (isEntry) return null;
  return (
    <g class="marker" opacity={active.opacity}>
      <rect
        class={isWaiting ? 'waiting' : `fill-${tone}`}
        x={x - width / 2}
        y={at.y - height / 2}
        width={width}
        height={height}
        rx={height / 2}
      />
      {at.expansion > 0.6 && (
        <text
          class={isWaiting ? `strong ${tone}` : 'on strong'}
          x={x}
          y={at.y}
          font-size={flow.fontSize}
          text-anchor="middle"
        >
          {label}
        </text>
      )}
    </g>
  );
}
