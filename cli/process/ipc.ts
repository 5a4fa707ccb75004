// The IPC protocol between `frontdesk learn` and its members. A server that was started with an IPC
// channel streams console events to its parent and accepts control commands from it.
import type { MemberLink, MemberControlCommand } from '../../console/member-link.ts';
import type { ConsoleEvent } from '../../console/events.ts';

export type ToMember =
  | { readonly type: 'follow' }
  | { readonly type: 'command'; readonly command: MemberControlCommand };
export type FromMember = { readonly type: 'events'; readonly events: readonly ConsoleEvent[] };

/** Limits unsent event batches. If the parent stops reading, events are dropped to bound memory. */
const maxUnsentBatches = 500;

export function connectToParent(link: MemberLink): void {
  let unsent = 0;
  let isSubscribed = false;
  const sendEvents = (events: readonly ConsoleEvent[]): void => {
    if (!process.connected || unsent > maxUnsentBatches) return;
    unsent++;
    const message: FromMember = { type: 'events', events };
    process.send?.(message, undefined, {}, () => {
      unsent--;
    });
  };
  process.on('message', (message: Partial<ToMember>) => {
    if (message.type === 'command' && message.command) link.sendCommand(message.command);
    if (message.type !== 'follow' || isSubscribed) return;
    isSubscribed = true;
    link.subscribe(sendEvents);
  });
  // The channel must not keep the process alive.
  process.channel?.unref();
}
