// Keeps one member's keys in step with the keyring. Each member does its part of the current step,
// and seals copies for new members. The leader starts the next step when all have reported theirs.
// Every change of the keyring is conditional and every step can be repeated, so a crash loses nothing.
import type { ManagedEncryption } from '../../../apiserver/encryption/managed-encryption.ts';
import { addMemberKeys, readMemberKeys } from '../../../apiserver/pki/member-keys.ts';
import { generateSealingKey, type SealingKey } from '../../../apiserver/pki/sealing-key.ts';
import { compareAscending } from '../../../runtime/collections/compare.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import {
  isStoreError,
  keyringRecordKey,
  StoreError,
  type KeyValueStore,
  type MemberApi,
} from '../../../store/index.ts';
import type { Log } from '../logger.ts';
import { isTransientStoreError } from '../storage-backend/read-retry-store.ts';
import { keyReportSetting } from '../storage-backend/shared-settings.ts';
import {
  chooseRecipients,
  decideStep,
  needsOtherCopies,
  stepIdOf,
  type KeyReport,
  type ReportingMember,
} from './decide-keys.ts';
import {
  createTask,
  openCopy,
  readKeyring,
  sealCopies,
  writeKeyring,
  type Keyring,
  type KeyringRecord,
  type KeyTask,
  type SharedKeys,
} from './keyring.ts';
import { enterStep, finishTask, type KeyringState, type LeaderDeps } from './leader-steps.ts';

export interface KeyManagerDeps {
  readonly store: KeyValueStore;
  readonly node: Pick<MemberApi, 'header' | 'isLeader' | 'knownMembers' | 'readPeerSettings'>;
  readonly dataDir: string;
  readonly encryption: Pick<ManagedEncryption, 'setKeys'>;
  readonly clock: Clock;
  readonly log: Log;
  /** Returns the part of the report that describes this server. */
  readonly describe: () => Omit<KeyReport, 'publicKey' | 'lacksCopy' | 'finishedStep' | 'activity'>;
}

/** The work that needs a running server. */
export interface StepDeps extends Pick<LeaderDeps, 'rewriteSecrets'> {
  readonly performStep: (task: KeyTask, shared: SharedKeys) => Promise<void>;
}

export interface OpenedKeyring extends KeyringRecord {
  /** Undefined if this member has no copy. */
  readonly shared: SharedKeys | undefined;
}

/** The members' reports and the member list cannot be watched. */
const busyPollMs = 100;
const idlePollMs = 1000;
const minRetryMs = 1000;
/** Each attempt at a step can rewrite the whole database or save a snapshot. */
const maxRetryMs = 30_000;

export class KeyManager {
  readonly #deps: KeyManagerDeps;
  #memberKeys: readonly SealingKey[] = [];
  #opened: OpenedKeyring | undefined;
  #finishedStep: string | undefined;
  #activity: string | undefined;

  constructor(deps: KeyManagerDeps) {
    this.#deps = deps;
  }

  get report(): KeyReport {
    return {
      ...this.#deps.describe(),
      publicKey: this.#memberKeys.at(-1)?.publicKey,
      lacksCopy: this.#opened !== undefined && this.#opened.shared === undefined,
      finishedStep: this.#finishedStep,
      activity: this.#activity,
    };
  }

  /** The result of the last `load`. */
  get opened(): OpenedKeyring | undefined {
    return this.#opened;
  }

