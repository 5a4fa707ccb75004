// The IPC protocol between `frontdesk learn` and its members. A server that was started with an IPC
// channel streams console events to its parent and accepts control commands from it.
import type { MemberLink, MemberOrder } from '../../apiserver/console/member-link.js';
import type { Fact } from '../../apiserver/console/events.js';

export type ToMember =
  { readonly type: 'follow' } | { readonly type: 'order'; readonly order: MemberOrder };
export type FromMember = { readonly type: 'facts'; readonly facts: readonly Fact[] };

/** Limits unsent event batches. If the parent stops reading, events are dropped to bound memory. */
const unsentMax = 500;

export function tellParent(link: MemberLink): void {
  let unsent = 0;
  let isFollowed = false;
  const tell = (facts: readonly Fact[]): void => {
    if (!process.connected || unsent > unsentMax) return;
    unsent++;
    const message: FromMember = { type: 'facts', facts };
    process.send?.(message, undefined, {}, () => {
      unsent--;
    });
  };
  process.on('message', (message: Partial<ToMember>) => {
    if (message.type === 'order' && message.order) link.order(message.order);
    if (message.type !== 'follow' || isFollowed) return;
    isFollowed = true;
    link.follow(tell);
  });
  // The channel must not keep the process alive.
  process.channel?.unref();
}
