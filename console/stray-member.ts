// A stray member is one that the user added with a peer URL at which no process will start.
import type { ListedMember } from './events.ts';

/** Until it starts, a member is named after the process with its peer URL, or else by its ID. */
export const isStray = ({ id, name }: ListedMember): boolean => name === id;

export const describeStray = ({ id, peerUrl }: ListedMember): string =>
  `Member ${id} was added with the wrong peer URL, ${peerUrl}.`;
