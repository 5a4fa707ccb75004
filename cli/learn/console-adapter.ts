// Lets the console kill, pause, restart, read from and restore the member processes.
import type { MemberProcesses } from '../../console/member-link.ts';
import { ConsoleRequestError } from '../../console/control-commands.ts';
import type { KeyValueStore } from '../../store/index.ts';
import type { MemberProcess } from './member-process.ts';
import { restoreAll } from './restore.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';

function reportFailure(error: unknown): void {
  process.stderr.write(`frontdesk: ${errorMessage(error)}\n`);
}

export function createProcessControl(
  members: readonly MemberProcess[],
  store: KeyValueStore,
  storeOf: (member: MemberProcess) => Promise<KeyValueStore>,
): MemberProcesses {
  let isRestoring = false;
  const restoringError = (): ConsoleRequestError =>
    new ConsoleRequestError('a restore is in progress; try again shortly');
  /** Throws during a restore, when a starting member would open the old store or none at all. */
  const findMember = (name: string): MemberProcess | undefined => {
    if (isRestoring) throw restoringError();
    return members.find((member) => member.name === name);
  };
  const getMember = (name: string): MemberProcess => {
    const member = members.find((each) => each.name === name);
    if (member === undefined) throw new ConsoleRequestError(`member ${name} not found`);
    return member;
  };
  return {
    kill: (name) => findMember(name)?.kill(),
    pause: (name) => findMember(name)?.pause(),
    start: (name) => void findMember(name)?.start().catch(reportFailure),
    join: (name, listed) => void findMember(name)?.join(listed).catch(reportFailure),
    peerUrlOf: (name) => getMember(name).addresses.peerUrl,
    async range(name, query) {
      return (await storeOf(getMember(name))).range(query);
    },
    async restore(file, onReplaced) {
      if (isRestoring) throw restoringError();
      isRestoring = true;
      try {
        return await restoreAll(members, store, file, onReplaced);
      } finally {
        isRestoring = false;
      }
    },
  };
}
