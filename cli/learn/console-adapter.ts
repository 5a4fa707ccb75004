// Connects the console to the member processes: their event streams and process control.
import type { MemberLink } from '../../console/member-link.js';
import { ConsoleRequestError } from '../../console/control-commands.js';
import type { MemberProcesses } from '../../console/processes.js';
import type { KeyValueStore } from '../../store/index.js';
import type { MemberProcess } from './member-process.js';
import { restoreAll } from './restore.js';

/** @param onLeader Called whenever a member reports that it is the leader. */
export const createMemberLinks = (
  members: readonly MemberProcess[],
  onLeader: (name: string) => void,
): readonly MemberLink[] =>
  members.map((member) => ({
    name: member.name,
    sendCommand: (command) => {
      member.sendCommand(command);
    },
    subscribe: (onEvents) =>
      member.subscribe((events) => {
        for (const event of events)
          if (event.type === 'status' && event.role === 'leader') onLeader(event.member);
        onEvents(events);
      }),
  }));

export function createProcessControl(
  members: readonly MemberProcess[],
  store: KeyValueStore,
): MemberProcesses {
  let isRestoring = false;
  const restoringError = (): ConsoleRequestError =>
    new ConsoleRequestError('a restore is in progress; try again shortly');
  /** Throws during a restore, when a starting member would open the old store or none at all. */
  const findMember = (name: string): MemberProcess | undefined => {
    if (isRestoring) throw restoringError();
    return members.find((member) => member.name === name);
  };
  return {
    kill: (name) => findMember(name)?.kill(),
    pause: (name) => findMember(name)?.pause(),
    start: (name) => {
      findMember(name)
        ?.start()
        .catch((error: unknown) => {
          process.stderr.write(`frontdesk: ${error instanceof Error ? error.message : name}\n`);
        });
    },
    async restore(file) {
      if (isRestoring) throw restoringError();
      isRestoring = true;
      try {
        return await restoreAll(members, store, file);
      } finally {
        isRestoring = false;
      }
    },
  };
}
