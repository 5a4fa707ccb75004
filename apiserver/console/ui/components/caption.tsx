// The caption area: a headline, an explanation and a detail panel. Selections, the key browser and
// lessons use the same area.
import { formatCommand } from '../captions/kubectl-commands.js';
import type { AppState } from '../state/app-state.js';
import { plain, type DetailPanel, type PanelLine } from '../captions/detail-panel.js';
import { FaultButtons } from './fault-buttons.js';
import { helpCaption } from '../captions/keyboard-help.js';
import { PausedWriteControls } from './paused-write.js';
import { pluralize } from '../captions/format.js';
import { getKeyDetails, detailsError, getTable, useKeyDetails } from '../state/use-key-details.js';
import { computeFlowLayout } from '../view-model/flow-layout.js';
import { Lines, DetailsSheet } from './details-sheet.js';
import { historyCaption, selectCaption } from '../captions/select-caption.js';
import {
  changeCaption,
  columnCaption,
  keyCaption,
  type SelectionCaption,
} from '../captions/selection.js';
import { tableCaption } from '../captions/table.js';
import { memberCaption } from '../captions/member-details.js';
import { requestCaption } from '../captions/request-details.js';

function selectionCaption(app: AppState): SelectionCaption | undefined {
  const { eventStore } = app.scheduler;
  const chosen = app.chosen.value;
  switch (chosen?.type) {
    case 'change':
      return changeCaption(eventStore, chosen.key, chosen.revision, getKeyDetails(chosen.key));
    case 'key':
      return keyCaption(eventStore, chosen.key, getKeyDetails(chosen.key));
    case 'table':
      return tableCaption(chosen.folder, app.revision.value, getTable(chosen.folder));
    case 'help':
      return helpCaption;
    case 'column':
      return columnCaption(eventStore, chosen.place);
    case 'member':
      return memberCaption(eventStore, chosen.name, app.frame.value.real);
    case 'request': {
      const request = eventStore.requests.get(chosen.id);
      return request && requestCaption(eventStore, request);
    }
    case undefined:
      return undefined;
  }
}

function currentCaption(app: AppState): SelectionCaption {
  const { eventStore } = app.scheduler;
  const frame = app.frame.value;
  const chosen = selectionCaption(app);
  if (chosen) return chosen;
  const filter = app.filter.value;
  if (filter !== undefined) {
    const count = eventStore.registry.countAt(frame.revision).toLocaleString('en');
    const below = app.registry.more(app.layout.value.keyRows);
    const scroll = below === 0 ? '' : ` Scroll for ${pluralize(below, 'more row')}.`;
    return {
      say: `${count} keys at revision ${frame.revision}.`,
      more:
        frame.rows.length === 0
          ? `No key contains \`${filter}\`.`
          : `Type to filter the keys, or click a prefix to open it.${scroll}`,
    };
  }
  const lesson = app.lesson.value;
  if (lesson && !frame.thread && app.isLive.value) {
    const { say, more, command, isDone } = lesson;
    if (command === undefined) return { say, more };
    const line: PanelLine = isDone ? { text: `✓ ${command}`, tone: 'new' } : plain(`$ ${command}`);
    return { say, more, evidence: { size: 'big', columns: [[line]] } };
  }
  const isPast = !app.isPlaying.value && frame.beat === undefined && frame.revision > 0;
  return isPast
    ? historyCaption(frame, app.hello.value?.oldestRevision)
    : selectCaption(eventStore, frame, app.hello.value?.kubeconfig);
}

