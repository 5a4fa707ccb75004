// Draws the narrated request on the timeline as a marker that moves down through the stages to the
// log and back up, labeled with the elapsed real time.
import { stations, type Station } from '../../../events.js';
import { fitted } from '../truncate-text.js';
import { clamp, during, mix } from '../../playback/animation.js';
import { duration } from '../../captions/format.js';
import type { Place } from '../../playback/schedule.js';
import type { Drawn } from './context.js';
import { rowY } from './keys.js';
import { noteOf, titleOf } from '../../captions/stage-labels.js';
import { Flow, Gates } from './breakpoints.js';
import type { ThreadNow } from '../../view-model/request-position.js';

export function Request(all: Drawn) {
  const { thread } = all.picture;
  return (
    <g>
      <Flow {...all} />
      {thread && <Thread {...all} thread={thread} />}
      {stations.map((station) => (
        <Stop key={station} {...all} station={station} />
      ))}
      <Gates {...all} />
    </g>
  );
}

function placeY(all: Drawn, place: Place): number {
  const { layout, picture } = all;
  if (place === 'key') return rowY(all, keyOf(all));
  if (place !== 'log') return layout.places[place];
  const leader = picture.members.findIndex(({ role }) => role === 'leads');
  return layout.members[Math.max(0, leader)] ?? layout.log;
}

function keyOf({ picture }: Drawn): string | undefined {
  const request = picture.thread?.request;
  if (request === undefined) return undefined;
  if (request.asks) return request.asks.key;
  const { plural, name } = request;
  return picture.rows.find(({ key }) => key.includes(`/${plural}/`) && key.endsWith(`/${name}`))
    ?.key;
}

const beadY = (all: Drawn, { from, to, share }: ThreadNow): number =>
  mix(placeY(all, from), placeY(all, to), share);

function Thread(all: Drawn & { thread: ThreadNow }) {
  const { layout, picture, thread, x } = all;
  const { now, places, left } = layout;
  const y = beadY(all, thread);
  const deepest = Math.max(y, ...[...thread.been].map((place) => placeY(all, place)));
  const tone = thread.isRefused ? 'no' : 'go';
  const isBack = deepest > y + 1;
  const key = keyOf(all);
  const keyAt = rowY(all, key);
  const compares = thread.comparesFor;
  // The revision comparison is drawn as a beam that reaches back to the key's previous change.
  const met = picture.rows
    .find((row) => row.key === key)
    ?.dots.findLast(({ place }) => place !== thread.request.place);
  const meets = met ? Math.max(left, x(met.place) + layout.dot) : left;
  // The beam fades as the marker leaves the key.
  const looks = thread.to === 'key' ? 1 : thread.from === 'key' ? 1 - thread.share : 0;
  const isLooking =
    compares !== undefined &&
    (thread.isRefused ? thread.request.answered?.code === 409 : looks > 0 && !isApplied(all));
  const isPencil =
    compares !== undefined &&
    thread.to !== 'key' &&
    !thread.isRefused &&
    !thread.isAnswered &&
    !isApplied(all);
  return (
    <g opacity={thread.presence}>
      {isLooking && (
        <line
          class={`beam ${tone}`}
          x1={mix(now, meets, during(compares, 0, 0.8))}
          x2={now}
          y1={keyAt}
          y2={keyAt}
          opacity={thread.isRefused ? 1 : looks}
        />
      )}
      <line class={`thread ${tone}`} x1={now} x2={now} y1={places.client} y2={y} />
      {isBack && (
        <line
          class={`thread thin ${thread.isRefused ? 'no' : 'ink'}`}
          x1={now}
          x2={now}
          y1={y}
          y2={deepest}
        />
      )}
      {isPencil && <circle class="pencil" cx={now} cy={keyAt} r={layout.dot + 1} />}
    </g>
  );
}

const isApplied = ({ picture }: Drawn): boolean =>
  picture.columns.some(({ isNew, isApplied: counts }) => isNew && counts);

