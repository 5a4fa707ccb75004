// Executes the commands of the lessons on a full store and on encryption. Each becomes a task for
// all running members, and ends when they have confirmed it.
import type { Clock } from '../runtime/time/clock.ts';
import { formatBytes } from '../runtime/text/format-bytes.ts';
import { ConsoleRequestError, type ControlCommands } from './control-commands.ts';
import type { ConsoleEvent, EventOfType, MemberSpace, StorageAction } from './events.ts';
import { formatEncryptionConfig } from './lessons/encryption-config.ts';
import type { MemberLink, StorageTask } from './member-link.ts';

/** The space that `limit-space` leaves, which fits three revisions of the lesson's object. */
const spareBytes = 3.25 * 2 ** 20;
const taskTimeoutMs = 30_000;
const probeTimeoutMs = 3000;

const tasks: Readonly<Record<StorageAction, StorageTask>> = {
  space: { type: 'measure' },
  'limit-space': { type: 'measure' },
  defrag: { type: 'defragment' },
  disarm: { type: 'disarm-alarm' },
  'start-encryption': { type: 'encryption', config: formatEncryptionConfig({ encrypts: true }) },
  'stop-encryption': { type: 'encryption', config: formatEncryptionConfig({ encrypts: false }) },
};

/** The other actions are confirmed with the sizes. */
const confirmations: Partial<Record<StorageAction, string>> = {
  'start-encryption': 'Secrets are now encrypted when written, with an insecure example key.',
  'stop-encryption': 'Secrets are now written unencrypted. The encrypted ones stay readable.',
};

const formatSpace = (space: MemberSpace): string =>
  [
    space.member,
    `file ${formatBytes(space.fileBytes)}`,
    `in use ${formatBytes(space.inUseBytes)}`,
    `quota ${formatBytes(space.quotaBytes)}`,
    space.hasAlarm ? 'alarm NOSPACE' : 'no alarm',
  ].join('  ');

interface StorageCommandsDeps {
  readonly links: readonly MemberLink[];
  readonly clock: Clock;
  readonly commands: ControlCommands;
  readonly hasUserKeys: boolean;
  readonly onEvent: (event: ConsoleEvent) => void;
}

type TaskResult = EventOfType<'task-done'>['result'];

export class StorageCommands {
  readonly #deps: StorageCommandsDeps;
  readonly #pendingTasks = new Map<number, (result: TaskResult) => void>();
  #lastTaskId = 0;

  constructor(deps: StorageCommandsDeps) {
    this.#deps = deps;
  }

  handleEvent(event: ConsoleEvent): void {
    if (event.type === 'task-done') this.#pendingTasks.get(event.taskId)?.(event.result);
  }

  /** Resolves to a confirmation. @throws ConsoleRequestError if a running member fails. */
  async execute(action: StorageAction): Promise<string> {
    const { commands, clock, hasUserKeys, onEvent } = this.#deps;
    if (hasUserKeys && tasks[action].type === 'encryption')
      throw new ConsoleRequestError(
        `${action} would replace your keys: start frontdesk learn without FRONTDESK_ENCRYPTION_PROVIDER_CONFIG`,
      );
    if (action === 'limit-space') {
      // An alarm from an earlier limit can outlast `heal` by a moment, and would then stay. It ends
      // first, because a lesson says that the alarm is still active after a defragmentation.
      await this.#runOnAll({ type: 'disarm-alarm' });
      // Free space in the files would take an unknown number of writes to fill.
      const files = await this.#runOnAll({ type: 'defragment' });
      commands.setQuota(Math.max(...files.map(({ fileBytes }) => fileBytes)) + spareBytes);
    }
    const spaces = await this.#runOnAll(tasks[action]);
    onEvent({ type: 'storage', at: clock.now(), member: '', action, spaces });
    return confirmations[action] ?? spaces.map(formatSpace).join('\n');
  }

  /** Resolves to undefined if the member does not answer. */
  async probe(link: MemberLink): Promise<MemberSpace | undefined> {
    if (!this.#deps.commands.runningMembers.includes(link.name)) return undefined;
    const taskId = ++this.#lastTaskId;
    link.sendCommand({ type: 'probe', taskId });
    return this.#awaitResult(link.name, taskId, probeTimeoutMs).catch(() => undefined);
  }

  #runOnAll(task: StorageTask): Promise<MemberSpace[]> {
    const { links, commands } = this.#deps;
    const { runningMembers } = commands;
    if (runningMembers.length === 0) throw new ConsoleRequestError('no member is running');
    const results = links.flatMap((link) => {
      const taskId = ++this.#lastTaskId;
      const isRunning = runningMembers.includes(link.name);
      // A stopped member gets the configuration when it runs again.
      if (isRunning || task.type === 'encryption') link.sendCommand({ ...task, taskId });
      return isRunning ? [this.#awaitResult(link.name, taskId)] : [];
    });
    return Promise.all(results);
  }

  async #awaitResult(
    member: string,
    taskId: number,
    timeoutMs = taskTimeoutMs,
  ): Promise<MemberSpace> {
    let cancelTimeout = (): void => undefined;
    const result = await new Promise<TaskResult>((resolve) => {
      this.#pendingTasks.set(taskId, resolve);
      cancelTimeout = this.#deps.clock.after(timeoutMs, () => {
        resolve({ error: 'no response' });
      });
    });
    cancelTimeout();
    this.#pendingTasks.delete(taskId);
    if ('error' in result) throw new ConsoleRequestError(`${member}: ${result.error}`);
    return result;
  }
}
