// Turns fatal consensus errors into one-line messages that tell the operator what happened and how
// to recover.
import { UnsupportedCommandError } from '../state/command.ts';
import { CommittedEntryMissing, CommittedEntryReplaced } from './raft/log.ts';
import type { MemberId } from './raft/message.ts';

/** The procedure for two sides with different data, each of which may have the only copy of a write. */
const chooseData =
  'The data directory is intact. Each side may have the only copy of some writes, so first copy this directory and save a snapshot of the others. ' +
  'To keep its data, stop the other members and run frontdesk recover with this directory as --data-dir. ' +
  'To keep their data, remove this member from the cluster, move its data directory aside and add it again, for example with frontdesk serve --join';

/**
 * Rewrites an error that stops the member. Operational errors lose their stack trace. Assertion
 * failures are bugs, so they are attached as `cause`.
 */
export function explainFatalError(error: unknown): unknown {
  if (error instanceof UnsupportedCommandError) return errorWithoutStack(error.message);
  if (error instanceof CommittedEntryMissing) {
    return errorWithoutStack(
      `${error.message}: the data directory is missing entries that this member already acknowledged (stale copy or deleted files). ` +
        'Move member/ out of it and start with frontdesk serve --join, or remove this member and add it again',
    );
  }
  if (error instanceof CommittedEntryReplaced) {
    return errorWithoutStack(
      `${error.message}: most members have lost data, and this one has writes that the cluster lacks. ${chooseData}`,
    );
  }
  // A WireError here comes from a stored value that cannot be decoded.
  if (!(error instanceof Error) || !['AssertionError', 'WireError'].includes(error.name))
    return error;
  return new Error(
    `store invariant violated (${error.message}); acknowledged writes are on disk: restart the member, ` +
      'and if this happens again, remove it from the cluster, move its data directory aside and add it again',
    { cause: error },
  );
}

/**
 * A voter cannot rejoin without its data, because it has lost its votes and acknowledged entries.
 */
export function dataLostError(member: MemberId): Error {
  return errorWithoutStack(
    `member ${member.toString(16)} has already been bootstrapped, and lost its data: ` +
      'move member/ out of its data directory and start with frontdesk serve --join, or remove it and add it again. ' +
      'If most members have lost their data, first run frontdesk recover --data-dir=DIR on one that has not',
  );
}

/** @param peers the names of the members that outnumber this one. */
export function differentHistoryError(peers: readonly string[]): Error {
  return errorWithoutStack(
    `this member's data has a different history than that of ${peers.join(' and ')}: ` +
      `members on one side were started again from an empty data directory or from a snapshot. ${chooseData}`,
  );
}

function errorWithoutStack(message: string): Error {
  const error = new Error(message);
  error.stack = message;
  return error;
}
