// The state behind the web console, for a cluster whose members may run in several processes. It
// merges the members' events, watches the store's keys and executes commands. Recording runs only
// while a viewer is connected, unless `alwaysRecord` is set.
import { basename } from 'node:path';
import type { ShellName } from '../runtime/shell/shells.ts';
import type { RequestRecord } from '../apiserver/apimachinery/test-control-types.ts';
import { sleep, type Clock } from '../runtime/time/clock.ts';
import { encodeUtf8 } from '../runtime/text/utf8.ts';
import { mastersGroup, type UserInfo } from '../apiserver/apimachinery/user-info.ts';
import type { RouteDeps } from './routes.ts';
import { ChallengeAttempt, confirmSolved } from './challenge-attempt.ts';
import type { ChallengeResult } from './lessons/challenges/challenge.ts';
import { challenges } from './lessons/challenges/challenges.ts';
import { listDiscardedChanges } from './discarded-changes.ts';
import { EventBuffer } from './event-buffer.ts';
import { EventBatcher } from './event-batcher.ts';
import type { MemberLink, MemberProcesses } from './member-link.ts';
import { ConsoleRequestError, ControlCommands } from './control-commands.ts';
import { KeyBrowser } from './key-browser.ts';
import { ViewerPermissions, type ViewerPermissionsDeps } from './viewer-permissions.ts';
import type { ConsoleEvent, ControlCommand, MonitorQuery } from './events.ts';
import type { Hello, MonitorTable } from './api-types.ts';
import { StorageCommands } from './storage-commands.ts';
import { describeStoredBytes } from './stored-bytes.ts';
import type { ConsoleStore } from './stored-value.ts';
import { Membership } from './membership.ts';
import { readMonitor } from './monitor.ts';
import { describeStray, isStray } from './stray-member.ts';

export interface ConsoleUserAuth extends ViewerPermissionsDeps {
  readonly userOfToken: (token: string) => Promise<UserInfo | undefined>;
}

export interface ConsoleBackendOptions {
  readonly store: ConsoleStore;
  /** The key prefix of the API's objects. */
  readonly keyRoot: string;
  /** Also shows the keys outside `keyRoot`, which an etcd client can write. */
  readonly showsAllKeys?: boolean | undefined;
  readonly links: readonly MemberLink[];
  readonly clock: Clock;
  /**
   * Authenticates and authorizes viewers who log in with a bearer token. If undefined, only the
   * printed link grants access.
   */
  readonly users?: ConsoleUserAuth | undefined;
  /** Allows pausing writes and injecting faults. */
  readonly mayControl: boolean;
  readonly processes?: MemberProcesses | undefined;
  /** False if the store is an external etcd or a backup, whose Raft log cannot be observed. */
  readonly hasLog?: boolean | undefined;
  /** True if the members have simulated controllers, which a command can start and stop. */
  readonly hasSimulation?: boolean | undefined;
  /** True if the members of `frontdesk learn` have the user's own EncryptionConfiguration. */
  readonly hasUserKeys?: boolean | undefined;
  /** Records from startup, even while no viewer is connected. */
  readonly alwaysRecord: boolean;
  /** The path of the administrator's kubeconfig, which the UI displays. */
  readonly kubeconfigPath?: string | undefined;
  /** The shell for which the UI writes the commands that differ by shell. Default: posix. */
  readonly shell?: ShellName | undefined;
  /** Returns the request log, oldest first. Without it, the UI has no request table. */
  readonly requests?: (() => readonly RequestRecord[]) | undefined;
  /** Returns the content of the request table. It is defined together with `requests`. */
  readonly report?: RouteDeps['report'];
  /** The first view. The default is the timeline. With `keys`, all keys are listed with sizes. */
  readonly opensOn?: 'requests' | 'keys' | undefined;
  /** The URL of the etcd API, which the UI displays. */
  readonly etcdEndpoint?: string | undefined;
  /** Returns the user who wrote a recent revision, also from before the recording started. */
  readonly authorOf?: ((revision: number) => string | undefined) | undefined;
}

/**
 * The number of past revisions to replay when recording starts, so that recent changes appear on
 * the timeline.
 */
const pastRevisions = 1000;
const retryDelayMs = 500;
const maxRecoveryMs = 30_000;

