// The fault injection buttons next to each member, and its election timer.
import { faults } from '../../events.js';
import type { Desk } from '../state/app-state.js';
import type { Drawn } from './timeline/context.js';
import { lineLayout } from '../view-model/flow-layout.js';
import type { MemberNow } from '../view-model/members.js';

/** Rendered as HTML over the SVG, so that the buttons are reachable by keyboard. */
export function Faults({ desk, layout, picture }: Drawn) {
  if (desk.hello.value === undefined || layout.isNarrow || desk.chosen.value) return null;
  const line = desk.isFollowing.value ? lineLayout(layout) : undefined;
  // There is no space between more than three logs. Clicking a member's name also shows the
  // buttons.
  if (line && picture.members.length > 3) return null;
  return (
    <>
      {picture.members.map((member, n) => {
        const left = line ? line.logFrom + 6 : layout.right;
        const y = line ? (line.members[n] ?? 0) + line.cell / 2 + 18 : (layout.members[n] ?? 0);
        const place = { left: `${left}px`, top: `${y}px`, fontSize: `${layout.text}px` };
        return <Beside key={member.name} {...{ desk, member, place }} />;
      })}
    </>
  );
}

interface BesideProps {
  readonly desk: Desk;
  readonly member: MemberNow;
  readonly place: { readonly left: string; readonly top: string; readonly fontSize: string };
}

function Beside({ desk, member, place }: BesideProps) {
  const { name, state, role, silenceMs, patienceMs } = member;
  const isWell = state === 'runs';
  if (isWell && silenceMs > 0) {
    const share = Math.min(1, silenceMs / (patienceMs || 1000));
    return (
      <div class="beside silence shown" style={place}>
        no heartbeat for {Math.round(silenceMs)} ms
        <progress value={share} max={1} aria-label={`${name} runs out of patience`} />
      </div>
    );
  }
  return (
    <div class={`beside ${role === 'leads' || !isWell ? 'shown' : ''}`} style={place}>
      <FaultButtons desk={desk} member={member} />
    </div>
  );
}

const back = { gone: 'start again', starts: 'starts …' } as const;

export function FaultButtons({ desk, member }: Omit<BesideProps, 'place'>) {
  const { name, state } = member;
  const hello = desk.hello.value;
  if (hello?.mayControl !== true) return null;
  if (state !== 'runs') {
    return (
      <button
        type="button"
        aria-label={`start again: ${name}`}
        disabled={state === 'starts'}
        onClick={() => void desk.sendCommand({ type: 'mend', member: name })}
      >
        {state === 'gone' || state === 'starts' ? back[state] : 'mend'}
      </button>
    );
  }
  const possible = faults.filter(
    (fault) => hello.canKill || (fault !== 'kill' && fault !== 'pause'),
  );
  return (
    <>
      {possible.map((fault) => (
        <button
          key={fault}
          type="button"
          aria-label={`${fault}: ${name}`}
          onClick={() => void desk.sendCommand({ type: 'fault', member: name, fault })}
        >
          {fault}
        </button>
      ))}
    </>
  );
}
