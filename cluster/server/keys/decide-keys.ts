// Decides whether a `frontdesk keys` command may start, and what the members do next. Both are pure
// functions of the keyring and the members' reports. key-manager.ts carries the decisions out.
import type { KeyRequest } from '../../../apiserver/http/endpoints/key-types.ts';
import type { OwnKeyFacts } from './key-users.ts';
import type { KeyTask, Keyring, Recipient, Step } from './keyring.ts';

/** The facts about its keys that a member sends to its peers. */
export interface KeyReport {
  /** The public half of its member key, if it has one. */
  readonly publicKey?: string | undefined;
  /** True if it cannot open any copy in the keyring. */
  readonly lacksCopy?: boolean;
  /** The last step that it has finished, from `stepIdOf`. */
  readonly finishedStep?: string | undefined;
  /** How far its work is, or why that has failed. */
  readonly activity?: string | undefined;
  /** The CAs and the signing key that it uses. */
  readonly ownKeys: readonly OwnKeyFacts[];
  /** True if --encryption-provider-config encrypts the Secrets that it writes. */
  readonly encryptsWithFile: boolean;
  /** The file or flag of a CA or signing key that the operator has supplied. */
  readonly suppliedKey?: string | undefined;
  readonly otherCredentials: readonly string[];
  readonly keptFiles: readonly string[];
}

export interface ReportingMember {
  readonly id: string;
  readonly name: string;
  /** A member that sends none is `too-old` or `unreachable`. */
  readonly report: KeyReport | 'too-old' | 'unreachable';
}

export type CommandDecision =
  | { readonly type: 'start' | 'follow' }
  | { readonly type: 'refuse'; readonly reason: string };

export type StepDecision =
  /** `adopt` confirms the present members, `repeat` restarts the task, and `finish` ends it. */
  | { readonly type: 'idle' | 'adopt' | 'repeat' | 'finish' }
  | { readonly type: 'advance'; readonly step: Step }
  | { readonly type: 'wait'; readonly reason: string };

export const stepIdOf = ({ id, step }: KeyTask): string => `${id}/${step}`;

export const reportOf = ({ report }: ReportingMember): KeyReport | undefined =>
  typeof report === 'string' ? undefined : report;

const caSteps: readonly Step[] = ['prepare', 'trust', 'use', 'revoke'];

export const isReplacingCa = (task: KeyTask | undefined): task is KeyTask =>
  task?.command === 'replace' && caSteps.includes(task.step);

export const missingReportTexts = {
  'too-old': 'runs an earlier release, or is still starting',
  unreachable: 'is unreachable',
} as const;

const namesOf = (members: readonly ReportingMember[]): string =>
  members.map(({ name }) => name).join(', ');

const encryptsWithFile = (member: ReportingMember): boolean =>
  reportOf(member)?.encryptsWithFile === true;

const describeFileInUse = ({ name }: ReportingMember): string =>
  `${name} encrypts Secrets with --encryption-provider-config. To move to a managed key, ` +
  'put `identity: {}` first in that file, keep its keys, and restart each member';

const refuse = (reason: string): CommandDecision => ({ type: 'refuse', reason });

export function decideCommand(
  { command, memberIds }: Omit<KeyRequest, 'isDryRun'>,
  keyring: Keyring | undefined,
  members: readonly ReportingMember[],
  hasRecoveryKey: boolean,
): CommandDecision {
  const task = keyring?.task;
  // A leak cannot wait for the Secrets, so `replace` takes the place of a task that works on them.
  if (command === 'replace' ? isReplacingCa(task) : task?.erases) return { type: 'follow' };
  if (task && command === 'encrypt')
    return refuse('keys replace has not finished. See its progress with frontdesk keys status');
  for (const { name, report } of members) {
    if (typeof report !== 'string') continue;
    const remedy = report === 'too-old' ? 'Upgrade it' : 'Start it';
    return refuse(
      `${name} ${missingReportTexts[report]}. ${remedy}, or remove it with frontdesk member remove`,
    );
  }
  const withoutCopy = members.find((member) => reportOf(member)?.lacksCopy);
  if (withoutCopy)
    return refuse(
      `${withoutCopy.name} lacks the cluster's keys. See "An encryption key is lost" in docs/guides/troubleshoot.md`,
    );
  return command === 'encrypt'
    ? decideEncrypt(members, hasRecoveryKey)
    : decideReplace(members, memberIds);
}