export function CaptionArea({ app }: { readonly app: AppState }) {
  const { pad, places, now, say, more, isNarrow, width, bar, ruler, watchers } = app.layout.value;
  useKeyDetails(app);
  const caption = currentCaption(app);
  const top = isNarrow ? 18 : places.client - 22;
  const hasSheet = caption.sheet !== undefined;
  const showsFlow = app.isFlowView.value && !app.chosen.value;
  const isOpen = app.filter.value !== undefined;
  // A details sheet covers the timeline. Otherwise, leave space for the elapsed time next to the
  // marker.
  const captionWidth = isNarrow || hasSheet || showsFlow ? width - 2 * pad : now - pad - 70;
  const end = hasSheet ? bar : (watchers[0] ?? ruler);
  const style = {
    left: `${pad}px`,
    top: `${top}px`,
    width: `${captionWidth}px`,
    height: `${end - 12 - top}px`,
  };
  const hasPanel = app.chosen.value !== undefined || (!isOpen && !showsFlow && !isNarrow);
  return (
    <>
      <section id="tell" class={hasSheet ? 'long' : ''} style={style}>
        <h1 aria-live="polite" style={{ fontSize: `${hasSheet ? say * 0.7 : say}px` }}>
          {caption.say}
        </h1>
        <p style={{ fontSize: `${more}px` }}>
          <InlineCode text={detailsError.value?.message ?? caption.more} />
        </p>
        {!hasSheet && <PausedWriteControls app={app} />}
        {hasPanel && caption.evidence && <DetailPanelView app={app} evidence={caption.evidence} />}
        <SelectionActions app={app} caption={caption} />
        {caption.sheet && <DetailsSheet app={app} sheet={caption.sheet} />}
        {app.chosen.value && (
          <button
            id="close"
            type="button"
            onClick={() => {
              app.close();
            }}
          >
            Close
          </button>
        )}
      </section>
      {showsFlow && caption.evidence && <FlowDetailPanel app={app} evidence={caption.evidence} />}
    </>
  );
}

/**
 * The detail panel of the request flow view. It omits the command, which that view already shows.
 */
function FlowDetailPanel({
  app,
  evidence,
}: {
  readonly app: AppState;
  readonly evidence: DetailPanel;
}) {
  const layout = app.layout.value;
  const { top, width, height } = computeFlowLayout(layout).evidence;
  const request = app.frame.value.thread?.request;
  const command = request ? `$ ${formatCommand(request)}` : '';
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
      <DetailPanelView app={app} evidence={{ size: 'small', columns }} />
    </div>
  );
}

/** Renders text between backticks as code and preserves line breaks. */
function InlineCode({ text }: { readonly text: string }) {
  return (
    <>
      {text
        .split(/(`[^`]+`)/)
        .map((part, n) => (part.startsWith('`') ? <code key={n}>{part.slice(1, -1)}</code> : part))}
    </>
  );
}

function DetailPanelView({
  app,
  evidence,
}: {
  readonly app: AppState;
  readonly evidence: DetailPanel;
}) {
  const { code, terminal } = app.layout.value;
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

interface SelectionActionsProps {
  readonly app: AppState;
  readonly caption: SelectionCaption;
}

/** Actions for the selected item, such as replaying a request. */
function SelectionActions({ app, caption }: SelectionActionsProps) {
  const chosen = app.chosen.value;
  if (chosen === undefined) return null;
  if (chosen.type === 'member') {
    const member = app.frame.value.members.find(({ name }) => name === chosen.name);
    return <div class="next">{member && <FaultButtons app={app} member={member} />}</div>;
  }
  const oldest = detailsError.value?.oldest;
  if (oldest !== undefined) {
    return (
      <div class="next">
        <button
          type="button"
          onClick={() => {
            app.goToRevision(oldest);
          }}
        >
          Show the oldest available revision, {oldest}
        </button>
      </div>
    );
  }
  const mayReplay = chosen.type === 'request' && app.threadOf(chosen.id) !== undefined;
  if (chosen.type !== 'request' && (caption.next ?? []).length === 0) return null;
  return (
    <div class="next">
      {caption.next?.map(({ label, chosen: other }) => (
        <button
          key={label}
          type="button"
          onClick={() => {
            app.choose(other);
          }}
        >
          {label}
        </button>
      ))}
      {mayReplay && (
        <button
          type="button"
          onClick={() => {
            app.follow(chosen.id);
          }}
        >
          Replay the request
        </button>
      )}
      {chosen.type === 'request' && (
        <a href="trace?seconds=60" download title="Open the file at ui.perfetto.dev">
          Save the last minute as a trace
        </a>
      )}
    </div>
  );
}
