// A Transport decorator for fault injection. A partition drops all traffic in both directions.
// Followers' append acknowledgements can also be held back and released later.
import type { MemberId, Message } from '../consensus/raft/message.js';
import type { Transport, TransportHandlers } from '../consensus/transport.js';
import { StoreError } from '../errors.js';
import type { Obstacles } from '../fault-injection.js';

export function obstructedTransport(transport: Transport, obstacles: Obstacles): Transport {
  const unlessCut = <T>(call: () => Promise<T>): Promise<T> =>
    obstacles.isCutOff ? Promise.reject(new StoreError('timeout')) : call();
  let unreachable: (member: MemberId) => void = () => undefined;
  return {
    start(self, handlers) {
      unreachable = (member) => {
        handlers.unreachable(member);
      };
      return transport.start(self, obstructedHandlers(handlers, obstacles));
    },
    setPeers(peers, removed) {
      transport.setPeers(peers, removed);
    },
    send(messages) {
      if (!obstacles.isCutOff) transport.send(messages);
      else for (const to of new Set(messages.map((message) => message.to))) unreachable(to);
    },
    forward: (leader, payload, term) =>
      obstacles.isCutOff ? Promise.resolve('not-sent') : transport.forward(leader, payload, term),
    keepsTerm: (member) => transport.keepsTerm(member),
    sendSnapshot: (message, chunks) => unlessCut(() => transport.sendSnapshot(message, chunks)),
    ask: (member, request, timeoutMs) => unlessCut(() => transport.ask(member, request, timeoutMs)),
    askUrl: (url, request, timeoutMs) => unlessCut(() => transport.askUrl(url, request, timeoutMs)),
    activeSince: (member) => (obstacles.isCutOff ? undefined : transport.activeSince(member)),
    stop: () => transport.stop(),
  };
}

function obstructedHandlers(handlers: TransportHandlers, obstacles: Obstacles): TransportHandlers {
  /** The latest held acknowledgement of each follower, which supersedes its earlier ones. */
  const parked = new Map<MemberId, Message>();
  obstacles.listen({
    changed() {
      if (obstacles.parksReplies || parked.size === 0) return;
      const messages = [...parked.values()];
      parked.clear();
      handlers.messages(messages);
    },
  });
  const refuseWhenCut = (): void => {
    if (obstacles.isCutOff) throw new StoreError('timeout');
  };
  return {
    messages(messages) {
      if (obstacles.isCutOff) return;
      if (!obstacles.parksReplies) {
        handlers.messages(messages);
        return;
      }
      const isAnswer = (message: Message): boolean =>
        message.type === 'append-reply' && !message.rejected;
      for (const message of messages) if (isAnswer(message)) parked.set(message.from, message);
      handlers.messages(messages.filter((message) => !isAnswer(message)));
    },
    forwarded: (payload, term) =>
      obstacles.isCutOff ? 'not-sent' : handlers.forwarded(payload, term),
    async snapshot(message, chunks) {
      refuseWhenCut();
      await handlers.snapshot(message, chunks);
    },
    async ask(request, from) {
      refuseWhenCut();
      return handlers.ask(request, from);
    },
    unreachable(member) {
      handlers.unreachable(member);
    },
    removed() {
      handlers.removed();
    },
    isEmpty: () => handlers.isEmpty(),
    lostData() {
      handlers.lostData();
    },
  };
}
