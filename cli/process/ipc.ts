// A server whose parent opened a channel to it (child_process, stdio 'ipc') tells it what happens and takes its orders:
// `frontdesk learn` shows its members so. The messages are those of apiserver/console/member-link.ts. Read next: learn/members.ts.
import type { MemberLink, MemberOrder } from '../../apiserver/console/member-link.js';
import type { Fact } from '../../apiserver/console/events.js';

export type ToMember =
  { readonly type: 'follow' } | { readonly type: 'order'; readonly order: MemberOrder };
export type FromMember = { readonly type: 'facts'; readonly facts: readonly Fact[] };

/** Facts that the channel has not taken yet: a parent that does not read loses them, not the server its memory. */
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
  // The channel alone keeps no server running.
  process.channel?.unref();
}
