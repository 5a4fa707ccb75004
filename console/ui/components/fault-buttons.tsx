// The fault injection buttons next to each member, and its election timer.
import { faults } from '../../events.ts';
import type { AppState } from '../state/app-state.tsx';
import { computeFlowLayout } from '../view-model/flow-layout.ts';
import type { MemberView } from '../view-model/members.ts';
import type { TimelineContext } from './context.tsx';
import { inPixels } from './shapes.tsx';

/** Rendered as HTML over the SVG, so that the buttons are reachable by keyboard. */
export function FaultControls({ app, layout, frame }: TimelineContext) {
  if (app.hello.value === undefined || layout.isNarrow || app.selection.value) return null;
  const flow = app.isFlowView.value ? computeFlowLayout(layout) : undefined;
  // The first lessons hide the logs, beside which the buttons stand.
  if (layout.memberYs.length === 0) return null;
  // There is no space between more than three logs. Clicking a member's name also shows the
  // buttons.
  if (flow && frame.members.length > 3) return null;
  return (
    <>
      {frame.members.map((member, n) => {
        const left = flow ? flow.logFrom + 6 : layout.right;
        const y = flow
          ? (flow.memberYs[n] ?? 0) + flow.entrySize / 2 + 18
          : (layout.memberYs[n] ?? 0);
        const style = inPixels({ left, top: y, fontSize: layout.fontSize });
        return <MemberControls key={member.name} app={app} member={member} style={style} />;
      })}
    </>
  );
}

interface MemberControlsProps {
  readonly app: AppState;
  readonly member: MemberView;
  readonly style: Record<string, string>;
}

function MemberControls({ app, member, style }: MemberControlsProps) {
  const { name, state, role, silenceMs, electionTimeoutMs } = member;
  const isHealthy = state === 'running';
  if (isHealthy && silenceMs > 0) {
    const progress = Math.min(1, silenceMs / (electionTimeoutMs || 1000));
    return (
      <div class="member-controls election-timer shown" style={style}>
        no heartbeat
        <progress value={progress} max={1} aria-label={`Election timeout of ${name}`} />
      </div>
    );
  }
  return (
    <div class={`member-controls ${role === 'leader' || !isHealthy ? 'shown' : ''}`} style={style}>
      <FaultButtons app={app} member={member} />
    </div>
  );
}

const restartLabels = { down: 'restart', starting: 'starting…' } as const;

interface FaultButtonsProps extends Omit<MemberControlsProps, 'style'> {
  /** Shows the faults even if no lesson has introduced them. */
  readonly isIntroduced?: boolean;
}

export function FaultButtons({ app, member, isIntroduced = false }: FaultButtonsProps) {
  const { name, state } = member;
  const hello = app.hello.value;
  if (hello?.mayControl !== true) return null;
  if (state !== 'running') {
    const label = state === 'down' || state === 'starting' ? restartLabels[state] : 'heal';
    return (
      <button
        type="button"
        class="command-control"
        aria-label={`${label}: ${name}`}
        disabled={state === 'starting'}
        onClick={() => void app.sendCommand({ type: 'heal', member: name })}
      >
        {label}
      </button>
    );
  }
  if (!isIntroduced && !app.controls.isVisible('fault')) return null;
  const availableFaults = faults.filter(
    (fault) => hello.canKill || (fault !== 'kill' && fault !== 'pause'),
  );
  return (
    <>
      {availableFaults.map((fault) => (
        <button
          key={fault}
          type="button"
          class="command-control"
          aria-label={`${fault}: ${name}`}
          onClick={() => void app.sendCommand({ type: 'fault', member: name, fault })}
        >
          {fault}
        </button>
      ))}
    </>
  );
}
