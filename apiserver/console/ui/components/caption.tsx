// The caption area: a headline, an explanation and a detail panel. Selections, the key browser and
// lessons use the same area.
import { commandOf } from '../captions/kubectl-commands.js';
import type { Desk } from '../state/app-state.js';
import { plain, type Evidence, type Line } from '../captions/detail-panel.js';
import { FaultButtons } from './fault-buttons.js';
import { helpWords } from '../captions/keyboard-help.js';
import { Holding } from './paused-write.js';
import { plus } from '../captions/format.js';
import { answerOf, refusal, tableOf, useAnswer } from '../state/use-key-details.js';
import { lineLayout } from '../view-model/flow-layout.js';
import { Lines, Sheet } from './details-sheet.js';
import { past, wordsFor } from '../captions/select-caption.js';
import { changeWords, columnWords, keyWords, type ChosenWords } from '../captions/selection.js';
import { tableWords } from '../captions/table.js';
import { memberWords } from '../captions/member-details.js';
import { requestWords } from '../captions/request-details.js';

function chosenWords(desk: Desk): ChosenWords | undefined {
  const { memory } = desk.director;
  const chosen = desk.chosen.value;
  switch (chosen?.type) {
    case 'change':
      return changeWords(memory, chosen.key, chosen.revision, answerOf(chosen.key));
    case 'key':
      return keyWords(memory, chosen.key, answerOf(chosen.key));
    case 'table':
      return tableWords(chosen.folder, desk.revision.value, tableOf(chosen.folder));
    case 'help':
      return helpWords;
    case 'column':
      return columnWords(memory, chosen.place);
    case 'member':
      return memberWords(memory, chosen.name, desk.picture.value.real);
    case 'request': {
      const request = memory.requests.get(chosen.id);
      return request && requestWords(memory, request);
    }
    case undefined:
      return undefined;
  }
}

function wordsNow(desk: Desk): ChosenWords {
  const { memory } = desk.director;
  const picture = desk.picture.value;
  const chosen = chosenWords(desk);
  if (chosen) return chosen;
  const filter = desk.filter.value;
  if (filter !== undefined) {
    const count = memory.registry.countAt(picture.revision).toLocaleString('en');
    const below = desk.registry.more(desk.layout.value.keyRows);
    const scroll = below === 0 ? '' : ` Scroll for ${plus(below, 'more line')}.`;
    return {
      say: `${count} keys at revision ${picture.revision}.`,
      more:
        picture.rows.length === 0
          ? `None of them has \`${filter}\` in its name.`
          : `Type a part of a name. A folder opens by a click.${scroll}`,
    };
  }
  const lesson = desk.lesson.value;
  if (lesson && !picture.thread && desk.isLive.value) {
    const { say, more, command, isDone } = lesson;
    if (command === undefined) return { say, more };
    const line: Line = isDone ? { text: `✓ ${command}`, tone: 'new' } : plain(`$ ${command}`);
    return { say, more, evidence: { size: 'big', columns: [[line]] } };
  }
  const isPast = !desk.isPlaying.value && picture.beat === undefined && picture.revision > 0;
  return isPast
    ? past(picture, desk.hello.value?.oldestRevision)
    : wordsFor(memory, picture, desk.hello.value?.kubeconfig);
}

