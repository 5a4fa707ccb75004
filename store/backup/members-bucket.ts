// Decodes and validates the `members` bucket of an untrusted file. The entries are written by
// store/state/members.ts.
import { Buffer } from 'node:buffer';
import { decodeMember } from '../state/members.js';
import type { MemberInfo } from '../member-api.js';
import type { Membership } from '../consensus/raft/message.js';
import type { BucketEntry } from '../backend/backend.js';

/** Decodes an entry of the `members` bucket. Throws if it is invalid. */
export function readMemberEntry({ key, value }: BucketEntry): MemberInfo {
  const hex = Buffer.from(key).toString('latin1');
  if (!/^[0-9a-f]{1,16}$/.test(hex))
    throw new Error(`${JSON.stringify(hex)} is not a valid member ID`);
  return readMember(BigInt(`0x${hex}`), value);
}

/** Decodes a member from etcd's JSON encoding. Throws if it is invalid. */
export function readMember(id: bigint, json: Uint8Array): MemberInfo {
  const member = decodeMember(id, json);
  const isString = (value: unknown): boolean => typeof value === 'string';
  const isStringArray = (value: unknown): boolean => Array.isArray(value) && value.every(isString);
  if (
    !isStringArray(member.peerUrls) ||
    !isStringArray(member.clientUrls) ||
    !isString(member.name)
  )
    throw new Error(`the entry for member ${id.toString(16)} is invalid`);
  return member;
}

export function membershipOf(members: readonly MemberInfo[]): Membership {
  const ids = (isLearner: boolean): readonly bigint[] =>
    members
      .filter((member) => member.isLearner === isLearner)
      .map(({ id }) => id)
      .sort((a, b) => (a < b ? -1 : 1));
  return { voters: ids(false), learners: ids(true) };
}
