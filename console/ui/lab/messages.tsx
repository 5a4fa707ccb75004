// The pending messages, and the account of the last action.
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { LabMessage } from '../../lab/lab-state.js';
import { messageCaption } from '../captions/raft-messages.js';
import { CommandButton } from './buttons.js';
import type { ControlsProps } from './lab-controls.js';
import { describeContent, narrate } from './narration.js';

/** These bound the time to draw a step. */
const maxMessages = 60;
const maxEvents = 240;

export function PendingMessages({ controls }: ControlsProps) {
  const messages = controls.lab.value.listMessages();
  return (
    <section class="lab-pending" aria-label="Pending messages">
      <h3>Pending messages: {messages.length}</h3>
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
    </section>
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
  const list = useRef<HTMLOListElement>(null);
  useLayoutEffect(() => {
    list.current?.scrollTo({ top: 0 });
  }, [events]);
  return (
    <section class="lab-events" aria-label="What happened">
      <h3>What happened</h3>
      <ol ref={list} tabIndex={0} aria-live="polite">
        {events.length === 0 && <li>Time is stopped. No message arrives until you deliver it.</li>}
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
    </section>
  );
}
