// The request flow view. It shows one request from left to right: through the API server, into the
// Raft logs, past the quorum and on to the watchers. It renders the same frame as the timeline.
import { requestStages, type RequestStage } from '../../../events.js';
import { formatCommand } from '../../captions/kubectl-commands.js';
import type { AppState } from '../../state/app-state.js';
import { createTimelineContext } from '../timeline/context.js';
import { breakpointButtonProps, getBreakpointStates } from '../breakpoints.js';
import { getFlowPosition, type FlowPosition } from '../../view-model/flow-position.js';
import { computeFlowLayout, type FlowStop } from '../../view-model/flow-layout.js';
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
  permission: 'auth',
  admission: 'admit',
  rules: 'validate',
  transaction: 'store',
};

export function RequestFlow({ app }: { readonly app: AppState }) {
  const all = createTimelineContext(app);
  const { layout, frame } = all;
  const line = computeFlowLayout(layout);
  const { thread } = frame;
  const at = thread && getFlowPosition(line, frame, thread);
  const flowContext: FlowContext = { ...all, line, at };
  const { width, height } = layout;
  // On a narrow screen, pan to keep the request visible.
  const pan = clamp(width * 0.45 - (at?.x ?? 0), Math.min(0, width - line.width), 0);
  const end = layout.members.length === 0 ? line.revision - 30 : line.logFrom;
  return (
    <svg id="score" viewBox={`0 0 ${width} ${height}`} role="group" aria-label="Request flow">
      <g transform={`translate(${pan})`}>
        <line class="way" x1={line.stops.client} x2={end} y1={line.y} y2={line.y} />
        {frame.stream && (
          <line
            class="stream"
            x1={line.stops.client}
            x2={end}
            y1={line.y}
            y2={line.y}
            stroke-width={throughputStrokeWidth(frame.stream)}
          />
        )}
        <FlowRaftLogs {...flowContext} />
        <FlowResult {...flowContext} />
        {thread && at && (
          <line
            class={`way ${thread.isRefused ? 'no' : 'go'}`}
            x1={line.stops.client}
            x2={Math.min(at.deepest, end)}
            y1={line.y}
            y2={line.y}
            opacity={thread.presence}
          />
        )}
        {requestStages.map((station) => (
          <FlowStage key={station} {...flowContext} station={station} />
        ))}
        <FlowBreakpoints {...flowContext} />
        {thread && at && <Capsule {...flowContext} thread={thread} at={at} />}
      </g>
      <Command {...flowContext} />
    </svg>
  );
}

function Command({ app, layout, line, frame }: FlowContext) {
  const { thread } = frame;
  const request = thread?.request;
  const { pad, width, isNarrow, terminal } = layout;
  const maxWidth = (isNarrow ? width : line.logFrom - 20) - pad;
  const text = request ? `$ ${formatCommand(request)}` : '$ ▏';
  return (
    <text
      class="mono pick"
      x={pad}
      y={line.commandY}
      font-size={terminal - 1}
      onClick={() => {
        if (request) app.choose({ type: 'request', id: request.id });
      }}
    >
      {truncateToWidth(text, maxWidth, (terminal - 1) * 1.14)}
    </text>
  );
}

/**
 * Returns the milliseconds that the request spent in a stage, measured from the end of the previous
 * stage.
 */
function stageDurationMs(
  { request, been }: RequestPosition,
  station: RequestStage,
  real: number,
): number | undefined {
  const { passed, asks } = request;
  const left = station === 'transaction' ? asks?.at : passed[station];
  if (left === undefined || left > real || !been.has(station)) return undefined;
  const before = requestStages
    .slice(0, requestStages.indexOf(station))
    .map((earlier) => passed[earlier])
    .findLast((at) => at !== undefined && at <= left);
  return left - (before ?? request.at);
}

