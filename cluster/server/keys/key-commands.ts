// Starts the `frontdesk keys` commands, and reports the keys and a command's progress.
import { posix } from 'node:path';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type {
  KeyInfo,
  KeyOperations,
  KeyProgress,
  KeyRequest,
  KeyStatus,
} from '../../../apiserver/http/endpoints/key-types.ts';
import { decodeKey, encodeKey } from '../../../apiserver/storage/keys.ts';
import { readRecoveryKey } from '../../../apiserver/storage/recovery-key-record.ts';
import { prefixEnd } from '../../../store/index.ts';
import { publishedKeyTypes } from '../certs/published-keys.ts';
import {
  decideCommand,
  decideStep,
  isReplacingCa,
  missingReportTexts,
  reportOf,
  type ReportingMember,
} from './decide-keys.ts';
import type { KeyManager, KeyManagerDeps } from './key-manager.ts';
import {
  createTask,
  readKeyring,
  stepDescriptions,
  writeKeyring,
  type Keyring,
} from './keyring.ts';
import { countSecretsByKey } from './stored-secrets.ts';

interface KeyCommandsDeps extends Pick<KeyManagerDeps, 'store' | 'node'> {
  readonly keyRoot: string;
  readonly manager: Pick<KeyManager, 'readMembers' | 'opened'>;
}

const idLength = 16;

export class KeyCommands implements KeyOperations {
  readonly #deps: KeyCommandsDeps;

  constructor(deps: KeyCommandsDeps) {
    this.#deps = deps;
  }

  get isRunning(): boolean {
    return this.#deps.manager.opened?.keyring?.task !== undefined;
  }

  async start(request: KeyRequest): Promise<void> {
    const { store, manager, keyRoot } = this.#deps;
    const { command, isDryRun } = request;
    for (;;) {
      const record = await readKeyring(store, 'linearizable');
      const hasRecoveryKey = (await readRecoveryKey(store)).key !== undefined;
      const members = await manager.readMembers();
      const decision = decideCommand(request, record.keyring, members, hasRecoveryKey);
      if (decision.type === 'refuse') throw new ApiError(409, 'Conflict', decision.reason);
      if (decision.type === 'follow' || isDryRun) return;
      const memberIds = members.map(({ id }) => id);
      const task = createTask(command, memberIds, record.keyring?.task);
      if (await writeKeyring(store, record, { copies: [], ...record.keyring, keyRoot, task }))
        return;
    }
  }

  async isReplacingCa(): Promise<boolean> {
    return isReplacingCa((await readKeyring(this.#deps.store, 'local')).keyring?.task);
  }

  /** A local read suffices for a running command, so its progress is also shown in an election. */
  async progress(): Promise<KeyProgress> {
    const { store, manager } = this.#deps;
    const local = await readKeyring(store, 'local');
    const { keyring } = local.keyring?.task ? local : await readKeyring(store, 'linearizable');
    return describeProgress(keyring, await manager.readMembers());
  }

  async status(): Promise<KeyStatus> {
    const { store, node, manager, keyRoot } = this.#deps;
    const { keyring } = await readKeyring(store, 'linearizable');
    const members = await manager.readMembers();
    const secrets = await countSecretsByKey(store, keyRoot);
    const { key: recoveryKey } = await readRecoveryKey(store);
    const peerUrlsOf = (id: string): readonly string[] =>
      node.knownMembers.find((it) => it.id.toString(16) === id)?.peerUrls ?? [];
    const keys = [
      ...(await this.#listPublishedKeys(members)),
      ...this.#listEncryptionKeys(keyring, members, secrets),
    ];
    if (recoveryKey)
      keys.push({ type: 'recovery', id: recoveryKey.id, createdAt: null, members: [] });
    return {
      keys,
      unencryptedSecrets: secrets.get(undefined) ?? 0,
      members: members.map(({ id, name, report }) => ({
        id,
        name,
        peerUrls: peerUrlsOf(id),
        ...(typeof report === 'string' && { problem: missingReportTexts[report] }),
      })),
      otherCredentials: [...new Set(members.flatMap((it) => reportOf(it)?.otherCredentials ?? []))],
      ...describeProgress(keyring, members),
    };
  }

  async #listPublishedKeys(members: readonly ReportingMember[]): Promise<readonly KeyInfo[]> {
    const { store, keyRoot } = this.#deps;
    const held = members.flatMap((member) =>
      (reportOf(member)?.ownKeys ?? []).map((key) => ({ ...key, name: member.name })),
    );
    const keys: KeyInfo[] = [];
    for (const [keyType, type] of Object.entries(publishedKeyTypes)) {
      const prefix = encodeKey(`${keyRoot}/.${keyType}/`);
      const { kvs } = await store.range({ key: prefix, end: prefixEnd(prefix), keysOnly: true });
      for (const storageKey of kvs.map(({ key }) => decodeKey(key))) {
        const holders = held.filter((it) => it.storageKey === storageKey);
        keys.push({
          type,
          id: posix.basename(storageKey).slice(0, idLength),
          createdAt: formatTime(holders[0]?.createdAtMs),
          members: holders.map(({ name }) => name),
        });
      }
    }
    return keys;
  }

  /** The keys of --encryption-provider-config appear only if a Secret needs them. */
  #listEncryptionKeys(
    keyring: Keyring | undefined,
    members: readonly ReportingMember[],
    secrets: ReadonlyMap<string | undefined, number>,
  ): readonly KeyInfo[] {
    const holders = members.filter(({ id }) => keyring?.copies.some((it) => it.memberId === id));
    const managed = new Map(
      this.#deps.manager.opened?.shared?.encryptionKeys.map((key) => [`aesgcm:${key.name}`, key]),
    );
    const names = new Set([...managed.keys(), ...secrets.keys().filter((it) => it !== undefined)]);
    return [...names].map((name) => ({
      type: 'encryption',
      id: name.slice(name.indexOf(':') + 1),
      createdAt: formatTime(managed.get(name)?.createdAtMs),
      members: managed.has(name) ? holders.map((it) => it.name) : [],
      secrets: secrets.get(name) ?? 0,
    }));
  }
}

const formatTime = (timeMs: number | undefined): string | null =>
  timeMs === undefined ? null : new Date(timeMs).toISOString();

function describeProgress(
  keyring: Keyring | undefined,
  members: readonly ReportingMember[],
): KeyProgress {
  const keptFiles = members.flatMap((member) =>
    (reportOf(member)?.keptFiles ?? []).map((path) => ({ member: member.name, path })),
  );
  const task = keyring?.task;
  if (task === undefined) return { running: null, keptFiles };
  const decision = decideStep(keyring, members);
  // When all members have finished the step, only the leader is at work.
  const activities = members.flatMap((member) => reportOf(member)?.activity ?? []);
  const detail = decision.type === 'wait' ? decision.reason : activities.join('; ');
  return {
    running: { command: task.command, step: stepDescriptions[task.step], detail },
    keptFiles,
  };
}