function decideEncrypt(
  members: readonly ReportingMember[],
  hasRecoveryKey: boolean,
): CommandDecision {
  const withFile = members.find(encryptsWithFile);
  if (withFile) return refuse(describeFileInUse(withFile));
  if (hasRecoveryKey) return { type: 'start' };
  return refuse(
    'the cluster has no recovery key, so the loss of its machines would lose every Secret. ' +
      'First run frontdesk snapshot key >> recovery.key',
  );
}

function decideReplace(
  members: readonly ReportingMember[],
  confirmedIds: readonly string[],
): CommandDecision {
  for (const member of members) {
    const supplied = reportOf(member)?.suppliedKey;
    if (supplied !== undefined)
      return refuse(
        `${member.name} has a key that you supplied (${supplied}). Replace it as "Replace one key" in docs/reference/security.md shows`,
      );
  }
  const isConfirmed = members.every(({ id }) => confirmedIds.includes(id));
  return isConfirmed ? { type: 'start' } : refuse('a member has just joined. Repeat the command');
}

export function decideStep(
  keyring: Keyring | undefined,
  members: readonly ReportingMember[],
): StepDecision {
  const task = keyring?.task;
  if (task === undefined) return { type: 'idle' };
  const unconfirmed = members.filter(({ id }) => !mayGetKeys(task, id));
  // A recovery changes the only member's ID, so `confirmedIds` lacks it.
  if (members.length === 1 && unconfirmed.length === 1) return { type: 'adopt' };
  if (unconfirmed.length > 0) {
    const reason = `${namesOf(unconfirmed)} joined after the confirmation. Run frontdesk member remove`;
    return { type: 'wait', reason };
  }
  const late = members.filter((member) => reportOf(member)?.finishedStep !== stepIdOf(task));
  if (late.length > 0) return { type: 'wait', reason: late.map(describeLateMember).join('; ') };

  return decideNextStep(task, keyring?.writeKey !== undefined, members);
}

function decideNextStep(
  { command, step, erases, confirmedIds }: KeyTask,
  hasManagedKey: boolean,
  members: readonly ReportingMember[],
): StepDecision {
  // A member that was removed meanwhile may have got the new CA's key.
  if (step === 'revoke' && members.length < confirmedIds.length) return { type: 'repeat' };
  if (step === 'prepare' && command === 'replace') return { type: 'advance', step: 'trust' };
  if (step === 'trust' || step === 'use') return { type: 'advance', step: nextSteps[step] };

  // After a leak, the operator may need the history and the earlier snapshots, so they stay.
  if (step === 'erase' || (step === 'rewrite' && !erases)) return { type: 'finish' };
  const withFile = members.find(encryptsWithFile);
  if (step === 'revoke' && !erases && (!hasManagedKey || withFile)) return { type: 'finish' };
  if (withFile) return { type: 'wait', reason: describeFileInUse(withFile) };
  return { type: 'advance', step: nextSteps[step] };
}

const nextSteps = {
  prepare: 'distribute',
  trust: 'use',
  use: 'revoke',
  revoke: 'distribute',
  distribute: 'rewrite',
  rewrite: 'compact',
  compact: 'erase',
} as const;

function describeLateMember({ name, report }: ReportingMember): string {
  if (report === 'too-old') return `${name} ${missingReportTexts[report]}`;
  if (report === 'unreachable')
    return `${name} ${missingReportTexts[report]}. If it is lost, run frontdesk member remove`;
  return report.activity === undefined ? `waiting for ${name}` : `${name}: ${report.activity}`;
}

const mayGetKeys = (task: KeyTask | undefined, memberId: string): boolean =>
  !isReplacingCa(task) || task.confirmedIds.includes(memberId);

/** Tells from the member list alone whether a copy is missing, or is that of a former member. */
export function needsOtherCopies({ task, copies }: Keyring, memberIds: readonly string[]): boolean {
  const expected = memberIds.filter((id) => mayGetKeys(task, id));
  if (copies.length === 0 || expected.length === 0) return false;
  const present = new Set(copies.map(({ memberId }) => memberId));
  return present.symmetricDifference(new Set(expected)).size > 0;
}

/** A member that sends no report keeps the key of its present copy. */
export const chooseRecipients = (
  { task, copies }: Keyring,
  members: readonly ReportingMember[],
): readonly Recipient[] =>
  members.flatMap((member) => {
    const memberId = member.id;
    const publicKey =
      reportOf(member)?.publicKey ?? copies.find((copy) => copy.memberId === memberId)?.publicKey;
    return publicKey !== undefined && mayGetKeys(task, memberId) ? [{ memberId, publicKey }] : [];
  });
