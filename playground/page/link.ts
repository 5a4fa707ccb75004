// The URL fragment, which opens a lesson or a challenge, or fills the editor. It can also
// ask for five members. A link never runs anything.
import type { Challenge } from '../../console/lessons/challenges/challenge.ts';
import { challenges } from '../../console/lessons/challenges/challenges.ts';
import type { Lesson } from '../../console/lessons/lesson.ts';
import { findLinkedLesson, lessonFragment, lessons } from '../../console/lessons/lessons.ts';
import { memberCounts, type MemberCount } from '../cluster/protocol.ts';

export type Link =
  | { readonly type: 'none' }
  | { readonly type: 'lesson'; readonly lesson: Lesson }
  | { readonly type: 'challenge'; readonly challenge: Challenge }
  | { readonly type: 'manifest'; readonly text: string }
  | { readonly type: 'invalid'; readonly reason: string };

const defaultMemberCount = 3;

/** Chat and mail programs cut longer links. */
export const maxLinkLength = 64 * 1024;

export function parseLink(fragment: string): Link {
  const query = new URLSearchParams(fragment.replace(/^#/, ''));
  const [text, name] = [query.get('manifest'), query.get('lesson')];
  if (text !== null) return { type: 'manifest', text };
  if (query.has('challenge')) {
    const challenge = challenges[Number(query.get('challenge')) - 1];
    const reason = `The link names no challenge: there are 1 to ${challenges.length}.`;
    return challenge ? { type: 'challenge', challenge } : { type: 'invalid', reason };
  }
  if (name === null) return { type: 'none' };
  const lesson = findLinkedLesson(name);
  return lesson === undefined
    ? { type: 'invalid', reason: `The link names no lesson: there are 1 to ${lessons.length}.` }
    : { type: 'lesson', lesson };
}

/** Returns the size of the cluster that a link names, if any. */
export function parseMemberCount(fragment: string): MemberCount | undefined {
  const members = new URLSearchParams(fragment.replace(/^#/, '')).get('members');
  return memberCounts.find((count) => String(count) === members);
}

/** Returns the size of the cluster with which the page starts. */
export function initialMemberCount(fragment: string): MemberCount {
  const link = parseLink(fragment);
  const ofChallenge = link.type === 'challenge' ? link.challenge.members : undefined;
  return ofChallenge ?? parseMemberCount(fragment) ?? defaultMemberCount;
}

/** Returns the same link for a cluster of this size. */
export function withMemberCount(fragment: string, memberCount: MemberCount): string {
  const query = new URLSearchParams(fragment.replace(/^#/, ''));
  if (memberCount === defaultMemberCount) query.delete('members');
  else query.set('members', String(memberCount));
  return `#${query.toString()}`;
}

/** Returns a link to the open lesson or challenge. With neither open, any other link is kept. */
export function withSubject(fragment: string, lesson?: Lesson, challenge?: Challenge): string {
  const link = parseLink(fragment);
  if (lesson)
    return link.type === 'lesson' && link.lesson === lesson ? fragment : lessonFragment(lesson);
  if (challenge) return challengeFragment(challenge);
  return link.type === 'lesson' || link.type === 'challenge' ? '' : fragment;
}

export const challengeFragment = (challenge: Challenge): string =>
  `#challenge=${challenges.indexOf(challenge) + 1}`;

export const manifestFragment = (text: string): string =>
  `#${new URLSearchParams({ manifest: text }).toString()}`;
