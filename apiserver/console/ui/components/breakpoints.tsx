// The state of the write breakpoints, shared by both views. A breakpoint is unset, armed for the
// next write, or holding a paused write.
import { gates, type Breakpoint } from '../../events.js';
import type { AppState } from '../state/app-state.js';
import type { TimelineContext } from './timeline/context.js';

export const breakpointNames: Readonly<Record<Breakpoint, string>> = {
  admission: 'admission',
  transaction: 'the transaction',
  disk: 'the leader’s log write',
  followers: 'the followers reply',
};

export interface BreakpointState {
  readonly gate: Breakpoint;
  /** True if the narrated write is paused here. */
  readonly isHeld: boolean;
  readonly isShut: boolean;
  readonly words: string;
}

/** Returns no breakpoints if the console is read-only. */
export function getBreakpointStates({
  app,
  layout,
  frame,
}: TimelineContext): readonly BreakpointState[] {
  if (app.hello.value?.mayControl !== true) return [];
  const { members } = layout;
  const hasNoLeader = members.length > 0 && !frame.members.some(({ role }) => role === 'leads');
  const minMembers = { admission: 0, transaction: 0, disk: 1, followers: 2 };
  return gates
    .filter((gate) => members.length >= minMembers[gate])
    .map((gate) => {
      const isHeld = frame.thread?.gate === gate;
      const isArmed = app.armed.value.has(gate);
      // Without a leader, no write gets past this point, even if no breakpoint is set.
      const isClosed = gate === 'disk' && hasNoLeader && frame.real > 0;
      const isShut = isHeld || isArmed || isClosed;
      const open = isClosed ? 'no leader' : 'hold here';
      const words = isHeld ? 'release' : isArmed ? 'holds the next write' : open;
      return { gate, isHeld, isShut, words };
    });
}

/** Returns the props that make an SVG group behave like a button. */
export const breakpointButtonProps = (
  app: AppState,
  { gate, isHeld, isShut }: BreakpointState,
) => ({
  class: `gate ${isShut ? 'shut' : ''} ${isHeld ? 'held' : ''}`,
  role: 'button' as const,
  tabIndex: 0,
  'aria-pressed': isShut,
  'aria-label': isHeld ? 'release' : `hold before ${breakpointNames[gate]}`,
  onClick: () => void app.toggleBreakpoint(gate),
  onKeyDown: (event: KeyboardEvent) => {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    event.stopPropagation();
    void app.toggleBreakpoint(gate);
  },
});