export function Bead(all: Drawn) {
  const { layout, picture } = all;
  const { thread } = picture;
  if (thread === undefined) return null;
  const y = beadY(all, thread);
  const tone = thread.isRefused ? 'no' : 'go';
  const { now, text, isNarrow, watchers, ruler } = layout;
  const isWaiting = thread.gate !== undefined || thread.to === 'gate:disk';
  // Hide the elapsed time among the rows, where it would cover earlier changes.
  const room = clamp(((watchers[0] ?? ruler) - 18 - y) / 10);
  return (
    <g opacity={thread.presence} class="bead">
      <circle class={`fill-${tone}`} cx={now} cy={y} r={layout.dot + 1} />
      {!isNarrow && (
        <text
          class={`halo strong ${tone}`}
          x={now - 20}
          y={y}
          font-size={text}
          text-anchor="end"
          opacity={isWaiting ? 1 : room}
        >
          {duration(thread.ms)}
        </text>
      )}
      {!isNarrow && <Enough {...all} counts={picture.members.length} />}
    </g>
  );
}

/** Shows how many members have persisted the narrated request's entry. */
function Enough({ layout, picture, counts }: Drawn & { counts: number }) {
  const column = picture.columns.find(({ isNew }) => isNew);
  if (column === undefined || counts < 2) return null;
  const disks = column.squares.filter((square) => square !== undefined && square !== 'sent').length;
  if (disks === 0) return null;
  const isEnough = column.squares.includes('committed');
  return (
    <text
      class={isEnough ? 'go strong' : 'muted'}
      x={layout.right}
      y={layout.log - 2}
      font-size={layout.text + 3}
    >
      {`${disks} of ${counts} disks${isEnough ? ': enough' : ''}`}
    </text>
  );
}

function Stop(all: Drawn & { station: Station }) {
  const { layout, picture, station, desk } = all;
  const { now, right, isNarrow, text, small, pad, width, places } = layout;
  const { thread } = picture;
  const y = places[station];
  const isReached = thread?.been.has(station) === true && thread.presence > 0.3;
  const tone = thread?.isRefused === true ? 'no' : thread?.isAnswered === true ? 'ink' : 'go';
  const isAnswer = station === 'client' && thread?.isAnswered === true;
  const title = thread && isReached ? titleOf(station, thread) : titleOf(station);
  // In projector mode, only one note fits at a time.
  const isTold = !desk.isProjector.value || thread?.to === station || isAnswer;
  const median = picture.stream?.medians[station === 'client' ? 'answer' : station];
  const flows = median === undefined ? '' : `half of them within ${duration(median)}`;
  const note = thread && isReached ? (isTold ? noteOf(station, thread) : '') : flows;
  const noteTone = isAnswer ? (thread.isRefused ? 'no strong' : 'go strong') : 'muted';
  const choose = (): void => {
    if (!thread) return;
    desk.isFollowing.value = true;
  };
  if (desk.filter.value !== undefined) return null;
  return (
    <g class={thread ? 'pick' : ''} onClick={choose}>
      <circle class={isReached ? `fill-${tone}` : 'stop'} cx={now} cy={y} r={4} />
      {isNarrow ? (
        <text
          class={isReached ? 'strong' : 'muted'}
          x={now - 18}
          y={y}
          font-size={text}
          text-anchor="end"
        >
          {station === 'client' && note !== '' ? fitted(note, now - 40, text, 600) : title}
        </text>
      ) : (
        <>
          <text
            class={isReached ? 'strong' : 'muted'}
            x={right}
            y={note === '' ? y : y - 10}
            font-size={isReached ? text + 1 : text}
          >
            {fitted(title, width - right - pad, text + 1, 600)}
          </text>
          {note !== '' && (
            <text class={noteTone} x={right} y={y + 10} font-size={small}>
              {fitted(note, width - right - pad, small, 500)}
            </text>
          )}
        </>
      )}
    </g>
  );
}
