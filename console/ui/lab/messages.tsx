// The pending messages, and the account of the last action.
import type { LabMessage } from '../../lab/lab-state.ts';
import { messageCaption } from '../captions/raft-messages.ts';
import { CommandButton } from './buttons.tsx';
import type { ControlsProps } from './lab-controls.ts';
import { describeContent, narrate } from './narration.ts';

/** These bound the time to draw a step. */
const maxMessages = 60;
const maxEvents = 240;

export function PendingMessages({ controls }: ControlsProps) {
  const messages = controls.lab.value.listMessages();
  const { name, isIntroductory = false } = controls.position.value.experiment;
  return (
    <details key={name} class="lab-pending" open={!isIntroductory}>
      <summary>Pending messages: {messages.length}</summary>
      <p class="lab-buttons">
        <CommandButton controls={controls} command="deliver" label="Deliver these" />
        <CommandButton controls={controls} command="drop" label="Drop these" />
        <CommandButton controls={controls} command="stabilize" label="Run until quiet" />
        <CommandButton controls={controls} command="wait" label="Wait for a timer" />
      </p>
      <ol>
        {/* The key is the place in the list, so that the focus passes to the next message. */}
        {messages.slice(0, maxMessages).map((message, n) => (
          <li key={n}>
            <MessageDetails message={message} />
            <CommandButton controls={controls} command={`deliver ${message.id}`} label="Deliver" />
            <CommandButton controls={controls} command={`drop ${message.id}`} label="Drop" />
          </li>
        ))}
        {messages.length > maxMessages && <li>Only the oldest {maxMessages} are listed.</li>}
      </ol>
    </details>
  );
}

function MessageDetails({ message }: { readonly message: LabMessage }) {
  const { headline, panel } = messageCaption(message);
  const fields = panel?.columns.flat().map(({ text }) => text);
  return (
    <details>
      <summary>
        <b>{headline}</b>
        <div>{describeContent(message)}</div>
      </summary>
      <code>{fields?.join(', ')}</code>
    </details>
  );
}

export function LastAction({ controls }: ControlsProps) {
  const { events } = controls.lab.value;
  if (events.length === 0) return null;
  return (
    <details class="lab-events">
      <summary>What happened, in detail</summary>
      <ol>
        {events.length > maxEvents && <li>The earlier messages of this action are left out.</li>}
        {events
          .slice(-maxEvents)
          .flatMap(narrate)
          .map(({ tone, text }, n) => (
            <li key={n} data-tone={tone}>
              {text}
            </li>
          ))}
      </ol>
    </details>
  );
}