function FlowStage({
  app,
  line,
  frame,
  station,
}: FlowContext & { readonly station: RequestStage }) {
  const { thread } = frame;
  const [x, y] = [line.stops[station], line.y];
  const isReached = thread?.been.has(station) === true;
  const isHere =
    isReached &&
    (thread.to === station ||
      (station === 'transaction' && thread.to === 'key' && !thread.been.has('log')));
  const tone = !isReached ? 'rest' : thread.isRefused ? 'no' : 'go';
  const ms = thread && stageDurationMs(thread, station, frame.real);
  return (
    <g
      class={thread ? 'pick' : ''}
      text-anchor="middle"
      onClick={() => {
        if (thread) app.choose({ type: 'request', id: thread.request.id });
      }}
    >
      <circle class={`halt ${tone}`} cx={x} cy={y} r={8} />
      <text class={isHere ? 'strong' : 'muted'} x={x} y={y - 33} font-size={line.text + 1}>
        {titles[station]}
      </text>
      {ms !== undefined && (
        <text class="muted" x={x} y={y + 32} font-size={line.small}>
          {formatDuration(ms)}
        </text>
      )}
    </g>
  );
}

function FlowBreakpoints(all: FlowContext) {
  const { app, line, frame } = all;
  const isQuiet = frame.thread === undefined;
  return (
    <>
      {getBreakpointStates(all).map((gate) => {
        const isLast = gate.gate === 'followers';
        // Safe because the other breakpoints are stops.
        const x = isLast ? line.logTo + 16 : line.stops[`gate:${gate.gate}` as FlowStop];
        const ys = isLast ? line.members : [line.y];
        const top = Math.min(...ys);
        return (
          <g key={gate.gate} {...breakpointButtonProps(app, gate)}>
            <rect
              class="nothing"
              x={x - 14}
              y={top - 26}
              width={28}
              height={Math.max(...ys) - top + 52}
            />
            {ys.map((y) => (
              <line key={y} x1={x} x2={x} y1={y - 13} y2={y + 13} />
            ))}
            {!gate.isHeld && (
              <text
                class={`halo ${isQuiet ? 'seen' : ''}`}
                x={x}
                y={isLast ? Math.max(...ys) + 30 : top - 56}
                font-size={line.text - 1}
                text-anchor={isLast ? 'start' : 'middle'}
              >
                {gate.words}
              </text>
            )}
          </g>
        );
      })}
    </>
  );
}

const capsuleHeight = 32;

function Capsule({
  line,
  frame,
  thread,
  at,
}: FlowContext & { thread: RequestPosition; at: FlowPosition }) {
  const isWaiting = thread.gate !== undefined || thread.to === 'gate:disk';
  const name = truncateToWidth(nameOf(thread.request) || thread.request.plural, 96, line.text, 600);
  const label = isWaiting ? `${name} ${formatDuration(thread.ms)}` : name;
  const full = widthOf(label, 200, line.text) + 26;
  const width = 16 + (full - 16) * at.isCapsule;
  const height = 16 + (capsuleHeight - 16) * at.isCapsule;
  const tone = thread.isRefused ? 'no' : 'go';
  // Draw a paused request in front of the breakpoint instead of on top of it.
  const before = isWaiting && at.isCapsule > 0.9 ? at.x - width / 2 - 8 : at.x;
  const x = Math.max(before, line.pad + width / 2);
  const isEntry =
    frame.columns.some(({ isNew }) => isNew) && thread.to === 'log' && thread.share > 0.9;
  if (isEntry) return null;
  return (
    <g class="bead" opacity={thread.presence}>
      <rect
        class={isWaiting ? 'waits' : `fill-${tone}`}
        x={x - width / 2}
        y={at.y - height / 2}
        width={width}
        height={height}
        rx={height / 2}
      />
      {at.isCapsule > 0.6 && (
        <text
          class={isWaiting ? `strong ${tone}` : 'on strong'}
          x={x}
          y={at.y}
          font-size={line.text}
          text-anchor="middle"
        >
          {label}
        </text>
      )}
    </g>
  );
}
