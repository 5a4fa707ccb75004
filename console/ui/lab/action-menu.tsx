// The facts and the present actions of the member or the message that is selected in the picture.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { pluralize } from '../../../runtime/text/pluralize.ts';
import { findLeaderOf, type LabMember } from '../../lab/lab-state.ts';
import type { Lab } from '../../lab/lab.ts';
import { messageCaption } from '../captions/raft-messages.ts';
import { Button } from './buttons.tsx';
import type { ControlsProps } from './lab-controls.ts';
import { describeContent } from './narration.ts';

interface Menu {
  readonly title: string;
  readonly facts: string;
  /** Maps labels to commands. The menu offers those that the lab allows. */
  readonly actions: Readonly<Record<string, string>>;
}

function listFacts(member: LabMember, members: readonly LabMember[]): string[] {
  const { name, role, vote, commit, ticksUntilTimeout } = member;
  if (!member.isRunning) return ['It is down.'];
  const leader = findLeaderOf(member, members);
  const progress = leader?.progress.find((it) => it.member === name);
  return [
    role === 'leader' ? '' : `Its timer runs out in ${pluralize(ticksUntilTimeout, 'tick')}.`,
    vote === undefined ? '' : `It voted for ${vote} in this term.`,
    commit === 0 ? '' : `Committed up to ${commit}.`,
    leader && progress
      ? `${leader.name} knows that their logs match up to ${progress.match}, and sends ${progress.next} next.`
      : '',
  ].filter(Boolean);
}

function menuOf(lab: Lab, subject: string): Menu | undefined {
  const members = lab.listMembers();
  const member = members.find(({ name }) => name === subject);
  if (member) {
    const { id } = member;
    const actions = {
      Write: `write ${id}`,
      Heartbeat: `heartbeat ${id}`,
      'Time out': `timeout ${id}`,
      'Receive all': `deliver ->${id}`,
      'Cut off': `separate ${id}`,
      Reconnect: `rejoin ${id}`,
      Crash: `crash ${id}`,
      Restart: `restart ${id}`,
    };
    return { title: subject, facts: listFacts(member, members).join(' '), actions };
  }
  const [message] = lab.listMessages([subject]);
  return (
    message && {
      title: messageCaption(message).headline,
      facts: describeContent(message),
      actions: { Deliver: `deliver ${subject}`, Drop: `drop ${subject}` },
    }
  );
}

interface ActionMenuProps extends ControlsProps {
  /** A member's name or a message's ID. */
  readonly subject: string;
  readonly onClose: () => void;
}

export function ActionMenu({ controls, subject, onClose }: ActionMenuProps) {
  const lab = controls.lab.value;
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    element.current?.querySelector('button')?.focus();
  }, []);
  function close(): void {
    element.current?.parentElement?.querySelector<HTMLElement>('[aria-expanded=true]')?.focus();
    onClose();
  }
  function onKeyDown(event: KeyboardEvent): void {
    if (event.key !== 'Escape') return;
    // Otherwise, the key would close the whole lab.
    event.preventDefault();
    close();
  }
  function run(command: string): void {
    controls.run(command);
    close();
  }
  const menu = menuOf(lab, subject);
  if (menu === undefined) return null;
  const actions = Object.entries(menu.actions).filter(([, command]) => lab.allows(command));
  return (
    <div class="lab-menu" role="group" aria-label={menu.title} ref={element} onKeyDown={onKeyDown}>
      <h3>{menu.title}</h3>
      <p class="lab-facts">{menu.facts}</p>
      <p class="lab-buttons">
        {actions.map(([label, command]) => (
          <Button key={label} onPress={run.bind(null, command)}>
            {label}
          </Button>
        ))}
        <Button onPress={close}>Cancel</Button>
      </p>
    </div>
  );
}
