// A Transport decorator for fault injection, which also reports each message to the console. A
// partition or a cut link drops all traffic in both directions. Followers' append acknowledgements
// can also be held back and released later.
import { fieldsOf } from '../consensus/raft/inspect.ts';
import type { MemberId, Message } from '../consensus/raft/message.ts';
import type { Transport, TransportHandlers } from '../consensus/transport.ts';
import { StoreError } from '../errors.ts';
import type { FaultInjector } from '../fault-injection.ts';

export function faultInjectingTransport(transport: Transport, faults: FaultInjector): Transport {
  const { observer } = faults;
  const unlessBlocked = <T>(peer: MemberId | undefined, call: () => Promise<T>): Promise<T> =>
    faults.blocks(peer) ? Promise.reject(new StoreError('timeout')) : call();
  /** Undefined before the start and after the stop. */
  let ownHandlers: TransportHandlers | undefined;
  const reportSent = (message: Message): void => {
    const fields = fieldsOf(message);
    if (fields) observer.onSent(message.to, fields, faults.blocks(message.to));
  };
  const sendNow = (messages: readonly Message[]): void => {
    for (const message of messages) reportSent(message);
    transport.send(messages.filter(({ to }) => !faults.blocks(to)));
    for (const to of new Set(messages.map((message) => message.to)))
      if (faults.blocks(to)) ownHandlers?.unreachable(to);
  };
  return {
    checksHistory: transport.checksHistory === true,
    start(self, handlers) {
      ownHandlers = handlers;
      return transport.start(self, faultInjectingHandlers(handlers, faults));
    },
    setPeers(peers, removed) {
      transport.setPeers(peers, removed);
    },
    send(messages) {
      sendNow(messages.filter(({ type }) => type !== 'vote'));
      const voteRequests = messages.filter(({ type }) => type === 'vote');
      if (voteRequests.length === 0) return;
      faults.afterVoteDelay(() => {
        if (ownHandlers) sendNow(voteRequests);
      });
    },
    forward(leader, payload, term) {
      observer.onSent(leader, { type: 'forward', term }, faults.blocks(leader));
      if (faults.blocks(leader)) return Promise.resolve('not-sent');
      return transport.forward(leader, payload, term);
    },
    sendSnapshot(message, chunks) {
      reportSent(message);
      return unlessBlocked(message.to, () => transport.sendSnapshot(message, chunks));
    },
    request: (member, request, timeoutMs) =>
      unlessBlocked(member, () => transport.request(member, request, timeoutMs)),
    requestUrl: (url, request, timeoutMs) =>
      unlessBlocked(undefined, () => transport.requestUrl(url, request, timeoutMs)),
    activeSince: (member) => (faults.blocks(member) ? undefined : transport.activeSince(member)),
    stop() {
      ownHandlers = undefined;
      return transport.stop();
    },
  };
}

function faultInjectingHandlers(
  handlers: TransportHandlers,
  faults: FaultInjector,
): TransportHandlers {
  const { observer } = faults;
  /** The latest held acknowledgement of each follower, which supersedes its earlier ones. */
  const heldReplies = new Map<MemberId, Message>();
  const faultFor = (message: Message): 'dropped' | 'held' | undefined => {
    if (faults.blocks(message.from)) return 'dropped';
    const isAck = message.type === 'append-reply' && !message.rejected;
    return isAck && faults.holdsReplies ? 'held' : undefined;
  };
  const reportReceived = (message: Message): void => {
    const fields = fieldsOf(message);
    const outcome = faultFor(message) ?? observer.raft?.judge(message) ?? 'accepted';
    if (fields) observer.onReceived(message.from, fields, outcome);
  };
  const receive = (messages: readonly Message[]): void => {
    // They are passed on one at a time, because each can change the verdict on the next.
    for (const message of messages) {
      reportReceived(message);
      const fault = faultFor(message);
      if (fault === 'held') heldReplies.set(message.from, message);
      if (fault === undefined) handlers.messages([message]);
    }
    observer.checkState();
  };
  faults.listen({
    changed() {
      if (faults.holdsReplies || heldReplies.size === 0) return;
      const messages = [...heldReplies.values()];
      heldReplies.clear();
      receive(messages);
    },
  });
  return {
    ...handlers,
    messages: receive,
    forwarded(payload, term, from) {
      const outcome = faults.blocks(from) ? 'dropped' : 'accepted';
      observer.onReceived(from, { type: 'forward', term }, outcome);
      return faults.blocks(from) ? 'not-sent' : handlers.forwarded(payload, term, from);
    },
    async snapshot(message, chunks) {
      reportReceived(message);
      if (faults.blocks(message.from)) throw new StoreError('timeout');
      await handlers.snapshot(message, chunks);
    },
    async handleRequest(request, from) {
      if (faults.blocks(from)) throw new StoreError('timeout');
      return handlers.handleRequest(request, from);
    },
  };
}
