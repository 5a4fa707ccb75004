// Finds what has changed between two member lists.
import type { ListedMember } from '../../events.ts';

function describeChange(before: ListedMember | undefined, after: ListedMember): string | undefined {
  if (before === undefined) return `is added as a ${after.isLearner ? 'learner' : 'voter'}`;
  if (before.isLearner && !after.isLearner) return 'is promoted to a voter';
  return after.hasStarted && !before.hasStarted ? 'has joined' : undefined;
}

/** Returns a clause for each change, such as "member-3 is removed". */
export const listMembershipChanges = (
  before: readonly ListedMember[],
  after: readonly ListedMember[],
): string[] => [
  ...before
    .filter(({ id }) => !after.some((each) => each.id === id))
    .map(({ name }) => `${name} is removed`),
  ...after.flatMap((member) => {
    const text = describeChange(
      before.find(({ id }) => id === member.id),
      member,
    );
    return text === undefined ? [] : `${member.name} ${text}`;
  }),
];
