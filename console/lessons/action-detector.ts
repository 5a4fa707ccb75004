// Derives the actions that lesson steps wait for from console events. For example, a request and
// its response become one action, and a member's failure is combined with its Raft role.
import type {
  ConsoleEvent,
  ControlCommand,
  EventOfType,
  MemberState,
  StorageAction,
  Time,
} from '../events.js';
import { isStray } from './stray-member.js';

export type LessonAction = { readonly at: Time } & (
  | {
      readonly type: 'response';
      readonly verb: string;
      readonly plural: string;
      /** The path without its query string. */
      readonly path: string;
      readonly code: number;
      readonly ms: number;
    }
  /** A key was written or deleted. `version` is 1 for a new key. */
  | {
      readonly type: 'put' | 'delete';
      readonly plural: string;
      readonly version: number;
      readonly bytes: number;
    }
  /** A watch received an event. */
  | { readonly type: 'delivered' }
  /** A watch received an event after an injected delay. */
  | { readonly type: 'late' }
  | {
      readonly type: 'member';
      readonly state: MemberState;
      readonly wasLeader: boolean;
      /** The number of unhealthy members after this change. */
      readonly unhealthy: number;
    }
  /** A breakpoint was set, or a write stopped at one. */
  | { readonly type: 'armed' }
  | { readonly type: 'held' }
  | { readonly type: 'compacted' }
  | { readonly type: 'copies-read' }
  | { readonly type: 'executed'; readonly command: ControlCommand['type'] }
  /** A member reported a member list with these counts. */
  | {
      readonly type: 'membership';
      readonly voters: number;
      readonly learners: number;
      readonly unstarted: number;
      readonly strays: number;
    }
  | { readonly type: 'storage'; readonly action: StorageAction }
  | { readonly type: 'snapshot' }
  | { readonly type: 'restored' }
);

type RequestEvent = EventOfType<'request'>;

/** The maximum number of open requests to track. The oldest are dropped first. */
const maxOpenRequests = 1000;

const countMembers = ({ at, members }: EventOfType<'membership'>): LessonAction => ({
  type: 'membership',
  at,
  voters: members.filter(({ isLearner }) => !isLearner).length,
  learners: members.filter(({ isLearner }) => isLearner).length,
  unstarted: members.filter(({ hasStarted }) => !hasStarted).length,
  strays: members.filter(isStray).length,
});

export class ActionDetector {
  readonly #openRequests = new Map<string, RequestEvent>();
  readonly #unhealthy = new Set<string>();
  #leader = '';
  #compactedRevision: number | undefined;

  handleEvent(event: ConsoleEvent): readonly LessonAction[] {
    const { at } = event;
    switch (event.type) {
      case 'request': {
        this.#openRequests.set(event.id, event);
        const [oldest = ''] = this.#openRequests.keys();
        if (this.#openRequests.size > maxOpenRequests) this.#openRequests.delete(oldest);
        return [];
      }
      case 'response':
        return this.#onResponse(event);
      case 'ended':
        this.#openRequests.delete(event.id);
        return [];
      case 'changed':
        return event.changes.map(({ type, key, version, bytes }) => {
          const [, , plural = ''] = key.split('/');
          return { type, at, plural, version, bytes };
        });
      case 'delivered':
        return event.ids.length > 0 ? [{ type: 'delivered', at }] : [];
      case 'state':
        return [this.#onMemberState(event)];
      case 'status':
        return this.#onMemberStatus(event);
      case 'armed':
        return event.breakpoints.length > 0 ? [{ type: 'armed', at }] : [];
      case 'storage':
        return [{ type: 'storage', at, action: event.action }];
      case 'executed':
        return [{ type: 'executed', at, command: event.command }];
      case 'membership':
        return [countMembers(event)];
      case 'late':
      case 'held':
      case 'copies-read':
      case 'snapshot':
      case 'restored':
        return [{ type: event.type, at }];
      default:
        return [];
    }
  }

  /**
   * The request stays tracked until it ends, because a watch that fails mid-stream gets a second
   * response event.
   */
  #onResponse({ id, code, at }: EventOfType<'response'>): readonly LessonAction[] {
    const request = this.#openRequests.get(id);
    if (request === undefined) return [];
    const { verb, plural, path } = request;
    const ms = at - request.at;
    return [{ type: 'response', at, verb, plural, path: path.replace(/\?.*/, ''), code, ms }];
  }

  #onMemberState({ member, state, at }: EventOfType<'state'>): LessonAction {
    if (state === 'running') this.#unhealthy.delete(member);
    else this.#unhealthy.add(member);
    return {
      type: 'member',
      at,
      state,
      wasLeader: member === this.#leader,
      unhealthy: this.#unhealthy.size,
    };
  }

  /** Detects a compaction once, although every member reports it. */
  #onMemberStatus({ leader, compacted = 0, at }: EventOfType<'status'>): readonly LessonAction[] {
    // Keep the last leader during an election, so that its failure can be attributed to the leader.
    this.#leader = leader ?? this.#leader;
    const before = this.#compactedRevision;
    this.#compactedRevision = Math.max(compacted, before ?? 0);
    return before !== undefined && compacted > before ? [{ type: 'compacted', at }] : [];
  }
}
