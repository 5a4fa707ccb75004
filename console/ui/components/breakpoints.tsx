// The write breakpoints and their controls. A breakpoint is unset, armed for the next write, or
// holding a paused write.
import { breakpointNames, breakpoints, type Breakpoint } from '../../events.ts';
import type { AppState } from '../state/app-state.tsx';
import type { TimelineContext } from './context.tsx';
import { breakpointAt } from '../view-model/request-position.ts';
import { clientNameOf } from '../captions/requests.ts';
import { widthOf } from './labels.tsx';

export interface BreakpointState {
  readonly breakpoint: Breakpoint;
  /** True if the narrated write is paused here. */
  readonly isHeld: boolean;
  readonly isBlocking: boolean;
  readonly label: string;
}

/**
 * Returns the breakpoints to draw. A read-only console has none, and unset ones are hidden until a
 * lesson introduces them.
 */
export function getBreakpointStates({
  app,
  layout,
  frame,
}: TimelineContext): readonly BreakpointState[] {
  if (app.hello.value?.mayControl !== true) return [];
  const { memberYs } = layout;
  const hasNoLeader = memberYs.length > 0 && !frame.members.some(({ role }) => role === 'leader');
  const minMembers = { admission: 0, transaction: 0, disk: 1, followers: 2 };
  return breakpoints
    .filter((breakpoint) => memberYs.length >= minMembers[breakpoint])
    .map((breakpoint) => {
      const isHeld = frame.narrated?.breakpoint === breakpoint;
      const isArmed = app.controls.armed.value.has(breakpoint);
      // Without a leader, no write gets past this point, even if no breakpoint is set.
      const waitsForLeader = breakpoint === 'disk' && hasNoLeader && frame.realTime > 0;
      const isBlocking = isHeld || isArmed || waitsForLeader;
      const unsetLabel = waitsForLeader ? 'no leader' : 'hold here';
      const label = isHeld ? 'release' : isArmed ? 'holds the next write' : unsetLabel;
      return { breakpoint, isHeld, isBlocking, label };
    })
    .filter(({ isBlocking }) => isBlocking || app.controls.isVisible('hold'));
}

/** Returns the props that make an SVG group behave like a button. */
export const breakpointButtonProps = (
  app: AppState,
  { breakpoint, isHeld, isBlocking }: BreakpointState,
) => ({
  class: `breakpoint command-control ${isBlocking ? 'closed' : ''} ${isHeld ? 'held' : ''}`,
  role: 'button' as const,
  tabIndex: 0,
  'aria-pressed': isBlocking,
  'aria-label': isHeld ? 'release' : `hold before ${breakpointNames[breakpoint]}`,
  onClick: () => void app.toggleBreakpoint(breakpoint),
  onKeyDown: (event: KeyboardEvent) => {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    event.stopPropagation();
    void app.toggleBreakpoint(breakpoint);
  },
});

interface BreakpointLabelProps {
  readonly text: string;
  readonly x: number;
  readonly y: number;
  readonly size: number;
  /** Otherwise, the label appears on hover or while the breakpoint is set. */
  readonly isVisible: boolean;
}

export const BreakpointLabel = ({ text, x, y, size, isVisible }: BreakpointLabelProps) => (
  <g class={`label ${isVisible ? 'visible' : ''}`}>
    <rect x={x} y={y - size / 2 - 3} width={widthOf(text, size) + 14} height={size + 6} rx={5} />
    <text x={x + 7} y={y} font-size={size}>
      {text}
    </text>
  </g>
);

export function PausedWriteControls({ app }: { readonly app: AppState }) {
  const { narrated } = app.frame.value;
  const mayControl = app.hello.value?.mayControl === true;
  // When playback is in the past, it may show a write that has since been released.
  // The time Infinity selects the latest known state.
  const isStillPaused =
    narrated && breakpointAt(app.scheduler.eventStore, narrated.request, Infinity) !== undefined;
  const breakpoint = isStillPaused === true ? narrated.breakpoint : undefined;
  if (!mayControl || app.selection.value || app.keyFilter.value !== undefined) return null;
  if (breakpoint !== undefined) {
    return (
      <div class="hold-controls">
        <button
          type="button"
          class="active command-control"
          onClick={() => void app.toggleBreakpoint(breakpoint)}
        >
          Release
        </button>
      </div>
    );
  }
  const [armed] = app.controls.armed.value;
  if (armed === undefined) return null;
  return (
    <div class="hold-controls">
      The next write from <ClientSelect app={app} /> will be held before {breakpointNames[armed]}.
    </div>
  );
}

const maxClients = 12;

/** Offers the clients that have sent requests recently. */
function ClientSelect({ app }: { readonly app: AppState }) {
  const { client } = app.controls;
  const seen = [...app.scheduler.eventStore.requests.values()]
    .slice(-500)
    .map(({ agent }) => clientNameOf(agent));
  const names = [...new Set(['kubectl', client.value, ...seen.reverse()])].slice(0, maxClients);
  return (
    <select
      aria-label="Client to hold"
      value={client.value}
      onChange={({ currentTarget }) => void app.controls.setClient(currentTarget.value)}
    >
      {names.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}