export function Tell({ desk }: { readonly desk: Desk }) {
  const { pad, places, now, say, more, isNarrow, width, bar, ruler, watchers } = desk.layout.value;
  useAnswer(desk);
  const words = wordsNow(desk);
  const top = isNarrow ? 18 : places.client - 22;
  const hasSheet = words.sheet !== undefined;
  const isLine = desk.isFollowing.value && !desk.chosen.value;
  const isOpen = desk.filter.value !== undefined;
  // A details sheet covers the timeline. Otherwise, leave space for the elapsed time next to the
  // marker.
  const room = isNarrow || hasSheet || isLine ? width - 2 * pad : now - pad - 70;
  const end = hasSheet ? bar : (watchers[0] ?? ruler);
  const style = {
    left: `${pad}px`,
    top: `${top}px`,
    width: `${room}px`,
    height: `${end - 12 - top}px`,
  };
  const hasProof = desk.chosen.value !== undefined || (!isOpen && !isLine && !isNarrow);
  return (
    <>
      <section id="tell" class={hasSheet ? 'long' : ''} style={style}>
        <h1 aria-live="polite" style={{ fontSize: `${hasSheet ? say * 0.7 : say}px` }}>
          {words.say}
        </h1>
        <p style={{ fontSize: `${more}px` }}>
          <Marked text={refusal.value?.message ?? words.more} />
        </p>
        {!hasSheet && <Holding desk={desk} />}
        {hasProof && words.evidence && <Proof desk={desk} evidence={words.evidence} />}
        <Next desk={desk} words={words} />
        {words.sheet && <Sheet desk={desk} sheet={words.sheet} />}
        {desk.chosen.value && (
          <button
            id="close"
            type="button"
            onClick={() => {
              desk.close();
            }}
          >
            Close
          </button>
        )}
      </section>
      {isLine && words.evidence && <BelowLine desk={desk} evidence={words.evidence} />}
    </>
  );
}

/**
 * The detail panel of the request flow view. It omits the command, which that view already shows.
 */
function BelowLine({ desk, evidence }: { readonly desk: Desk; readonly evidence: Evidence }) {
  const layout = desk.layout.value;
  const { top, width, height } = lineLayout(layout).evidence;
  const request = desk.picture.value.thread?.request;
  const command = request ? `$ ${commandOf(request)}` : '';
  const columns = evidence.columns.map((lines) => lines.filter(({ text }) => text !== command));
  return (
    <div
      class="below"
      style={{
        left: `${layout.pad}px`,
        top: `${top}px`,
        width: `${width}px`,
        height: `${height}px`,
      }}
    >
      <Proof desk={desk} evidence={{ size: 'small', columns }} />
    </div>
  );
}

/** Renders text between backticks as code and preserves line breaks. */
function Marked({ text }: { readonly text: string }) {
  return (
    <>
      {text
        .split(/(`[^`]+`)/)
        .map((part, n) => (part.startsWith('`') ? <code key={n}>{part.slice(1, -1)}</code> : part))}
    </>
  );
}

function Proof({ desk, evidence }: { readonly desk: Desk; readonly evidence: Evidence }) {
  const { code, terminal } = desk.layout.value;
  return (
    <div
      class={`proof ${evidence.size}`}
      style={{ fontSize: `${evidence.size === 'small' ? code : terminal}px` }}
    >
      {evidence.columns.map((lines, n) => (
        <Lines key={n} lines={lines} />
      ))}
    </div>
  );
}

/** Actions for the selected item, such as replaying a request. */
function Next({ desk, words }: { readonly desk: Desk; readonly words: ChosenWords }) {
  const chosen = desk.chosen.value;
  if (chosen === undefined) return null;
  if (chosen.type === 'member') {
    const member = desk.picture.value.members.find(({ name }) => name === chosen.name);
    return <div class="next">{member && <FaultButtons desk={desk} member={member} />}</div>;
  }
  const oldest = refusal.value?.oldest;
  if (oldest !== undefined) {
    return (
      <div class="next">
        <button
          type="button"
          onClick={() => {
            desk.goToRevision(oldest);
          }}
        >
          Show revision {oldest}, the oldest there is
        </button>
      </div>
    );
  }
  const mayReplay = chosen.type === 'request' && desk.threadOf(chosen.id) !== undefined;
  if (chosen.type !== 'request' && (words.next ?? []).length === 0) return null;
  return (
    <div class="next">
      {words.next?.map(({ label, chosen: other }) => (
        <button
          key={label}
          type="button"
          onClick={() => {
            desk.choose(other);
          }}
        >
          {label}
        </button>
      ))}
      {mayReplay && (
        <button
          type="button"
          onClick={() => {
            desk.follow(chosen.id);
          }}
        >
          Follow it again
        </button>
      )}
      {chosen.type === 'request' && (
        <a href="trace?seconds=60" download title="ui.perfetto.dev opens it">
          Save the last minute as a trace
        </a>
      )}
    </div>
  );
}