export class ConsoleBackend {
  /** The dependencies of this console's routes. */
  readonly routeDeps: RouteDeps;
  readonly #options: ConsoleBackendOptions;
  readonly #newLink: () => string;
  readonly #eventBuffer = new EventBuffer();
  readonly #keyBrowser: KeyBrowser;
  readonly #commands: ControlCommands;
  readonly #storageCommands: StorageCommands;
  readonly #membership: Membership;
  readonly #startedAt: number;
  #recording: AbortController | undefined;
  #keyWatch: AbortController | undefined;
  #attempt: ChallengeAttempt | undefined;

  /** @param newLink Returns a login link, for the `link` command. */
  constructor(options: ConsoleBackendOptions, newLink: () => string) {
    const { store, keyRoot, users, clock } = options;
    this.#options = options;
    this.#newLink = newLink;
    this.#startedAt = clock.now();
    const visiblePrefix = options.showsAllKeys === true ? '' : `${keyRoot}/`;
    this.#keyBrowser = new KeyBrowser(store, keyRoot, options.opensOn === 'keys', visiblePrefix);
    this.#membership = new Membership(options);
    this.#commands = new ControlCommands(
      options.links,
      options.processes && {
        ...options.processes,
        start: this.#membership.start.bind(this.#membership),
      },
      (event) => {
        if (event.type === 'links') this.#attempt?.onLinksChanged(event, this.#commands.leader);
        this.#eventBuffer.publish([event]);
      },
      () => clock.now(),
    );
    this.#storageCommands = new StorageCommands({
      links: options.links,
      clock,
      commands: this.#commands,
      hasUserKeys: options.hasUserKeys === true,
      onEvent: this.publish.bind(this),
    });
    this.routeDeps = {
      eventBuffer: this.#eventBuffer,
      keyBrowser: this.#keyBrowser,
      permissions: new ViewerPermissions(users, () => clock.monotonic()),
      hello: (user) => this.#hello(user),
      execute: options.mayControl ? (command) => this.execute(command) : undefined,
      checkChallenge: (number) => this.#checkChallenge(number),
      readMonitor: (query) => this.#readMonitor(query),
      requests: options.requests,
      report: options.report,
      now: () => clock.now(),
    };
  }

  start(): void {
    if (this.#options.alwaysRecord) this.#startRecording();
  }

  stop(): void {
    this.#recording?.abort();
  }

  /**
   * Publishes an event from outside the members, such as a process state change from their
   * supervisor.
   */
  publish(event: ConsoleEvent): void {
    this.#onEvents([event]);
  }

  #onEvents(reported: readonly ConsoleEvent[]): void {
    const events = reported.filter((event) => this.#membership.handleEvent(event));
    for (const event of events) {
      this.#commands.handleEvent(event);
      this.#storageCommands.handleEvent(event);
      this.#attempt?.handleEvent(event);
    }
    // The monitor probes each second, which must not fill the buffer.
    const shown = events.filter(({ type }) => type !== 'task-done');
    if (shown.length > 0) this.#eventBuffer.publish(shown);
  }

  async #hello(user: UserInfo | undefined): Promise<Hello> {
    this.#startRecording();
    const { links, mayControl, processes, keyRoot, kubeconfigPath, etcdEndpoint } = this.#options;
    const { requests, opensOn, hasLog, shell } = this.#options;
    const range = await this.#keyBrowser.revisionRange().catch(() => ({ oldest: 1, revision: 0 }));
    return {
      members: links.map(({ name }) => name),
      mayControl: mayControl && user === undefined,
      canKill: processes !== undefined,
      armed: this.#commands.armed,
      root: keyRoot,
      oldestRevision: range.oldest,
      revision: range.revision,
      now: this.#options.clock.now(),
      startedAt: this.#startedAt,
      hasRequests: requests !== undefined && (user?.groups.includes(mastersGroup) ?? true),
      opensOn,
      hasLog,
      ...(user === undefined && { kubeconfig: kubeconfigPath, etcdEndpoint, shell }),
    };
  }

  /** Resolves to a confirmation. @throws ConsoleRequestError if the command is rejected. */
  async execute(command: ControlCommand): Promise<string> {
    if (command.type === 'link') return this.#newLink();
    if (command.type === 'compact') return this.#compact(command.revision);
    if (command.type === 'restore') return this.#restore(command.file);
    if (command.type === 'read') return this.#commands.readCopies(command.key);
    if (command.type === 'storage' || command.type === 'bytes')
      return this.#executeOnStorage(command);
    if (command.type === 'prepare-challenge') return this.#prepareChallenge(command.number);
    if (command.type === 'await-recovery') return this.#awaitRecovery();
    if (command.type === 'challenge') return this.#beginChallenge(command.number, command.revision);
    if (command.type === 'check') return confirmSolved(await this.#checkChallenge());
    const { hasSimulation, processes } = this.#options;
    if (command.type === 'controllers' && hasSimulation !== true)
      throw new ConsoleRequestError('the cluster has no simulated nodes: set --simulated-nodes');
    if ((command.type === 'lag' || command.type === 'stall') && processes === undefined)
      throw new ConsoleRequestError('only frontdesk learn can delay watches from the console');
    const confirmation =
      command.type === 'heal' ? this.#heal(command.member) : this.#commands.execute(command);
    this.publish({
      type: 'executed',
      at: this.#options.clock.now(),
      member: '',
      command: command.type,
      details: command,
    });
    return confirmation;
  }

  #heal(member: string): string {
    const membership = this.#membership;
    const name = this.#commands.resolveHealTarget(member);
    if (membership.isRemoved(name)) throw new ConsoleRequestError(this.#explainRemoval(name));
    const confirmation = this.#commands.execute({ type: 'heal', member });
    if (member !== 'all' || membership.isWhole) return confirmation;
    // `await-recovery` reports a failure.
    membership.repair().catch(() => undefined);
    return 'Healing all members and the member list. A removed member joins again with an empty store.';
  }

  #explainRemoval(name: string): string {
    const add = `etcdctl member add ${name} --learner --peer-urls=${this.#commands.processes.peerUrlOf(name)}`;
    const stray = this.#membership.members.find(isStray);
    const advice = stray
      ? `${describeStray(stray)} First replace it: etcdctl member remove ${stray.id} && ${add}`
      : `Heal all members, or first add it again: ${add}`;
    return `${name} was removed from the cluster. ${advice}`;
  }

  /** On any other server, these commands would replace a real quota or real encryption keys. */
  async #executeOnStorage(
    command: ControlCommand & { type: 'storage' | 'bytes' },
  ): Promise<string> {
    const { processes, store } = this.#options;
    if (processes === undefined)
      throw new ConsoleRequestError('only frontdesk learn has this command');
    if (command.type === 'storage') return this.#storageCommands.execute(command.action);
    return describeStoredBytes(store, command.key);
  }

  /** The stored bytes of a real server's Secrets must not appear just because a lesson is opened. */
  async #readMonitor(query: MonitorQuery): Promise<MonitorTable> {
    const { processes, store, links } = this.#options;
    if (processes === undefined && query.type !== 'managers')
      throw new ConsoleRequestError('only frontdesk learn has this table');
    const { members } = this.#membership;
    return readMonitor(query, {
      store,
      links,
      members,
      probe: (link) => this.#storageCommands.probe(link),
    });
  }

  /** A linearizable read returns once its member has applied all committed entries. */
  async #awaitRecovery(): Promise<string> {
    const { processes, clock, keyRoot } = this.#options;
    await this.#membership.repair();
    if (!this.#membership.isWhole)
      throw new ConsoleRequestError(
        'the member list could not be repaired: see etcdctl member list',
      );
    const deadlineMs = clock.monotonic() + maxRecoveryMs;
    for (;;) {
      const reads = this.#commands.runningMembers.map(async (member) =>
        processes?.range(member, { key: encodeUtf8(keyRoot) }),
      );
      const results = await Promise.allSettled(reads);
      if (results.every(({ status }) => status === 'fulfilled'))
        return 'The members have caught up.';
      if (clock.monotonic() > deadlineMs)
        throw new ConsoleRequestError('a member has not caught up yet');
      await sleep(clock, retryDelayMs);
    }
  }

  #prepareChallenge(number = 1): string {
    const { members = 3 } = challenges[number - 1] ?? {};
    if (this.#options.links.length !== members)
      throw new ConsoleRequestError(
        `this challenge needs a cluster of ${members === 3 ? 'three' : 'five'} members`,
      );
    this.#attempt = undefined;
    return this.#heal('all');
  }

  #beginChallenge(number: number, revision: number): string {
    const challenge = challenges[number - 1];
    if (challenge === undefined) throw new ConsoleRequestError(`challenge ${number} not found`);
    const start = { at: this.#options.clock.now(), revision };
    this.#attempt = new ChallengeAttempt(challenge, start, {
      ...this.#options,
      probeAll: () =>
        Promise.all(this.#options.links.map((link) => this.#storageCommands.probe(link))),
      isQuotaLowered: () => this.#commands.isQuotaLowered,
    });
    this.publish({ type: 'challenge-set-up', at: start.at, member: '' });
    return `Challenge ${number} is set up: ${challenge.title}.`;
  }

  /** Without a number, it checks the challenge that was set up last. */
  async #checkChallenge(number?: number): Promise<ChallengeResult> {
    const attempt = this.#attempt;
    const isAnother = number !== undefined && attempt?.challenge !== challenges[number - 1];
    return attempt === undefined || isAnother ? { type: 'not-set-up' } : attempt.check();
  }

  async #compact(requested: number): Promise<string> {
    const { store, links } = this.#options;
    const revision = requested === 0 ? (await store.status()).revision : requested;
    await store.compact(revision);
    // The watch caches would otherwise keep serving the compacted revisions.
    for (const link of links) link.sendCommand({ type: 'compacted', revision });
    return `Compacted the history before revision ${revision}.`;
  }

  /**
   * Restores a snapshot and discards earlier events, because revisions and log indexes do not
   * continue across a restore.
   */
  async #restore(file: string): Promise<string> {
    const recorded = this.#eventBuffer.buffered.flatMap(({ events }) => events);
    const { at, revision, snapshotRevision } = await this.#commands.processes.restore(file, () => {
      this.#membership.onDataReplaced();
    });
    const fileName = basename(file);
    const discarded = listDiscardedChanges(recorded, snapshotRevision);
    this.#eventBuffer.discardBefore(at);
    // The revision may have gone back, below the one that the watch waits for.
    this.#restartKeyWatch();
    this.publish({
      type: 'restored',
      at: this.#options.clock.now(),
      member: '',
      fileName,
      snapshotRevision,
      discarded,
      revision,
    });
    return `Restored ${fileName}, saved at revision ${snapshotRevision}. The store continues at revision ${revision}.`;
  }

  /** Starts recording, unless it is already running. */
  #startRecording(): void {
    if (this.#recording !== undefined) return;
    const recording = new AbortController();
    this.#recording = recording;
    this.#eventBuffer.publish(this.#commands.unhealthyStates);
    const stops = this.#options.links.map((link) =>
      link.subscribe((events) => {
        this.#onEvents(events);
      }),
    );
    recording.signal.addEventListener('abort', () => {
      for (const stop of stops) stop();
      this.#keyWatch?.abort();
    });
    this.#restartKeyWatch();
    if (!this.#options.alwaysRecord) this.#stopWhenIdle(recording);
  }

  #restartKeyWatch(): void {
    this.#keyWatch?.abort();
    this.#keyWatch = new AbortController();
    void this.#watchKeys(this.#keyWatch.signal);
  }

  #stopWhenIdle(recording: AbortController): void {
    const { clock } = this.#options;
    const checkIntervalMs = 10_000;
    const check = (): void => {
      if (recording.signal.aborted) return;
      const hasViewers = this.#eventBuffer.subscriberCount > 0;
      if (!hasViewers) this.#commands.disarmAll();
      // Keep recording while a write is paused. Otherwise its release would be missed, and
      // deadlines would stay suspended on all members.
      if (hasViewers || this.#commands.hasPausedWrite) {
        clock.after(checkIntervalMs, check);
        return;
      }
      this.#recording = undefined;
      recording.abort();
      this.#eventBuffer.clear();
    };
    clock.after(checkIntervalMs, check);
  }

  /**
   * Watches the keys and retries after every interruption, because members are expected to fail
   * here.
   */
  async #watchKeys(signal: AbortSignal): Promise<void> {
    const { clock, authorOf } = this.#options;
    const batcher = new EventBatcher(clock, (events) => {
      this.#eventBuffer.publish(events);
    });
    let next: number | undefined;
    while (!signal.aborted) {
      try {
        const { oldest, revision } = await this.#keyBrowser.revisionRange();
        const first = this.#options.alwaysRecord ? oldest : revision - pastRevisions;
        next = Math.max(next ?? first, oldest, 1);
        await this.#keyBrowser.watch(
          next,
          (event) => {
            next = event.revision + 1;
            const user = authorOf?.(event.revision);
            batcher.add(user === undefined ? event : { ...event, user });
          },
          signal,
          () => clock.now(),
        );
      } catch {
        // There is no leader, or the revision was compacted. The next attempt handles both.
      }
      await sleep(clock, retryDelayMs);
    }
  }
}
