// The state of the write breakpoints, shared by both views. A breakpoint is unset, armed for the
// next write, or holding a paused write.
import { gates, type Gate } from '../../events.js';
import type { Desk } from '../state/app-state.js';
import type { Drawn } from './timeline/context.js';

export const gateNames: Readonly<Record<Gate, string>> = {
  admission: 'admission',
  transaction: 'the transaction',
  disk: 'the leader’s disk',
  followers: 'the followers answer',
};

export interface GateNow {
  readonly gate: Gate;
  /** True if the narrated write is paused here. */
  readonly isHeld: boolean;
  readonly isShut: boolean;
  readonly words: string;
}

/** Returns no breakpoints if the console is read-only. */
export function gatesNow({ desk, layout, picture }: Drawn): readonly GateNow[] {
  if (desk.hello.value?.mayControl !== true) return [];
  const { members } = layout;
  const nobodyLeads = members.length > 0 && !picture.members.some(({ role }) => role === 'leads');
  const needsLog = { admission: 0, transaction: 0, disk: 1, followers: 2 };
  return gates
    .filter((gate) => members.length >= needsLog[gate])
    .map((gate) => {
      const isHeld = picture.thread?.gate === gate;
      const isArmed = desk.armed.value.has(gate);
      // Without a leader, no write gets past this point, even if no breakpoint is set.
      const isClosed = gate === 'disk' && nobodyLeads && picture.real > 0;
      const isShut = isHeld || isArmed || isClosed;
      const open = isClosed ? 'nobody leads' : 'hold here';
      const words = isHeld ? 'let it go' : isArmed ? 'holds the next write' : open;
      return { gate, isHeld, isShut, words };
    });
}

/** Returns the props that make an SVG group behave like a button. */
export const gateButton = (desk: Desk, { gate, isHeld, isShut }: GateNow) => ({
  class: `gate ${isShut ? 'shut' : ''} ${isHeld ? 'held' : ''}`,
  role: 'button' as const,
  tabIndex: 0,
  'aria-pressed': isShut,
  'aria-label': isHeld ? 'let it go' : `hold before ${gateNames[gate]}`,
  onClick: () => void desk.toggleGate(gate),
  onKeyDown: (event: KeyboardEvent) => {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    event.stopPropagation();
    void desk.toggleGate(gate);
  },
});
