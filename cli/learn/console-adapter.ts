// Lets the console kill, pause, restart, read from and restore the member processes.
import type { MemberProcesses } from '../../console/member-link.js';
import { ConsoleRequestError } from '../../console/control-commands.js';
import type { KeyValueStore } from '../../store/index.js';
import type { MemberProcess } from './member-process.js';
import { restoreAll } from './restore.js';

export function createProcessControl(
  members: readonly MemberProcess[],
  store: KeyValueStore,
  storesByMember: ReadonlyMap<string, KeyValueStore>,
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
    range(name, query) {
      const memberStore = storesByMember.get(name);
      if (memberStore === undefined) throw new ConsoleRequestError(`member ${name} not found`);
      return memberStore.range(query);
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
