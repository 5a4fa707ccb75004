// The horizontal geometry of the Raft view, in screen pixels.
import { clientName } from '../../playback/raft-steps.ts';

export interface Columns {
  /** The client, and then the members. */
  readonly names: readonly string[];
  readonly fontSize: number;
  readonly clientWidth: number;
  readonly memberWidth: number;
  readonly width: number;
  /** Returns the position of a column's vertical line. */
  readonly xOf: (name: string) => number;
}

/** Leaves space for the scroll bar of the messages. */
const scrollBarWidth = 12;

export function layOutColumns(
  members: readonly string[],
  space: number,
  fontSize: number,
): Columns {
  const clientWidth = 4.6 * fontSize;
  // On a phone, five members scroll sideways.
  const memberWidth = Math.max(
    7.4 * fontSize,
    (space - scrollBarWidth - clientWidth) / members.length,
  );
  return {
    names: [clientName, ...members],
    fontSize,
    clientWidth,
    memberWidth,
    width: clientWidth + memberWidth * members.length,
    xOf: (name) =>
      name === clientName
        ? 1.4 * fontSize
        : clientWidth + memberWidth * (members.indexOf(name) + 0.5),
  };
}
