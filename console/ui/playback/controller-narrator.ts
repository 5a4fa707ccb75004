// Follows the writes of all users, including built-in controllers, which make no HTTP requests. It
// gives their keys rows and schedules the columns of the controller view.
import type { EventOfType, Time } from '../../events.ts';
import type { EventStore } from '../state/event-store.ts';
import type { PlaybackCursor } from './cursor.ts';
import type { Action } from './schedule.ts';
import { isBackgroundNoise, isBuiltInUser, keyOfRequest } from '../captions/requests.ts';
import { isCustomResourceKey, isWorkloadKey, resourceInKey } from '../captions/format.ts';

const maxActions = 10_000;
const displaySeconds = 2.4;
/** Most updates of a workload change only the Pod counts in its status, so they get less time. */
const statusDisplaySeconds = 0.9;

export class ControllerNarrator {
  readonly #eventStore: EventStore;
  readonly #cursor: PlaybackCursor;
  /** True in a lesson about controllers, where each action gets time for its caption. */
  narratesActions = false;
  /** Writes from before the lesson, such as those of the cluster's startup, get no caption. */
  lessonStart: Time = 0;
  /** When each workload was created, while a lesson about controllers is open. */
  readonly #createdAt = new Map<string, Time>();

  constructor(eventStore: EventStore, cursor: PlaybackCursor) {
    this.#eventStore = eventStore;
    this.#cursor = cursor;
  }

  onChanged({ revision, changes }: EventOfType<'changed'>): void {
    const author = this.#eventStore.authors.get(revision);
    const change = changes.find(({ key }) => key === author?.key) ?? changes[0];
    if (change === undefined || this.#eventStore.isHidden(change)) return;
    const { key, version } = change;
    const isByUser = author !== undefined && !isBuiltInUser(author.user);
    if (this.narratesActions) {
      if (version === 1 && isWorkloadKey(key)) this.#createdAt.set(key, this.#cursor.now);
      // The controllers also act on older objects, which would push the lesson's out of the chart.
      if (!isByUser && (this.#createdAt.get(key) ?? 0) <= this.lessonStart) return;
    }
    if (isByUser || isWorkloadKey(key) || isCustomResourceKey(key))
      this.#cursor.offerRow(key, isByUser ? 'user' : 'controller');
    // The API server's writes to its own objects are left out, because no user caused them.
    else if (author === undefined || author.user === 'system:apiserver') return;
    const isStatus = version > 1 && resourceInKey(key) !== 'pods';
    this.#add({ type: 'write', key, revision }, isStatus ? statusDisplaySeconds : displaySeconds);
  }

  onResponse({ id, code }: EventOfType<'response'>): void {
    const request = this.#eventStore.requests.get(id);
    if (code !== 409 || request === undefined || isBackgroundNoise(request)) return;
    const key = request.txn?.key ?? keyOfRequest(request);
    this.#add({ type: 'conflict', key, revision: 0, request: id }, displaySeconds);
  }

  onLateEvent({ id, revision }: EventOfType<'late'>): void {
    const { requests, revisions } = this.#eventStore;
    const changes = revisions.get(revision)?.changes ?? [];
    const change = changes.find(({ key }) => resourceInKey(key) === requests.get(id)?.plural);
    if (change)
      this.#add({ type: 'late event', key: change.key, revision, request: id }, displaySeconds);
  }

  #add(fields: Omit<Action, 'from' | 'at'>, seconds: number): void {
    const { schedule, playbackTime, now } = this.#cursor;
    const action = { ...fields, from: playbackTime, at: now };
    if (schedule.actions.push(action) > maxActions) schedule.actions.splice(0, maxActions >> 1);
    if (!this.narratesActions || now <= this.lessonStart) return;
    this.#cursor.announce({ scene: 'action', action }, seconds);
  }
}
