// The state of the cluster as the console's events report it. The preconditions and the results of
// a lesson's steps read it.
import type { ListedKey } from '../api-types.ts';
import type { ConsoleEvent, EventOfType, KeyChange, ListedMember, MemberState } from '../events.ts';

/** Names an object of the namespace `default`, such as `configmaps/notes`. */
export type ObjectName = `${string}/${string}`;

/** A deleted object has version 0, and keeps its last summary. */
export interface StoredObject extends Pick<KeyChange, 'version' | 'summary' | 'deletionFields'> {
  readonly createRevision: number;
  readonly modRevision: number;
}

export interface SeenRequest extends EventOfType<'request'> {
  /** The object that the request has written, if any. */
  written?: ObjectName | undefined;
  response?: EventOfType<'response'>;
}

const memberFaults = {
  down: 'killed member',
  paused: 'paused member',
  'cut off': 'cut-off member',
  'slow disk': 'slow disk',
  starting: 'starting member',
} as const;

/** `frontdesk learn heal` ends each of these. A new member is one that is not yet a started voter. */
export type ClusterFault =
  | (typeof memberFaults)[keyof typeof memberFaults]
  | 'new member'
  | 'removed member'
  | 'cut link'
  | 'breakpoint'
  | 'held write'
  | 'watch delay'
  | 'lowered quota'
  | 'space alarm';

/** The maximum size of each map. The oldest entries are dropped first. */
const maxEntries = 10_000;

function remember<Key, Value>(map: Map<Key, Value>, key: Key, value: Value): void {
  map.delete(key);
  map.set(key, value);
  const [oldest = key] = map.size > maxEntries ? map.keys() : [];
  if (oldest !== key) map.delete(oldest);
}

/** Returns undefined for a key outside the namespace `default`, which no lesson uses. */
export function objectNameOf(key: string): ObjectName | undefined {
  const [, , plural = '', namespace, name] = key.split('/');
  return namespace === 'default' && name !== undefined ? `${plural}/${name}` : undefined;
}

const neverStored: StoredObject = { version: 0, summary: '', createRevision: 0, modRevision: 0 };

export class ClusterState {
  /** A restore keeps these but discards their events, so they pass from one state to the next. */
  readonly settings: { runsControllers: boolean; encrypts: boolean };
  readonly objects = new Map<ObjectName, StoredObject>();
  /** The member list. It is empty until a member has reported it. */
  members: readonly ListedMember[] = [];
  /** The members that have been defragmented since the last compaction. */
  readonly defragmentedMembers = new Set<string>();
  /** The leader of the latest term that has had one. */
  leader = { name: '', term: 0 };
  compactedRevision = 0;
  /** The revision of the latest snapshot that a client has saved or restored. */
  snapshotRevision = 0;
  readonly #openRequests = new Map<string, SeenRequest>();
  /** The request that wrote each revision. */
  readonly #writers = new Map<number, SeenRequest>();
  readonly #states = new Map<string, { state: MemberState; wasLeader: boolean }>();
  readonly #faults = new Set<ClusterFault>();
  /** The members whose latest status names a leader. */
  readonly #membersWithLeader = new Set<string>();
  #heldId: string | undefined;

  constructor(settings = { runsControllers: false, encrypts: false }) {
    this.settings = settings;
  }