  /** Reads this member's copy of the keyring, and puts its encryption keys to use. */
  async load(): Promise<OpenedKeyring> {
    const { store, dataDir, encryption } = this.#deps;
    const record = await readKeyring(store, 'local');
    const { keyring, modRevision } = record;
    if (modRevision === this.#opened?.modRevision) return { ...this.#opened, ...record };
    if (keyring) this.#memberKeys = await readMemberKeys(dataDir);
    const shared = await openCopy(keyring, this.#memberKeys);
    if (shared) encryption.setKeys(shared.encryptionKeys, keyring?.writeKey);
    this.#opened = { ...record, shared };
    return this.#opened;
  }

  /** Runs until `signal` aborts. */
  async run(steps: StepDeps, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#deps;
    let retryMs = minRetryMs;
    const onError = async (error: unknown): Promise<void> => {
      this.#activity = errorMessage(error);
      const isLasting = !signal.aborted && !isTransientStoreError(error);
      if (isLasting) log('background task failed', { task: "manage the cluster's keys" }, error);
      await sleep(clock, retryMs, signal);
      if (isLasting) retryMs = Math.min(2 * retryMs, maxRetryMs);
    };
    const onSuccess = (): void => {
      retryMs = minRetryMs;
    };
    while (!signal.aborted) await this.#runOnce(steps, signal).then(onSuccess, onError);
  }

  /** Asks each member for its report. */
  async readMembers(): Promise<readonly ReportingMember[]> {
    const { node } = this.#deps;
    const peers = await node.readPeerSettings();
    const members = node.knownMembers.toSorted((a, b) => compareAscending(a.name, b.name));
    return members.map((member) => {
      const id = member.id.toString(16);
      const name = member.name || id;
      if (id === this.#ownId) return { id, name, report: this.report };
      const settings = peers.find((peer) => peer.id === member.id)?.settings;
      const text = settings?.[keyReportSetting];
      if (text === undefined) return { id, name, report: settings ? 'too-old' : 'unreachable' };
      // Safe because a member sends only its `report`.
      return { id, name, report: JSON.parse(text) as KeyReport };
    });
  }

  get #ownId(): string {
    return this.#deps.node.header().memberId.toString(16);
  }

  async #runOnce(steps: StepDeps, signal: AbortSignal): Promise<void> {
    const opened = await this.load();
    const { keyring, shared } = opened;
    if (shared === undefined) await this.requestCopy(opened);
    else if (keyring) {
      // A new member must not wait for a step that takes long.
      if (await this.#updateCopies(opened, { keyring, shared })) return;
      if (keyring.task) await this.#doOwnPart(keyring.task, shared, steps);
      if (keyring.task && this.#deps.node.isLeader)
        await this.#lead(opened, { keyring, shared }, steps, signal);
    }
    this.#activity = undefined;
    await this.waitForChange(opened, signal);
  }

  /**
   * A member that has lost its key marks its copy, because the others ask only members without one.
   * The copy itself stays, in case the operator puts the key back.
   */
  async requestCopy(record: KeyringRecord): Promise<void> {
    if (this.#memberKeys.length === 0) await this.#addMemberKey();
    const { keyring } = record;
    if (!keyring?.copies.some(({ memberId }) => memberId === this.#ownId)) return;
    const copies = keyring.copies.map((copy) =>
      copy.memberId === this.#ownId ? { ...copy, memberId: '' } : copy,
    );
    await writeKeyring(this.#deps.store, record, { ...keyring, copies });
  }

  async #addMemberKey(): Promise<void> {
    const { dataDir } = this.#deps;
    await addMemberKeys(dataDir, [generateSealingKey()]);
    this.#memberKeys = await readMemberKeys(dataDir);
  }

  /** Resolves to true if it has changed the keyring. */
  async #updateCopies(record: KeyringRecord, { keyring, shared }: KeyringState): Promise<boolean> {
    const { node, store } = this.#deps;
    const memberIds = node.knownMembers.map(({ id }) => id.toString(16));
    if (!needsOtherCopies(keyring, memberIds)) return false;
    const recipients = chooseRecipients(keyring, await this.readMembers());
    const recipientIds = recipients.map(({ memberId }) => memberId);
    // A new member has not reported its key yet.
    if (!needsOtherCopies(keyring, recipientIds)) return false;
    return writeKeyring(store, record, {
      ...keyring,
      copies: await sealCopies(shared, recipients),
    });
  }

  async #doOwnPart(task: KeyTask, shared: SharedKeys, steps: StepDeps): Promise<void> {
    if (this.#finishedStep === stepIdOf(task)) return;
    // The leak may have included this member's key, so the new CA is sealed to a new one.
    const needsKey = task.command === 'replace' || this.#memberKeys.length === 0;
    if (task.step === 'prepare' && needsKey) await this.#addMemberKey();
    await steps.performStep(task, shared);
    this.#finishedStep = stepIdOf(task);
  }

  async #lead(
    record: KeyringRecord,
    state: KeyringState,
    { rewriteSecrets }: StepDeps,
    signal: AbortSignal,
  ): Promise<void> {
    const { store, node, clock, log } = this.#deps;
    const members = await this.readMembers();
    const decision = decideStep(state.keyring, members);
    const { task } = state.keyring;
    if (task === undefined || decision.type === 'idle' || decision.type === 'wait') return;
    if (decision.type === 'adopt' || decision.type === 'repeat') {
      const confirmedIds = members.map(({ id }) => id);
      const nextTask =
        decision.type === 'adopt'
          ? { ...task, confirmedIds }
          : createTask('replace', confirmedIds, task);
      await writeKeyring(store, record, { ...state.keyring, task: nextTask });
      return;
    }
    const onProgress = (activity: string): void => {
      signal.throwIfAborted();
      // The next leader goes on from the Secrets that are left.
      if (!node.isLeader) throw new StoreError('not-leader');
      this.#activity = activity;
    };
    const deps = { store, clock, rewriteSecrets, onProgress };
    const next =
      decision.type === 'advance'
        ? await enterStep(decision.step, task, state, deps)
        : await finishTask(state, deps);
    const keyring = await withCopies(next, members);
    if (await writeKeyring(store, record, keyring, next.otherOps))
      log('keys command has advanced', {
        command: task.command,
        step: keyring?.task?.step ?? 'done',
      });
  }

  /** Resolves when the keyring has changed, or when it is time to ask the members again. */
  async waitForChange({ keyring, revision }: KeyringRecord, signal: AbortSignal): Promise<void> {
    const { store, clock } = this.#deps;
    const ended = new AbortController();
    const end = (): void => {
      ended.abort();
    };
    const cancel = keyring && clock.after(keyring.task ? busyPollMs : idlePollMs, end);
    const query = { key: keyringRecordKey, startRevision: revision + 1 };
    try {
      for await (const _ of store.watch(query, AbortSignal.any([signal, ended.signal]))) end();
    } catch (error) {
      if (!isStoreError(error, 'compacted')) throw error;
    } finally {
      cancel?.();
    }
  }
}

/** Resolves to undefined if there is nothing left to store. */
async function withCopies(
  { keyring, shared }: KeyringState,
  members: readonly ReportingMember[],
): Promise<Keyring | undefined> {
  if (keyring.task === undefined && shared.encryptionKeys.length === 0) return undefined;
  return { ...keyring, copies: await sealCopies(shared, chooseRecipients(keyring, members)) };
}
