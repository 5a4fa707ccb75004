// Describes a pending message for the picture of the ring.
import type { LabMember, PendingMessage } from '../../lab/lab-state.ts';

/** A message is lost if its receiver is down, or on the other side of the partition. */
export function canArrive({ sender, to }: PendingMessage, members: readonly LabMember[]): boolean {
  const [from, receiver] = [sender, to].map((name) => members.find((it) => it.name === name));
  return receiver?.isRunning === true && receiver.isCutOff === from?.isCutOff;
}

export function labelOf({ message, entry }: PendingMessage): string {
  switch (message.type) {
    case 'pre-vote':
      return 'would?';
    case 'pre-vote-reply':
      // A pre-vote binds no member, so its reply must not look like a vote.
      return message.granted ? 'would' : 'no';
    case 'vote':
      return 'vote?';
    case 'vote-reply':
      return message.granted ? 'yes' : 'no';
    case 'append':
      return (
        entry?.content ?? (message.commit >= Math.max(1, message.prevIndex) ? 'commit' : 'check')
      );
    case 'append-reply':
      return message.rejected ? 'no' : 'ok';
    case 'heartbeat':
      // The variation selector keeps phones from drawing an emoji.
      return '♥\uFE0E';
    default:
      return 'ok';
  }
}