  get faults(): ClusterFault[] {
    const faults = [...this.#faults];
    for (const { hasStarted, isLearner } of this.members)
      if (!hasStarted || isLearner) faults.push('new member');
    for (const [name, { state }] of this.#states) {
      const listed = this.members.find((member) => member.name === name);
      if (state !== 'running' && listed?.hasStarted !== false && listed?.isLearner !== true)
        faults.push(listed ? memberFaults[state] : 'removed member');
    }
    return faults;
  }

  get hasLeader(): boolean {
    return this.members.every(({ name }) => this.#membersWithLeader.has(name));
  }

  /** True if a member is starting, and all others are running or starting too. */
  get isStarting(): boolean {
    const states = new Set([...this.#states.values()].map(({ state }) => state));
    states.delete('running');
    return states.size === 1 && states.has('starting');
  }

  /** False if the latest leader has stepped down, and no other has been elected yet. */
  get isLeaderActive(): boolean {
    return this.#membersWithLeader.has(this.leader.name);
  }

  objectOf(name: ObjectName): StoredObject {
    return this.objects.get(name) ?? neverStored;
  }

  /** True if a request has written the object, and the console's watch has yet to report that. */
  hasUnreportedWrite(name: ObjectName): boolean {
    const { modRevision } = this.objectOf(name);
    return [...this.#writers].some(([at, { written }]) => written === name && at > modRevision);
  }

  stateOf(member: string): MemberState {
    return this.#states.get(member)?.state ?? 'running';
  }

  /** True if the member was the leader when its latest fault began. */
  wasLeader(member: string): boolean {
    return this.#states.get(member)?.wasLeader === true;
  }

  /** Leaves out a watch on one object, and the one that the lesson on watches ends by itself. */
  isWatching(plural: string): boolean {
    return [...this.#openRequests.values()].some(
      ({ verb, name, path, ...request }) =>
        verb === 'watch' && request.plural === plural && !name && !path.endsWith('Seconds=2'),
    );
  }

  /** A request stays open after a response, because a watch can fail in its stream. */
  findRequest(id: string): SeenRequest | undefined {
    return this.#openRequests.get(id);
  }

  findWriter(revision: number): SeenRequest | undefined {
    return this.#writers.get(revision);
  }

  /** Adds the objects whose last change is no longer among the buffered events, as after a restore. */
  addListedKeys(keys: readonly ListedKey[]): void {
    for (const { key, version, summary, create, mod } of keys) {
      const name = objectNameOf(key);
      if (name === undefined || mod < this.objectOf(name).modRevision) continue;
      const listed = { version, summary, createRevision: create, modRevision: mod };
      remember(this.objects, name, { ...this.objects.get(name), ...listed });
    }
  }

  handleEvent(event: ConsoleEvent): void {
    if (event.type === 'changed')
      for (const change of event.changes) this.#applyChange(change, event.revision);
    if (event.type === 'snapshot') this.snapshotRevision = event.revision;
    if (event.type === 'restored') this.snapshotRevision = event.snapshotRevision;
    this.#trackRequests(event);
    this.#trackMembers(event);
    this.#trackControls(event);
  }

  #applyChange({ key, type, ...change }: KeyChange, modRevision: number): void {
    const name = objectNameOf(key);
    // The store's history can arrive after the key list.
    if (name === undefined || modRevision < this.objectOf(name).modRevision) return;
    const before = this.objectOf(name);
    const createRevision = change.version === 1 ? modRevision : before.createRevision;
    const after = type === 'put' ? change : { version: 0, summary: before.summary };
    remember(this.objects, name, { ...after, createRevision, modRevision });
  }

  #trackRequests(event: ConsoleEvent): void {
    if (event.type === 'request') remember(this.#openRequests, event.id, { ...event });
    if (event.type === 'written') {
      const request = this.#openRequests.get(event.request ?? '');
      if (request === undefined) return;
      request.written = objectNameOf(event.key);
      remember(this.#writers, event.revision, request);
    }
    if (event.type === 'held') {
      this.#heldId = event.id;
      this.#faults.add('held write');
    }
    if ((event.type === 'response' || event.type === 'ended') && event.id === this.#heldId)
      this.#faults.delete('held write');
    if (event.type === 'response') {
      const request = this.#openRequests.get(event.id);
      if (request) request.response = event;
      // The API server reports a full store as an internal error, and a lost quorum as 503 or 504.
      if (event.code === 500 && this.#faults.has('lowered quota')) this.#faults.add('space alarm');
    }
    if (event.type === 'ended') this.#openRequests.delete(event.id);
    // A member that is killed cannot report the end of its requests.
    if (event.type === 'state' && event.state === 'down')
      for (const [id, { member }] of this.#openRequests)
        if (member === event.member) this.#trackRequests({ ...event, type: 'ended', id });
  }

  #trackMembers(event: ConsoleEvent): void {
    const { member } = event;
    if (event.type === 'status') {
      const { leader, term, compacted = 0 } = event;
      if (leader === undefined) this.#membersWithLeader.delete(member);
      else this.#membersWithLeader.add(member);
      if (leader !== undefined && term > this.leader.term) this.leader = { name: leader, term };
      if (compacted > this.compactedRevision) this.defragmentedMembers.clear();
      this.compactedRevision = Math.max(compacted, this.compactedRevision);
    }
    if (event.type === 'maintained' && event.task === 'defragment')
      this.defragmentedMembers.add(member);
    if (event.type === 'state') {
      const { state } = event;
      const isRecovering = state === 'starting' || state === 'running';
      const wasLeader = isRecovering ? this.wasLeader(member) : member === this.leader.name;
      this.#states.set(member, { state, wasLeader });
      if (state === 'down') this.#membersWithLeader.delete(member);
    }
    if (event.type === 'membership') this.members = event.members;
  }

  #trackControls(event: ConsoleEvent): void {
    const setFault = (fault: ClusterFault, isPresent: boolean): unknown =>
      isPresent ? this.#faults.add(fault) : this.#faults.delete(fault);
    if (event.type === 'armed') setFault('breakpoint', event.breakpoints.length > 0);
    if (event.type === 'links') setFault('cut link', event.cut.length > 0);
    if (event.type === 'maintained' && event.task === 'disarm') setFault('space alarm', false);
    if (event.type === 'storage') {
      if (event.action === 'limit-space') setFault('lowered quota', true);
      if (event.action === 'start-encryption') this.settings.encrypts = true;
      if (event.action === 'stop-encryption') this.settings.encrypts = false;
    }
    if (event.type !== 'executed') return;
    const command = event.details;
    if (command.type === 'controllers') this.settings.runsControllers = command.isRunning;
    if (command.type === 'stall' || command.type === 'lag') setFault('watch delay', true);
    if (command.type === 'heal' && command.member === 'all')
      for (const fault of ['watch delay', 'lowered quota', 'space alarm'] as const)
        setFault(fault, false);
  }
}
