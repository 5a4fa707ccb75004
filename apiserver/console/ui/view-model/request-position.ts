// The followed request at one moment: where its bead is, how many real milliseconds have passed, what each station says of it.
import type { Gate, Time } from '../../events.js';
import type { Memory } from '../state/event-store.js';
import { during } from '../playback/animation.js';
import { currentOf, type Place, type Programme, type Thread } from '../playback/schedule.js';
import type { Request } from '../state/records.js';
import { lastUpTo } from '../state/monotonic-series.js';

export interface ThreadNow {
  readonly thread: Thread;
  readonly request: Request;
  readonly from: Place;
  readonly to: Place;
  /** 0: at `from`, 1: at `to`. */
  readonly share: number;
  /** All where it has been until now. */
  readonly been: ReadonlySet<Place>;
  readonly ms: number;
  readonly isRefused: boolean;
  /** Where somebody holds it now. */
  readonly gate: Gate | undefined;
  /** It has its answer, and goes back up or has arrived. */
  readonly isAnswered: boolean;
  /** 1: there; falls to 0 when its thread has become history. */
  readonly presence: number;
  /** Seconds since it asked the store: the look back along the key's line. */
  readonly comparesFor: number | undefined;
  readonly shown: number;
}

const moveSeconds = 0.55;
const fadeSeconds = 0.6;

export function threadAt(
  memory: Memory,
  programme: Programme,
  shown: number,
): ThreadNow | undefined {
  const thread = currentOf(programme.threads, shown);
  if (thread === undefined || shown > thread.until + fadeSeconds) return undefined;
  const request = memory.requests.get(thread.request);
  if (request === undefined) return undefined;
  const { path } = thread;
  const at = lastUpTo(path, shown, ({ from }) => from);
  const here = path[at] ?? { from: thread.from, place: 'client' as const };
  const before = path[at - 1] ?? here;
  const { answered } = request;
  const real = programme.realAt(shown);
  const end = answered === undefined ? real : Math.min(real, answered.at);
  const asked = path.find(({ place }) => place === 'key')?.from;
  return {
    ...{ thread, request, shown, from: before.place, to: here.place },
    share: during(shown, here.from, here.from + moveSeconds),
    been: new Set(path.slice(0, at + 1).map(({ place }) => place)),
    ms: Math.max(0, end - request.at),
    gate: gateAt(memory, request, real),
    isRefused: thread.refusedFrom !== undefined && shown >= thread.refusedFrom,
    isAnswered: at > 0 && here.place === 'client',
    presence:
      during(shown, thread.from - 0.3, thread.from) *
      (thread.until === Infinity ? 1 : 1 - during(shown, thread.until, thread.until + fadeSeconds)),
    comparesFor: asked === undefined || shown < asked ? undefined : shown - asked,
  };
}

/** The last gate is shut by not hearing the followers: the write itself has been let go, and waits for a majority. */
export function gateAt(memory: Memory, request: Request, real: Time): Gate | undefined {
  const hold = request.holds.findLast(({ from }) => from <= real);
  if (hold === undefined || (request.answered?.at ?? Infinity) < real) return undefined;
  if (hold.gate !== 'followers') return (hold.to ?? Infinity) >= real ? hold.gate : undefined;
  const index = memory.column(request.place ?? Infinity)?.index ?? Infinity;
  const isCommitted = [...memory.members.values()].some(
    ({ committed }) => (committed.valueAt(real) ?? 0) >= index,
  );
  return isCommitted ? undefined : hold.gate;
}
